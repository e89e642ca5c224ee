import { setImmediate } from 'node:timers/promises';
import { sql, type RawBuilder } from 'kysely';
import type { Database } from './database/database.ts';

const WINDOW = 10_000;

interface Bounds {
  /** ISO 8601, UTC. */
  readonly from?: string | undefined;
  /** The position before which to start. */
  readonly after?: number | undefined;
}

/**
 * Yields conditions that split the ledger into parts, the latest first. A search that no index serves reads them one by
 * one, because a long statement of SQLite would hold up the calls of agents.
 */
export async function* splitLedger(database: Database, { from, after }: Bounds): AsyncGenerator<RawBuilder<boolean>> {
  // `+ 0` makes the database use the index of times.
  const first = from === undefined ? sql`1` : sql`(select min(position + 0) from ledger where time >= ${from})`;
  const { rows } = await database.read((db) =>
    sql<
      Record<'low' | 'high', number | string | null>
    >`select ${first} as low, max(position) as high from ledger`.execute(db),
  );
  const low = Number(rows[0]?.low ?? Infinity);
  for (let end = Math.min(Number(rows[0]?.high), (after ?? Infinity) - 1); end >= low; end -= WINDOW) {
    yield sql`position between ${Math.max(end - WINDOW + 1, low)} and ${end}`;
    await setImmediate();
  }
}
