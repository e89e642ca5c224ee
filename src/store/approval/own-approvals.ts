import { sql, type RawBuilder } from 'kysely';
import { isApprovedBy, isStillNews, type NewsPeriod } from '../../policy/visit.ts';
import { HAS_NO_SUCCESSOR } from '../call/unused-approvals.ts';
import type { Database } from '../database/database.ts';
import { readStateField } from '../database/state-field.ts';
import { toKey } from './request-keys.ts';
import { createRequestTable, type ListedRequest } from './request-table.ts';

/** What has become of a person's approvals. */
export interface OwnApprovals {
  /** Those whose action waits, has lapsed or failed, or has an unknown outcome. The most serious first. */
  readonly notRun: readonly ListedRequest[];
  /** Set if there may be more of them than were read. */
  readonly isPartial: boolean;
  /** The number of those whose action has run. */
  readonly run: number;
}

/** The approvals before a visit: how many have run, and the ids of those that need a closer look. */
interface EarlierApprovals {
  readonly period: string;
  readonly run: number;
  readonly ids: readonly string[];
}

// The inbox waits for these queries, so their work is bounded.
const MAX_READ = 50;
const MAX_SEARCHED = 5_000;

// If one rejection is no veto, an action runs although a person has rejected it.
const HAS_REJECTION = sql`coalesce(summary, '') like '%"verdict":"reject"%'`;

/** Returns a function that finds out whether the actions that a person approved have run. */
export function createApprovalReader(database: Database) {
  const table = createRequestTable(database);
  // An action that has run stays so. Each person's earlier decisions are therefore searched once per visit.
  const earlierByPerson = new Map<string, EarlierApprovals>();

  const readRows = <Row>(query: RawBuilder<Row>): Promise<Row[]> =>
    database.read(async (db) => (await query.execute(db)).rows);

  /** Narrows her decisions down, so that the usual inbox reads no state. `isStillNews` decides. */
  async function listCandidates(person: string, since: string, until: string, endedSince: string): Promise<string[]> {
    if (since >= until) return [];
    const expiresAtMs = sql`cast(${readStateField(database.kind, ['draft', 'expiresAtMs'])} as bigint)`;
    // A request without an action ends as approved, and Mandate does not know what ran after it.
    const mayBeNews = sql`case
      when status = 'completed' then decided.time >= ${endedSince} and ${HAS_REJECTION}
      when ended = 0 then true
      when status in ('approved', 'rejected') then false
      else decided.time >= ${endedSince} or ${expiresAtMs} >= ${Date.parse(endedSince)} end`;
    const rows = await readRows(sql<{ id: string }>`
      select request_id as id
      from (${selectDecided(person, since, until)} order by time desc limit ${MAX_SEARCHED}) as decided
      where (select ${mayBeNews} from requests where id = decided.request_id) order by time desc limit ${MAX_READ}`);
    return rows.map(({ id }) => id);
  }

  async function findEarlier(person: string, news: NewsPeriod): Promise<EarlierApprovals> {
    const { approvedSince, endedSince, countedUntil } = news;
    const period = [approvedSince, endedSince, countedUntil].join();
    const known = earlierByPerson.get(person);
    if (known?.period === period) return known;
    // Mandate does not learn whether the call of a hook has run.
    const client = readStateField(database.kind, ['draft', 'request', 'action', 'target', 'client']);
    const hasRun = sql`case when status = 'completed' and not ${HAS_REJECTION} then ${client} is null end`;
    const [counted] = await readRows(sql<{ count: number }>`
      select count(*) as count from (${selectDecided(person, endedSince, countedUntil)}) as decided
      where (select ${hasRun} from requests where id = decided.request_id)`);
    const ids = await listCandidates(person, approvedSince, countedUntil, endedSince);
    const earlier = { period, run: counted?.count ?? 0, ids };
    earlierByPerson.set(person, earlier);
    return earlier;
  }

  /** Leaves out the interrupted actions whose approval the next duplicate call has inherited, which has its own row. */
  async function dropContinued(requests: readonly ListedRequest[]): Promise<readonly ListedRequest[]> {
    const ids = requests.flatMap(({ row, state }) => (state.draft?.call?.isInterrupted ? [row.requestId] : []));
    if (ids.length === 0) return requests;
    const continued = await readRows(
      sql<{ id: string }>`select id from tool_calls where id in (${sql.join(ids)}) and not ${HAS_NO_SUCCESSOR}`,
    );
    return requests.filter(({ row }) => !continued.some(({ id }) => id === row.requestId));
  }

  return async (person: string, period: NewsPeriod): Promise<OwnApprovals> => {
    const { approvedSince, approvedUntil, endedSince, countedUntil } = period;
    const earlier = await findEarlier(person, period);
    const visitSince = approvedSince > countedUntil ? approvedSince : countedUntil;
    const recent = await listCandidates(person, visitSince, approvedUntil, endedSince);
    const ids = [...recent, ...earlier.ids];
    const listed = ids.length === 0 ? [] : await table.list({ ids, limit: ids.length });
    const approved = listed.filter(({ row }) => isApprovedBy(row, person));
    const run = approved.filter(
      ({ row }) => row.outcome === 'done' && row.time >= endedSince && row.time < countedUntil,
    );
    const notRun = await dropContinued(approved.filter(({ row, state }) => isStillNews(row, state, endedSince)));
    return {
      notRun: notRun.toSorted((a, b) => rank(a) - rank(b)),
      isPartial: recent.length === MAX_READ || earlier.ids.length === MAX_READ,
      run: earlier.run + run.length,
    };
  };
}

function selectDecided(person: string, since: string, until: string): RawBuilder<unknown> {
  return sql`select request_id, time from request_keys
    where key = ${toKey('person', person)} and time >= ${since} and time < ${until} and is_open = 0`;
}

/** Puts unknown outcomes first and failures second, because they need a person. */
function rank({ row: { outcome } }: ListedRequest): number {
  if (outcome === 'unknown') return 0;
  return outcome === 'failed' ? 1 : 2;
}
