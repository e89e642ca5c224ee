import { sql } from 'kysely';
import type { LedgerEntry, LedgerEntryType } from '../contract/ledger.ts';
import type { Database } from './database/database.ts';
import type { Tables } from './database/tables.ts';
import { addContents } from './ledger-contents.ts';
import { toLedgerEntry } from './ledger.ts';

export interface LedgerSearchQuery {
  readonly run?: string | undefined;
  readonly agent?: string | undefined;
  readonly type?: LedgerEntryType | undefined;
  /** Types to leave out. */
  readonly except?: readonly LedgerEntryType[] | undefined;
  /** ISO 8601, UTC. */
  readonly from?: string | undefined;
  /** The end of the period, which is excluded. */
  readonly to?: string | undefined;
  /** The position of the last entry on the previous page. */
  readonly after?: number | undefined;
  readonly limit: number;
}

/** Returns matching ledger entries, the latest first. */
export type SearchLedger = (query: LedgerSearchQuery) => Promise<LedgerEntry[]>;

export function createLedgerSearch(database: Database): SearchLedger {
  return async ({ run, agent, type, except = [], from, to, after, limit }) => {
    const isNarrowed = run !== undefined || agent !== undefined || type !== undefined;
    const hasPeriod = from !== undefined || to !== undefined;
    const byTime = hasPeriod && !isNarrowed;
    // `coalesce` keeps SQLite from using the index of times. The indexes of runs, agents and types are already in the
    // order of positions.
    const time = byTime ? sql`time` : sql`coalesce(time, '')`;
    const conditions = [
      run !== undefined && sql`run = ${run}`,
      agent !== undefined && sql`agent = ${agent}`,
      type !== undefined && sql`type = ${type}`,
      except.length > 0 && sql`type not in (${sql.join(except)})`,
      from !== undefined && sql`${time} >= ${from}`,
      to !== undefined && sql`${time} < ${to}`,
      after !== undefined &&
        (byTime
          ? sql`(time, position) < (select time, position from ledger where position = ${after})`
          : sql`position < ${after}`),
    ].filter((condition) => condition !== false);
    const where = conditions.length === 0 ? sql`` : sql`where ${sql.join(conditions, sql` and `)}`;
    const order = byTime ? sql`time desc, position desc` : sql`position desc`;
    return database.read(async (db) => {
      const { rows } = await sql<Tables['ledger']>`
        select * from ledger ${where} order by ${order} limit ${limit}`.execute(db);
      return addContents(db, rows.map(toLedgerEntry));
    });
  };
}
