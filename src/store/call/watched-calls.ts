import { sql } from 'kysely';
import type { WatchAnswer, WatchedCall } from '../../contract/call/call.ts';
import { toBudgetKey } from '../../judge/budget-name.ts';
import type { BudgetUse } from '../../judge/rule-line.ts';
import type { LoggedCall } from '../../policy/call/logged-call.ts';
import type { Database } from '../database/database.ts';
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

/** The watched calls of an agent in a period. */
export interface Watching {
  readonly lastAt: string;
  readonly would: Readonly<Record<Would, number>>;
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

    /** Returns those of the agents that have watched calls since a time. */
    async count(agents: readonly string[], from: string): Promise<Map<string, Watching>> {
      const counted = new Map<string, Watching>();
      if (agents.length === 0) return counted;
      const { rows } = await database.read((db) =>
        sql<{ agent: string; would: Would; calls: number | string; last: string }>`
          select agent, would, count(*) as calls, max(time) as last from watched_calls
          where agent in (${sql.join(agents)}) and time >= ${from} group by agent, would order by 4`.execute(db),
      );
      for (const { agent, would, calls, last } of rows) {
        const before = counted.get(agent)?.would ?? { allow: 0, ask: 0, deny: 0, repeat: 0, fail: 0 };
        counted.set(agent, { lastAt: last, would: { ...before, [would]: Number(calls) } });
      }
      return counted;
    },
  };
}
