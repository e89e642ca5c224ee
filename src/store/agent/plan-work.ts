import { sql } from 'kysely';
import type { InboxRow } from '../../contract/approval/inbox-row.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import type { ActionRequest } from '../../policy/approval/request-state.ts';
import type { Database } from '../database/database.ts';

export interface PlanWork {
  /** By their workflow IDs. */
  readonly agents: ReadonlyMap<string, AgentRecord>;
  /** The open actions of their runs. */
  readonly actions: readonly ActionRequest[];
}

/** What says how a plan stands, without reading its steps. */
export function createPlanWorkQueries(database: Database) {
  return {
    readPlanWork: (agentIds: readonly string[]): Promise<PlanWork> =>
      database.read(async (db) => {
        const rows = await db.selectFrom('agents').select(['id', 'run', 'state']).where('id', 'in', agentIds).execute();
        const agents = new Map(rows.map(({ id, state }) => [id, JSON.parse(state) as AgentRecord]));
        if (rows.length === 0) return { agents, actions: [] };
        const open = await db
          .selectFrom('requests')
          .select('state')
          .where('run', 'in', [...new Set(rows.map(({ run }) => run))])
          // A literal condition, because databases do not use a partial index for parameters.
          .where(sql<boolean>`ended = 0`)
          .where('workflowId', 'like', 'action/%')
          .execute();
        return { agents, actions: open.map(({ state }) => JSON.parse(state) as ActionRequest) };
      }),

    /** Returns the requests for the plans of a stage's agent, oldest first. */
    async listPlanRequestIds(run: string, stage: string): Promise<string[]> {
      const rows = await database.read((db) =>
        db
          .selectFrom('requests')
          .select('summary')
          .where('run', '=', run)
          .where('workflowId', 'not like', 'action/%')
          .where('summary', 'like', '%"kind":"plan"%')
          .orderBy('createdAt')
          .execute(),
      );
      return rows
        .map(({ summary }) => JSON.parse(summary ?? '') as InboxRow)
        .filter((row) => row.kind === 'plan' && row.stage === stage && row.sharesComments === true)
        .map(({ requestId }) => requestId);
    },
  };
}
