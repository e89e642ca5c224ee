import { sql, type Kysely, type RawBuilder } from 'kysely';
import type { RequestResult, RequestRow } from '../../contract/request-table.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { nameTool } from '../../policy/display-names.ts';
import { toRequestRow } from '../../policy/request-row.ts';
import { sqlContainsIgnoringCase } from '../database/contains.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { PAGE, readPages } from '../operations/pages.ts';
import { findGrant, readGrants, toKey } from './request-keys.ts';
import { listSummaryTexts, type SummaryFilter } from './request-lists.ts';

/** A request must match all filters. An index serves each, except `search` and `project`. */
export interface RequestTableFilter extends Omit<SummaryFilter, 'agent'> {
  /** Bounds of the row's `time`, in ISO 8601 and UTC. `until` is excluded. */
  readonly since?: string | undefined;
  readonly until?: string | undefined;
  /** Has decided the request, or has given the approval that it uses. */
  readonly person?: string | undefined;
  /** Could have decided the request until its deadline passed, and has not. */
  readonly missedBy?: string | undefined;
  readonly agent?: string | undefined;
  readonly tool?: string | undefined;
  readonly result?: RequestResult | undefined;
  readonly ids?: readonly string[] | undefined;
  /** Leaves out the open requests. */
  readonly isClosed?: true | undefined;
}

export interface RequestTableQuery extends RequestTableFilter {
  /** The last row of the previous page. */
  readonly after?: Pick<RequestRow, 'time' | 'requestId'> | undefined;
  readonly limit: number;
}

/** A row, with the request that it was made from. */
export interface ListedRequest {
  readonly row: RequestRow;
  readonly state: RequestState;
}

// Counting this many entries of an index takes less than a millisecond.
const MAX_PROBED = 5_000;

/** Reads the table of requests: who was asked about what, who decided, and what came of it. */
export function createRequestTable(database: Database) {
  const readPage = (query: RequestTableQuery, order: 'asc' | 'desc'): Promise<ListedRequest[]> =>
    database.read(async (db) => {
      const { after, limit } = query;
      // The cursor replaces the bound that it has passed. Given both, SQLite would start each page at the bound.
      const bound = order === 'asc' ? { since: undefined } : { until: undefined };
      const conditions = await listConditions(db, after === undefined ? query : { ...query, ...bound });
      if (after !== undefined)
        conditions.push(
          sql`(time, request_id) ${sql.raw(order === 'asc' ? '>' : '<')} (${after.time}, ${after.requestId})`,
        );
      const { rows } = await sql<{ time: string; state: string }>`
        select time, (select state from requests where id = listed.request_id) as state from request_keys as listed
        where ${sql.join(conditions, sql` and `)}
        order by time ${sql.raw(order)}, request_id ${sql.raw(order)} limit ${limit}`.execute(db);
      const states = rows.map(({ state }) => JSON.parse(state) as RequestState);
      const grants = await readGrants(db, states);
      return states.map((state, index) => {
        const row = toRequestRow(state, findGrant(state, grants));
        // The next page starts after this time, so it must be the one by which the rows were sorted.
        return { row: { ...row, time: rows[index]?.time ?? row.time }, state };
      });
    });

  /**
   * Yields all matching requests, the oldest first, in the memory of one page. A request that ends in the meantime
   * moves forward in this order, so it may appear twice, but is never missed.
   */
  const streamPages = (filter: RequestTableFilter): AsyncGenerator<ListedRequest[], void> =>
    readPages<ListedRequest>((last) => readPage({ ...filter, after: last?.row, limit: PAGE }, 'asc'));

  return {
    /** Returns a page of the table, the latest first. */
    list: (query: RequestTableQuery): Promise<ListedRequest[]> => readPage(query, 'desc'),

    streamPages,

    async *stream(filter: RequestTableFilter): AsyncGenerator<RequestRow, void> {
      for await (const page of streamPages(filter)) yield* page.map(({ row }) => row);
    },

    count: (filter: RequestTableFilter): Promise<number> =>
      database.read(async (db) => {
        const where = sql.join(await listConditions(db, filter), sql` and `);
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

async function listConditions(db: Kysely<Tables>, filter: RequestTableFilter): Promise<RawBuilder<unknown>[]> {
  const { since, until, ids, isClosed, search, project } = filter;
  const [first = toKey('all'), ...others] = await sortByRarity(db, listFilterKeys(filter));
  return [
    sql`key = ${first}`,
    // With a subquery for each row, PostgreSQL stops when the page is full. With `exists`, it would sort all rows.
    // `|| ''` makes the database use the index of times, in which one look-up is next to the last.
    ...others.map(
      (key) =>
        sql`(select 1 from request_keys as also 
          where also.key = ${key} and also.time = listed.time and also.request_id || '' = listed.request_id) = 1`,
    ),
    ...listSummaryTexts({ search, project }).map(
      (text) => sql`(select ${sqlContainsIgnoringCase(sql`summary`, text)} from requests where id = listed.request_id)`,
    ),
    ...(since === undefined ? [] : [sql`time >= ${since}`]),
    ...(until === undefined ? [] : [sql`time < ${until}`]),
    ...(ids === undefined ? [] : [ids.length === 0 ? sql`1 = 0` : sql`request_id in (${sql.join(ids)})`]),
    ...(isClosed === true ? [sql`is_open = 0`] : []),
  ];
}

function listFilterKeys({ person, missedBy, agent, tool, result }: RequestTableFilter): string[] {
  // Approval rules and the report of a period write a tool as `tool:refund`.
  const toolName = tool === undefined ? undefined : nameTool(tool.replace(/^tool:/, ''));
  const names = [
    ['missed', missedBy],
    ['person', person],
    ['tool', toolName],
    ['agent', agent],
    ['result', result],
  ] as const;
  return names.flatMap(([kind, name]) => (name === undefined ? [] : [toKey(kind, name)]));
}

/** Puts the key with the fewest requests first, because the query reads those and looks up the other keys for each. */
async function sortByRarity(db: Kysely<Tables>, keys: readonly string[]): Promise<readonly string[]> {
  if (keys.length < 2) return keys;
  const counts = new Map<string, number>();
  for (const key of keys) {
    const { rows } = await sql<{ count: number }>`select count(*) as count
      from (select 1 from request_keys where key = ${key} limit ${MAX_PROBED}) as probed`.execute(db);
    counts.set(key, Number(rows[0]?.count));
  }
  return keys.toSorted((one, other) => (counts.get(one) ?? 0) - (counts.get(other) ?? 0));
}
