import { sql, type Kysely } from 'kysely';
import type { Watching } from '../../contract/agent/roster.ts';
import type { WatchAnswer, WatchedCall } from '../../contract/call/call.ts';
import type { LoggedCall } from '../../policy/call/logged-call.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { toWatcher } from './budget-owner.ts';
import { findExceededCharge, readTallies, useBudgets, type Charge } from './budgets.ts';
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
  /** What the call would have taken from budgets. */
  readonly charges?: readonly Charge[] | undefined;
}

export type WatchedRun = Pick<WatchRecord, 'time' | 'outcome'>;

const WOULD_HAVE_RUN = sql<boolean>`(would in ('allow', 'ask') and outcome <> 'failed')`;

/** The calls that agents have executed without permission, and only reported. */
export function createWatchedCalls(database: Database) {
  return {
    /** A repeated id is saved once. `call` is missing if the rules have not judged it. */
    add: ({ charges = [], ...record }: WatchRecord, call: LoggedCall | undefined): Promise<void> =>
      database.write(async (tx) => {
        if (charges.length > 0) await database.lockLedger(tx);
        const added = await tx
          .insertInto('watched_calls')
          .values(record)
          .onConflict((conflict) => conflict.doNothing())
          .returning('id')
          .execute();
        if (added.length > 0)
          await useBudgets(
            tx,
            { draftId: record.id, time: record.time },
            await readTallies(tx, toWatcher(record), charges),
          );
        if (call !== undefined) await saveCallRecord(tx, { call });
      }),

    /** Returns the latest other call of this identity that the gate would have let run, and that may have had an effect. */
    findExecuted: (
      identity: string,
      id: string,
    ): Promise<Pick<WatchRecord, 'id' | 'time' | 'callId' | 'outcome'> | undefined> =>
      database.read((db) =>
        db
          .selectFrom('watched_calls')
          .select(['id', 'time', 'callId', 'outcome'])
          .where('identity', '=', identity)
          .where('id', '<>', id)
          .where(WOULD_HAVE_RUN)
          .orderBy('time', 'desc')
          .limit(1)
          .executeTakeFirst(),
      ),

    /** Returns whether another call with this identity and call ID would have run, or received a result. */
    async isReplay({ id, identity, callId }: Pick<WatchRecord, 'id' | 'identity' | 'callId'>): Promise<boolean> {
      const row = await database.read((db) =>
        db
          .selectFrom('watched_calls')
          .select('id')
          .where('identity', '=', identity)
          .where('callId', '=', callId)
          .where('id', '<>', id)
          .where((eb) => eb.or([eb('would', '=', 'repeat'), WOULD_HAVE_RUN]))
          .limit(1)
          .executeTakeFirst(),
      );
      return row !== undefined;
    },

    /** Returns whether the gate would have let a session run a tool with other arguments since a call. */
    async hasRunSince(
      { agent, identity, time }: Pick<WatchRecord, 'agent' | 'identity' | 'time'>,
      { session, tool }: Pick<WatchedCall, 'session' | 'tool'>,
    ): Promise<boolean> {
      // The session has no column.
      const member = `"session":${JSON.stringify(session)}`;
      const rows = await database.read((db) =>
        db
          .selectFrom('watched_calls')
          .innerJoin('call_log', 'call_log.id', 'watched_calls.id')
          .select('content')
          .where('watched_calls.agent', '=', agent)
          .where('watched_calls.time', '>=', time)
          .where('identity', '<>', identity)
          .where(WOULD_HAVE_RUN)
          .where(sql<boolean>`replace(content, ${member}, '') <> content`)
          .execute(),
      );
      const calls = rows.map(({ content }) => JSON.parse(content) as LoggedCall);
      return calls.some((call) => call.session === session && call.tool === tool);
    },

    /** Returns a call of this identity that has had an effect, or else may have had one, whatever the rules said. */
    findRun: (identity: string): Promise<WatchedRun | undefined> =>
      database.read((db) =>
        db
          .selectFrom('watched_calls')
          .select(['time', 'outcome'])
          .where('identity', '=', identity)
          .where('outcome', 'in', ['happened', 'unknown'])
          .orderBy('outcome')
          .orderBy('time', 'desc')
          .limit(1)
          .executeTakeFirst(),
      ),

    /** Returns the first budget that real and watched calls together have left too little of. */
    findExceeded: (
      place: Pick<WatchRecord, 'id' | 'agent' | 'time'>,
      charges: readonly Charge[],
    ): Promise<Charge | undefined> =>
      database.read(async (db) => {
        // A call that is reported again has fitted the first time.
        if (await db.selectFrom('budget_uses').select('amount').where('draftId', '=', place.id).executeTakeFirst())
          return undefined;
        const [real, watched] = [
          await readTallies(db, place, charges),
          await readTallies(db, toWatcher(place), charges),
        ];
        return findExceededCharge(
          real.map((each, index) => ({ ...each, spent: each.spent + (watched[index]?.spent ?? 0) })),
        );
      }),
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
