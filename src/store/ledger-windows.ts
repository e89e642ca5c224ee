import { setImmediate } from 'node:timers/promises';
import { sql, type RawBuilder } from 'kysely';
import type { Database } from './database/database.ts';

const WINDOW = 10_000;

interface Bounds {
  /** ISO 8601, UTC. */
  readonly from?: string | undefined;
  /** Positions, which are excluded. */
  readonly after?: number | undefined;
  readonly before?: number | undefined;
  /** Default: the latest first. */
  readonly order?: 'asc' | 'desc';
}

/**
 * Yields conditions that split the ledger into parts. A search that no index serves reads them one by
 * one, because a long statement of SQLite would hold up the calls of agents.
 */
export async function* splitLedger(database: Database, bounds: Bounds): AsyncGenerator<RawBuilder<boolean>> {
  const { from, before = Infinity, after = 0, order = 'desc' } = bounds;
  // `+ 0` makes the database use the index of times.
  const first = from === undefined ? sql`1` : sql`(select min(position + 0) from ledger where time >= ${from})`;
  const { rows } = await (database.filter?.unfiltered ?? database).read((db) =>
    sql<
      Record<'low' | 'high', number | string | null>
    >`select ${first} as low, max(position) as high from ledger`.execute(db),
  );
  const low = Math.max(Number(rows[0]?.low ?? Infinity), after + 1);
  const high = Math.min(Number(rows[0]?.high), before - 1);
  for (let done = 0; done <= high - low; done += WINDOW) {
    const start = order === 'asc' ? low + done : high - done - WINDOW + 1;
    yield sql`position between ${Math.max(start, low)} and ${Math.min(start + WINDOW - 1, high)}`;
    await setImmediate();
  }
}
