// Each step is compared with its plan's request, which has all other steps too. An approved request never changes, so
// the first step that needs it copies its parts into rows of their own.
import type { Transaction } from 'kysely';
import type { PlanStep } from '../../contract/agent/exact-plan.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { splitPlanRequest, type PlanVotes } from '../../policy/plan/split-request.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';

// Steps are counted from 1.
const VOTES = 0;

export interface PlanApprovalOfStep extends PlanVotes {
  /** The step as its approvers saw it. Missing if they haven't approved one with this number. */
  readonly shown: PlanStep | undefined;
}

export function createPlanApprovals(database: Database) {
  return {
    /** Returns undefined if the request isn't in the database. */
    async get(requestId: string, number = VOTES): Promise<PlanApprovalOfStep | undefined> {
      const rows = await database.read((db) =>
        db
          .selectFrom('plan_approvals')
          .select('content')
          .where('requestId', '=', requestId)
          .where('number', 'in', [VOTES, number])
          .orderBy('number')
          .execute(),
      );
      const [votes, shown] = rows.map(({ content }): unknown => JSON.parse(content));
      if (votes === undefined) return database.write((tx) => copyParts(tx, requestId, number));
      return { ...(votes as PlanVotes), shown: shown as PlanStep | undefined };
    },
  };
}

async function copyParts(
  tx: Transaction<Tables>,
  requestId: string,
  wanted: number,
): Promise<PlanApprovalOfStep | undefined> {
  const row = await tx.selectFrom('requests').select('state').where('id', '=', requestId).executeTakeFirst();
  const parts = row && splitPlanRequest(JSON.parse(row.state) as RequestState);
  if (parts === undefined) return undefined;
  const { votes, approved } = parts;
  if (votes.question.approval.status === 'approved') {
    const rows = [[VOTES, votes] as const, ...approved].map(([number, part]) => ({
      requestId,
      number,
      content: JSON.stringify(part),
    }));
    const insert = tx.insertInto('plan_approvals').values(rows);
    await insert.onConflict((conflict) => conflict.doNothing()).execute();
  }
  return { ...votes, shown: approved.get(wanted) };
}
