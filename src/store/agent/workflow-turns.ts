import { sql, type Kysely } from 'kysely';
import type { EarlierAction } from '../../contract/agent/protocol.ts';
import { DraftStatus } from '../../contract/dispatch/dispatch.ts';
import type { PastAction } from '../../policy/agent/earlier-actions.ts';
import type { AcceptedAnswer } from '../../policy/agent/proposal.ts';
import type { WorkflowTurn } from '../../policy/agent/record.ts';
import type { Database } from '../database/database.ts';
import { readStateField } from '../database/state-field.ts';
import type { Tables } from '../database/tables.ts';
import { readEarlierActions, readPastActions, restoreLostProposals } from './earlier-actions.ts';

export interface AcceptedProposal extends AcceptedAnswer {
  readonly name: string;
  readonly digest: string;
  readonly status: DraftStatus;
}

/** Selects these drafts, the proposals that have either this name or this digest, or those that haven't ended. */
type ProposalFilter =
  | { readonly draftIds: readonly string[] }
  | { readonly name: string; readonly digest: string }
  | { readonly isUnended: true };

/** Queries for agents that are workflows. No process stays with such an agent, so each event reads what it needs. */
export function createWorkflowTurnQueries(database: Database) {
  return {
    async listAcceptedProposals(id: string, only?: ProposalFilter): Promise<AcceptedProposal[]> {
      const rows = await database.read((db) =>
        db
          .selectFrom('proposals')
          .leftJoin('requests', 'requests.id', 'proposals.draftId')
          .select(['proposals.name', 'proposals.digest', 'proposals.answer', 'requests.status'])
          .where('proposals.agentId', '=', id)
          .where('proposals.draftId', 'is not', null)
          .where((eb) => {
            if (only === undefined) return eb.and([]);
            if ('draftIds' in only) return eb('proposals.draftId', 'in', only.draftIds);
            if ('isUnended' in only) return eb(eb.fn.coalesce('requests.ended', eb.lit(0)), '=', 0);
            return eb.or({ 'proposals.name': only.name, 'proposals.digest': only.digest });
          })
          .execute(),
      );
      return rows.map(({ name, digest, answer, status }) => ({
        name,
        digest,
        // While approvers are asked, the column has the status of the approval.
        status: DraftStatus.safeParse(status).data ?? 'pending',
        ...(JSON.parse(answer) as AcceptedAnswer),
      }));
    },

    /** Returns a number that changes with an agent's record. */
    async getVersion(id: string): Promise<number | undefined> {
      const row = await database.read((db) =>
        db.selectFrom('agents').select('version').where('id', '=', id).executeTakeFirst(),
      );
      return row?.version;
    },

    /** Returns the actions of these agents, oldest first. */
    listEarlierActions: (ids: readonly string[]): Promise<EarlierAction[]> =>
      database.read(async (db) => (await readEarlierActions(db, await readDraftIds(db, ids))).reverse()),

    /** Like `listEarlierActions`, with what the actions are compared by. */
    listPastActions: (ids: readonly string[]): Promise<PastAction[]> =>
      database.read(async (db) => (await readPastActions(db, await readDraftIds(db, ids))).reverse()),

    restoreLostProposals: (run: string, chain: readonly string[]): Promise<void> =>
      database.write((tx) => restoreLostProposals(tx, run, chain)),

    /** Replaces the actions that an accepted proposal may duplicate. */
    async saveDuplicates(accepted: AcceptedAnswer, duplicateOf: readonly string[]): Promise<void> {
      const answer = JSON.stringify({ ...accepted, duplicateOf });
      await database.write((tx) =>
        tx.updateTable('proposals').set({ answer }).where('draftId', '=', accepted.draftId).execute(),
      );
    },

    /** Returns the IDs of the agents that were last seen waiting for a worker with the role `agents`. */
    async listAwaitingWorker(): Promise<string[]> {
      const rows = await database.read((db) =>
        db
          .selectFrom('agents')
          .select('id')
          .where('run', 'in', selectOpenRuns(db))
          .where('state', 'like', '%"wait":{"code":"no_agents_worker"%')
          .execute(),
      );
      return rows.map(({ id }) => id);
    },

    /** Returns the turns whose clock is running, and those that were stuck when they were last checked. */
    async listWatchedTurns(): Promise<{ readonly id: string; readonly turn: WorkflowTurn }[]> {
      const rows = await database.read((db) =>
        db
          .selectFrom('agents')
          .select(['id', readStateField(database.kind, ['workflowTurn']).as('turn')])
          .where('run', 'in', selectOpenRuns(db))
          .where('status', '=', 'RUNNING')
          .execute(),
      );
      return rows
        .flatMap(({ id, turn }) => (turn === null ? [] : [{ id, turn: JSON.parse(turn) as WorkflowTurn }]))
        .filter(({ turn: { clock, stall } }) => clock !== undefined && ('deadlineMs' in clock || stall !== undefined));
    },
  };
}

function selectOpenRuns(db: Kysely<Tables>) {
  return db
    .selectFrom('runs')
    .select('id')
    .where(sql<boolean>`ended_at is null`);
}

async function readDraftIds(db: Kysely<Tables>, agentIds: readonly string[]): Promise<string[]> {
  if (agentIds.length === 0) return [];
  const rows = await db.selectFrom('proposals').select('draftId').where('agentId', 'in', agentIds).execute();
  return rows.flatMap(({ draftId }) => draftId ?? []);
}
