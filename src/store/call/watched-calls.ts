import { sql, type Kysely } from 'kysely';
import type { Watching } from '../../contract/agent/roster.ts';
import type { WatchAnswer, WatchedCall } from '../../contract/call/call.ts';
import { toBudgetKey } from '../../judge/budget-name.ts';
import type { BudgetUse } from '../../judge/rule-line.ts';
import type { LoggedCall } from '../../policy/call/logged-call.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { saveCallRecord } from './call-log.ts';

type Would = WatchAnswer['would'];

/** What would have become of a watched call. It has neither arguments nor facts. */
export interface WatchRecord {
  readonly id: string;
  readonly time: string;
  readonly agent: string;
  readonly identity: string;
  readonly callId: string;
  readonly would: Would;
  readonly outcome: WatchedCall['outcome'];
  /** What the call would have taken from a budget. */
  readonly budget?: BudgetUse | undefined;
}

/** The calls that agents have executed without permission, and only reported. */
export function createWatchedCalls(database: Database) {
  return {
    /** A repeated id is saved once. `call` is missing if the rules have not judged it. */
    add: ({ budget, ...record }: WatchRecord, call: LoggedCall | undefined): Promise<void> =>
      database.write(async (tx) => {
        await tx
          .insertInto('watched_calls')
          .values({ ...record, budget: budget ? toBudgetKey(budget.name) : null, amount: budget?.amount ?? 0 })
          .onConflict((conflict) => conflict.doNothing())
          .execute();
        if (call !== undefined) await saveCallRecord(tx, { call });
      }),

    /** Returns the latest other call of this identity that the gate would have let run, and that may have had an effect. */
    findExecuted: (identity: string, id: string): Promise<Pick<WatchRecord, 'callId' | 'outcome'> | undefined> =>
      database.read((db) =>
        db
          .selectFrom('watched_calls')
          .select(['callId', 'outcome'])
          .where('identity', '=', identity)
          .where('id', '<>', id)
          .where('would', 'in', ['allow', 'ask'])
          .where('outcome', '<>', 'failed')
          .orderBy('time', 'desc')
          .limit(1)
          .executeTakeFirst(),
      ),

    /** Returns what the other watched calls of an agent would have taken from a budget. */
    async sumSpent({ id, agent, time }: Pick<WatchRecord, 'id' | 'agent' | 'time'>, use: BudgetUse): Promise<number> {
      const start = new Date(Date.parse(time) - use.seconds * 1_000).toISOString();
      const { rows } = await database.read((db) =>
        sql<{ spent: number | string }>`select coalesce(sum(amount), 0) as spent from watched_calls
          where agent = ${agent} and time > ${start} and budget = ${toBudgetKey(use.name)} and id <> ${id}`.execute(db),
      );
      return Number(rows[0]?.spent);
    },
  };
}

/** Counts the watched calls of an agent since a time. Returns undefined if it has none. */
export async function countWatched(db: Kysely<Tables>, agent: string, from: string): Promise<Watching | undefined> {
  const { rows } = await sql<{ would: Would; calls: number | string; last: string }>`
    select would, count(*) as calls, max(time) as last from watched_calls
    where agent = ${agent} and time >= ${from} group by would order by 3 desc`.execute(db);
  const would = { allow: 0, ask: 0, deny: 0, repeat: 0, fail: 0 };
  for (const row of rows) would[row.would] = Number(row.calls);
  return rows[0] && { lastAt: rows[0].last, would };
}
