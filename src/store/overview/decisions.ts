import { sql, type Transaction } from 'kysely';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { toDecisionRow } from '../../policy/call/repeated-call.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';

/** A call that people have approved several times in one folder, and have never rejected or edited in any. */
export interface Habit {
  readonly count: number;
  /** The most frequent approver first. */
  readonly approvers: readonly string[];
  /** The latest of the requests. */
  readonly state: RequestState;
}

export interface HabitsQuery {
  readonly minCount: number;
  readonly limit: number;
}

/** The approvals of one habit by the same people. */
interface HabitRow extends Readonly<Record<'subject' | 'place' | 'approvers', string>> {
  readonly count: number;
  /** Null unless these people gave the latest approval. */
  readonly state: string | null;
}

/** Saves the decision about a request in the transaction that closes it. */
export async function saveDecision(tx: Transaction<Tables>, state: RequestState, before?: RequestState): Promise<void> {
  // An approval that is taken back changes its status again.
  const isNew =
    before?.question?.approval.status !== state.question?.approval.status && state.question?.approvedIn === undefined;
  const row = isNew ? toDecisionRow(state) : undefined;
  if (row === undefined) return;
  await tx
    .insertInto('decisions')
    .values(row)
    .onConflict((conflict) => conflict.column('requestId').doUpdateSet(row))
    .execute();
}

/** Lists habits, the latest first, so that those which a rule allows by now make room for others. */
export function listHabits(database: Database, { minCount, limit }: HabitsQuery): Promise<Habit[]> {
  return database.read(async (db) => {
    // Literal conditions, because databases do not use a partial index for parameters.
    const { rows } = await sql<HabitRow>`
      with habits as (
        select subject, place, max(decided_at) as latest from decisions as approved
        where subject is not null and result = 'approved' group by subject, place
        having count(*) >= ${minCount} and not exists (select 1 from decisions
          where subject is not null and result = 'objected' and subject = approved.subject)
        order by latest desc limit ${limit}
      )
      select habits.subject, habits.place, approvers, count(*) as count,
        max(case when decided_at = latest then (select state from requests where id = request_id) end) as state
      from habits cross join decisions
      where decisions.subject is not null and result = 'approved'
        and decisions.subject = habits.subject and decisions.place = habits.place
      group by habits.subject, habits.place, latest, approvers order by latest desc, count(*) desc`.execute(db);
    const habits = new Map<string, { count: number; approvers: string[]; state: string | null }>();
    for (const row of rows) {
      const { count = 0, approvers = [], state } = habits.get(row.subject + row.place) ?? {};
      habits.set(row.subject + row.place, {
        count: count + row.count,
        approvers: [...new Set([...approvers, ...(JSON.parse(row.approvers) as string[])])],
        state: state ?? row.state,
      });
    }
    return [...habits.values()].flatMap(({ state, ...habit }) =>
      state === null ? [] : [{ ...habit, state: JSON.parse(state) as RequestState }],
    );
  });
}
