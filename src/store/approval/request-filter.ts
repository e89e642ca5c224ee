import { sql, type Kysely, type RawBuilder } from 'kysely';
import type { RequestResult, RequestRow } from '../../contract/request-table.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { nameTool } from '../../policy/display-names.ts';
import { findAllowedProject, isAllowed } from '../../policy/request-row.ts';
import type { Tables } from '../database/tables.ts';
import { sqlRequestMatches } from '../search/request-text.ts';
import { listMatchingKeys, toKey, toStorableName } from './request-keys.ts';
import { type SummaryFilter, listSummaryConditions } from './request-lists.ts';

/** A request must match all filters. For requests with keys, an index serves all but `search` and `project`. */
export interface RowFilter extends Omit<SummaryFilter, 'agent'> {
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

// Counting this many entries of an index takes less than a millisecond.
const MAX_PROBED = 5_000;

// A literal condition, because databases do not use a partial index for parameters.
export const IS_UNASKED = sql`summary is null`;

/** Returns the conditions on `requests` that find the candidates for `matchesAllowed`, apart from the period. */
export function listAllowedConditions({ agent, tool = '', ids, search }: RowFilter): RawBuilder<unknown>[] {
  const isFound = sqlRequestMatches('requests', search);
  // However a tool is stored, as `shop/refund` or as `mcp__shop__refund`, its last word is in the state.
  const toolWord = tool.split(/[^a-z\d]/i).at(-1) ?? '';
  return [
    IS_UNASKED,
    // An action under a standing approval has no summary either, but is listed by its keys.
    sql`(select 1 from request_keys where request_id = requests.id limit 1) is null`,
    // `|| ''` keeps the database on the index of times, where it stops at the end of the window.
    ...(agent === undefined ? [] : [sql`agent || '' = ${toStorableName(agent)}`]),
    ...(toolWord === '' ? [] : [sql`state like ${`%${toolWord}%`}`]),
    ...(ids === undefined ? [] : [sqlIsAmong('id', ids)]),
    ...(isFound === undefined ? [] : [isFound]),
  ];
}

/** Applies the filters, apart from the search, to a request without keys. */
export function matchesAllowed(row: RequestRow, state: RequestState, filter: RowFilter): boolean {
  if (!isAllowed(state)) return false;
  const keys = listMatchingKeys(row, state);
  if (!listFilterKeys(filter).every((key) => keys.has(key))) return false;
  return filter.project === undefined || filter.project === findAllowedProject(state);
}

/** Returns the conditions on `request_keys as listed`, apart from the period. */
export async function listKeyConditions(db: Kysely<Tables>, filter: RowFilter): Promise<RawBuilder<unknown>[]> {
  const { ids, isClosed, search, project } = filter;
  const isFound = sqlRequestMatches('requests', search);
  const onRequest = [...listSummaryConditions(sql`summary`, { project }), ...(isFound === undefined ? [] : [isFound])];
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
    ...onRequest.map((condition) => sql`(select ${condition} from requests where id = listed.request_id)`),
    ...(ids === undefined ? [] : [sqlIsAmong('request_id', ids)]),
    ...(isClosed === true ? [sql`is_open = 0`] : []),
  ];
}

function sqlIsAmong(column: string, ids: readonly string[]): RawBuilder<unknown> {
  return ids.length === 0 ? sql`1 = 0` : sql`${sql.ref(column)} in (${sql.join(ids)})`;
}

function listFilterKeys({ person, missedBy, agent, tool, result }: RowFilter): string[] {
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
