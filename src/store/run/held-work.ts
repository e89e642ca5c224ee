import { sql, type Kysely } from 'kysely';
import type { AgentRecord } from '../../policy/agent/record.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import type { Database } from '../database/database.ts';
import { readStateField } from '../database/state-field.ts';
import type { Tables } from '../database/tables.ts';
import { WITH_FINDING } from './stops.ts';

export interface HeldAction {
  readonly version: number;
  readonly state: RequestState;
}

/** Finds the work that has stored that it waits for a pause, which may have ended since. */
export function createHeldWork(database: Database) {
  const field = (...path: string[]) => readStateField(database.kind, path);
  return {
    /** Returns a key for each pause, each step of a global stop, each overdue request and each undecided finding. */
    listHoldKeys: (): Promise<string[]> => database.read(listHoldKeys),

    async listActions(): Promise<HeldAction[]> {
      // Literal conditions, because databases do not use a partial index for parameters.
      const { rows } = await database.read((db) =>
        sql<{ version: number; state: string }>`
          select version, state from requests where ended = 0 and status = 'approved' and restored_from is null
            and ${field('draft', 'deferred', 'result')} = 'frozen' and ${field('draft', 'deferred', 'awaits')} is null
          order by created_at`.execute(db),
      );
      return rows.map(({ version, state }) => ({ version, state: JSON.parse(state) as RequestState }));
    },

    async listAgents(): Promise<{ readonly id: string; readonly agent: AgentRecord }[]> {
      const { rows } = await database.read((db) =>
        sql<{ id: string; state: string }>`
          select id, state from agents where run in (select id from runs where ended_at is null)
            and ${field('workflowTurn', 'stall')} in ('read_paused', 'recheck_paused')`.execute(db),
      );
      return rows.map(({ id, state }) => ({ id, agent: JSON.parse(state) as AgentRecord }));
    },
  };
}

async function listHoldKeys(db: Kysely<Tables>): Promise<string[]> {
  const { rows } = await sql<{ name: string }>`
    select what || ' ' || since as name from pauses
    union all select id from requests where status = 'suspended' and ended = 0
    union all select id from agents where ${WITH_FINDING}`.execute(db);
  return rows.map(({ name }) => name);
}
