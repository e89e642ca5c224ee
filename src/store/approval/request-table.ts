import { sql } from 'kysely';
import type { RequestRow } from '../../contract/request-table.ts';
import type { Database } from '../database/database.ts';
import { PAGE } from '../operations/pages.ts';
import { listBounds, readRequestBatches, type ListedRequest, type RowPosition } from './request-batches.ts';
import { listKeyConditions, type RowFilter } from './request-filter.ts';
import { toKey } from './request-keys.ts';

export type { ListedRequest };

export interface RequestTableFilter extends RowFilter {
  /** Adds the calls and other actions that the rules allowed without an approval. */
  readonly includeAllowed?: boolean | undefined;
}

export interface RequestTableQuery extends RequestTableFilter {
  /** The last row of the previous page. */
  readonly after?: RowPosition | undefined;
  readonly limit: number;
}

/** Reads the table of requests: who was asked about what, who decided, and what came of it. */
export function createRequestTable(database: Database) {
  /**
   * Yields all matching requests, the oldest first, in the memory of one page. A request that ends in the meantime
   * moves forward in this order, so it may appear twice, but is never missed.
   */
  const streamPages = (filter: RequestTableFilter): AsyncGenerator<ListedRequest[], void> =>
    readRequestBatches(database, { ...filter, order: 'asc', size: PAGE });

  return {
    /** Returns a page of the table, the latest first. */
    async list({ limit, ...query }: RequestTableQuery): Promise<ListedRequest[]> {
      // Allowed calls are filtered after they were read, so one batch may not fill the page.
      const size = query.includeAllowed === true ? Math.max(limit, PAGE) : limit;
      const page: ListedRequest[] = [];
      for await (const batch of readRequestBatches(database, { ...query, order: 'desc', size })) {
        page.push(...batch);
        if (page.length >= limit) break;
      }
      return page.slice(0, limit);
    },

    streamPages,

    async *stream(filter: RequestTableFilter): AsyncGenerator<RequestRow, void> {
      for await (const page of streamPages(filter)) yield* page.map(({ row }) => row);
    },

    /** Never counts allowed calls. */
    count: (filter: RowFilter): Promise<number> =>
      database.read(async (db) => {
        const bounds = listBounds(sql`time`, sql`request_id`, filter);
        const where = sql.join([...(await listKeyConditions(db, filter)), ...bounds], sql` and `);
        const query = sql<{ count: number }>`select count(*) as count from request_keys as listed where ${where}`;
        return Number((await query.execute(db)).rows[0]?.count);
      }),

    /** Returns the names by which the table can be filtered, at most `limit`, in alphabetical order. */
    listNames: (kind: 'person' | 'agent' | 'tool', limit: number): Promise<string[]> =>
      database.read(async (db) => {
        const start = toKey(kind);
        // Jumps through the index from one name to the next, where `distinct` would read all of it.
        const { rows } = await sql<{ key: string }>`
          with recursive names (key, number) as (
            select (select min(key) from request_keys where key > ${start}), 1
            union all select (select min(key) from request_keys where key > names.key), number + 1
              from names where key like ${`${start}%`} and number < ${limit}
          ) select key from names where key like ${`${start}%`}`.execute(db);
        return rows.map(({ key }) => key.slice(start.length));
      }),
  };
}
