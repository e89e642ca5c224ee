import { setImmediate } from 'node:timers/promises';
import { sql, type Kysely, type RawBuilder } from 'kysely';
import type { RequestRow } from '../../contract/request-table.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { toRequestRow } from '../../policy/request-row.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import {
  IS_UNASKED,
  listAllowedConditions,
  listKeyConditions,
  matchesAllowed,
  type RowFilter,
} from './request-filter.ts';
import { findGrant, readGrants } from './request-keys.ts';

export type RowPosition = Pick<RequestRow, 'time' | 'requestId'>;

export interface BatchQuery extends RowFilter {
  readonly includeAllowed?: boolean | undefined;
  readonly order: 'asc' | 'desc';
  readonly after?: RowPosition | undefined;
  /** The number of requests that one query reads. */
  readonly size: number;
}

/** A row, with the request that it was made from. */
export interface ListedRequest {
  readonly row: RequestRow;
  readonly state: RequestState;
}

interface Batch {
  readonly listed: ListedRequest[];
  /** Where the next batch starts. Undefined after the last one. */
  readonly end: RowPosition | undefined;
}

interface FoundRow {
  readonly time: string;
  readonly requestId: string;
  readonly hasKeys: number;
  readonly state: string;
}

// A batch covers the time of at most this many unasked requests. Without such a window, a filter that matches only one
// of the two sources would search the whole rest of the other for every batch, which takes quadratic time.
const WINDOW = 1_000;

/** Yields the matching requests in order, in batches that are never empty. */
export async function* readRequestBatches(
  database: Database,
  query: BatchQuery,
): AsyncGenerator<ListedRequest[], void> {
  let { after } = query;
  do {
    const next = Object.assign({}, query, { after });
    const { listed, end } = await database.read((db) => readBatch(db, next));
    if (listed.length > 0) yield listed;
    after = end;
    // SQLite answers without waiting, so other work of this process would never get its turn.
    await setImmediate();
  } while (after !== undefined);
}

async function readBatch(db: Kysely<Tables>, query: BatchQuery): Promise<Batch> {
  // Nobody decides an allowed call, or misses its deadline.
  const hasAllowed = query.includeAllowed === true && (query.person ?? query.missedBy) === undefined;
  const edge = hasAllowed ? await findWindowEdge(db, query) : undefined;
  const sources = [await selectKeyed(db, query, edge), ...(hasAllowed ? [selectUnasked(query, edge)] : [])];
  // The database merges the sources, because its order of IDs depends on its collation.
  const { rows } = await sql<FoundRow>`
    select time, request_id, has_keys, (select state from requests where id = batch.request_id) as state
    from (${sql.join(sources, sql` union all `)} ${sqlFirstRows(query)}) as batch
    order by time ${sql.raw(query.order)}, request_id ${sql.raw(query.order)}`.execute(db);

  const found = rows.map((row) => ({ time: row.time, hasKeys: row.hasKeys, state: parseState(row) }));
  const grants = await readGrants(
    db,
    found.map(({ state }) => state),
  );
  const listed = found.flatMap(({ time, hasKeys, state }) => {
    // The next page starts after this time, so it must be the one by which the rows were sorted.
    const row = Object.assign(toRequestRow(state, findGrant(state, grants)), { time });
    return hasKeys === 1 || matchesAllowed(row, state, query) ? [{ row, state }] : [];
  });
  return { listed, end: rows.length < query.size ? edge : rows.at(-1) };
}

function parseState({ state }: FoundRow): RequestState {
  return JSON.parse(state) as RequestState;
}

/** Returns undefined if the rest of the period fits into one window. */
async function findWindowEdge(db: Kysely<Tables>, query: BatchQuery): Promise<RowPosition | undefined> {
  const conditions = [IS_UNASKED, ...listBounds(sql`created_at`, sql`id`, query)];
  const { rows } = await sql<RowPosition>`
    select created_at as time, id as request_id from requests where ${sql.join(conditions, sql` and `)}
    ${sqlFirstRows({ order: query.order, size: 1 })} offset ${WINDOW - 1}`.execute(db);
  return rows[0];
}

async function selectKeyed(db: Kysely<Tables>, query: BatchQuery, edge?: RowPosition): Promise<RawBuilder<unknown>> {
  const conditions = [...(await listKeyConditions(db, query)), ...listBounds(sql`time`, sql`request_id`, query, edge)];
  return sql`select * from (select time, request_id, 1 as has_keys from request_keys as listed
    where ${sql.join(conditions, sql` and `)} ${sqlFirstRows(query)}) as keyed`;
}

function selectUnasked(query: BatchQuery, edge?: RowPosition): RawBuilder<unknown> {
  const conditions = [...listAllowedConditions(query), ...listBounds(sql`created_at`, sql`id`, query, edge)];
  return sql`select * from (select created_at as time, id as request_id, 0 as has_keys from requests
    where ${sql.join(conditions, sql` and `)} ${sqlFirstRows(query)}) as unasked`;
}

function sqlFirstRows({ order, size }: Pick<BatchQuery, 'order' | 'size'>): RawBuilder<unknown> {
  return sql`order by time ${sql.raw(order)}, request_id ${sql.raw(order)} limit ${size}`;
}

/** A position replaces the bound of the period on its side. Given both, SQLite might search from the bound. */
export function listBounds(
  time: RawBuilder<unknown>,
  id: RawBuilder<unknown>,
  { since, until, after, order }: Pick<BatchQuery, 'since' | 'until' | 'after'> & Partial<Pick<BatchQuery, 'order'>>,
  edge?: RowPosition,
): RawBuilder<unknown>[] {
  const compare = (operator: string, position: RowPosition | undefined): RawBuilder<unknown> | undefined =>
    position && sql`(${time}, ${id}) ${sql.raw(operator)} (${position.time}, ${position.requestId})`;
  const lower = order === 'asc' ? compare('>', after) : compare('>=', edge);
  const upper = order === 'asc' ? compare('<=', edge) : compare('<', after);
  return [
    lower ?? (since === undefined ? undefined : sql`${time} >= ${since}`),
    upper ?? (until === undefined ? undefined : sql`${time} < ${until}`),
  ].filter((bound) => bound !== undefined);
}
