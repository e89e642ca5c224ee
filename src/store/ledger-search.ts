import { sql, type RawBuilder } from 'kysely';
import type { LedgerEntry, LedgerEntryType } from '../contract/ledger.ts';
import { sqlAgentOfSession } from './agent/timeline.ts';
import { toKey } from './approval/request-keys.ts';
import { sqlContains } from './database/contains.ts';
import type { Database, DatabaseKind } from './database/database.ts';
import { readEntryId } from './database/entry-id.ts';
import { readStateField } from './database/state-field.ts';
import type { Tables } from './database/tables.ts';
import { addContents } from './ledger-contents.ts';
import { splitLedger } from './ledger-windows.ts';
import { toLedgerEntry } from './ledger.ts';
import { sqlEntryMatches, type EntryPhrase } from './search/entry-text.ts';

export const CALL_RESULTS = ['allowed', 'asked', 'denied'] as const;
export type CallResult = (typeof CALL_RESULTS)[number];

export interface LedgerSearchQuery {
  readonly run?: string | undefined;
  readonly agent?: string | undefined;
  readonly type?: LedgerEntryType | undefined;
  /** Types to leave out. The stop of a plan always stays, although it's one of an agent's events. */
  readonly except?: readonly LedgerEntryType[] | undefined;
  /** Whether to leave out entries that only repeat the event of another one. */
  readonly omitsEchoes?: boolean | undefined;
  /** Words in its fields, in what its request is about, in its run's name, or in one of the `phrases`. */
  readonly text?: string | undefined;
  readonly phrases?: readonly EntryPhrase[] | undefined;
  /** Has acted or asked, has approved the call or step that ran, or is the account that changed. */
  readonly person?: string | undefined;
  /** Finds the calls of sessions and of stages. */
  readonly calls?: CallResult | undefined;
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

type Condition = RawBuilder<unknown>;

const PERSON_FIELDS = ['by', 'requester', 'principal', 'founder'];
const STAGE_VERDICTS = { allowed: 'allow', denied: 'deny' } as const;

// The subquery repeats the condition of the index `ledger_plan_stops`, so an agent's other events are never read.
const IS_PLAN_STOP = sql`position in (
  select position from ledger where type || '' = 'agent.event' and body like '%"event":"plan_stopped"%')`;

export function createLedgerSearch(database: Database): SearchLedger {
  const select = (conditions: readonly Condition[], order: Condition, limit: number): Promise<LedgerEntry[]> =>
    database.read(async (db) => {
      const where = conditions.length === 0 ? sql`` : sql`where ${sql.join(conditions, sql` and `)}`;
      const { rows } = await sql<Tables['ledger']>`
        select * from ledger ${where} order by ${order} limit ${limit}`.execute(db);
      return addContents(db, rows.map(toLedgerEntry));
    });

  async function hasSessions(agent: string): Promise<boolean> {
    const found = sql`select 1 from agent_sessions where ${sqlAgentOfSession(database)} = ${agent} limit 1`;
    return (await database.read((db) => found.execute(db))).rows.length > 0;
  }

  return async (query) => {
    const { run, agent, type, from, to, after, limit } = query;
    const inSessions = agent !== undefined && (await hasSessions(agent));
    const unindexed = listUnindexed(query, inSessions, database.kind);
    // No index has the entries that a person may see.
    const isScan = unindexed.length > 0 || (database.filter !== undefined && run === undefined);
    const isNarrowed = run !== undefined || agent !== undefined || type !== undefined || isScan;
    const byTime = (from !== undefined || to !== undefined) && !isNarrowed;
    // `coalesce` keeps SQLite from using the index of times. The indexes of runs, agents and types are already in the
    // order of positions.
    const time = byTime ? sql`time` : sql`coalesce(time, '')`;
    const conditions = [
      run !== undefined && sql`run = ${run}`,
      agent !== undefined && !inSessions && sql`agent = ${agent}`,
      type !== undefined && sql`type = ${type}`,
      query.except !== undefined &&
        query.except.length > 0 &&
        sql`(type not in (${sql.join(query.except)}) or ${IS_PLAN_STOP})`,
      from !== undefined && sql`${time} >= ${from}`,
      to !== undefined && sql`${time} < ${to}`,
      after !== undefined &&
        (byTime
          ? sql`(time, position) < (select time, position from ledger where position = ${after})`
          : sql`position < ${after}`),
      query.omitsEchoes === true && sql`not (${sqlIsEcho()})`,
    ].filter((condition) => condition !== false);
    const order = byTime ? sql`time desc, position desc` : sql`position desc`;
    if (!isScan) return select(conditions, order, limit);
    const found: LedgerEntry[] = [];
    for await (const window of splitLedger(database, { from, before: after })) {
      found.push(...(await select([window, ...conditions, ...unindexed], order, limit - found.length)));
      if (found.length === limit) break;
    }
    return found;
  };
}

function listUnindexed(
  { text, phrases, person, calls, agent }: LedgerSearchQuery,
  inSessions: boolean,
  kind: DatabaseKind,
): Condition[] {
  const isFound = sqlEntryMatches(kind, text, phrases);
  const ofPerson = PERSON_FIELDS.map((field) => sqlHas(`"${field}":${JSON.stringify(person)}`));
  if (person !== undefined) ofPerson.push(sqlRanWithApprovalOf(person, kind), sqlRanInPlanOf(person, kind));
  return [
    // The entries of calls name their agent only in their run.
    inSessions && sql`(agent = ${agent} or ${sqlIsInSessionOf(agent ?? '')})`,
    person !== undefined && sql`(${sql.join(ofPerson, sql` or `)})`,
    calls !== undefined && sqlIsCall(calls),
    isFound !== undefined && isFound,
  ].filter((condition) => condition !== false);
}

/** The entry of a claim names no people, but its id has that of its request. */
function sqlRanWithApprovalOf(person: string, kind: DatabaseKind): Condition {
  const requestId = sql`replace(substr(${sql.raw(readEntryId(kind))}, length(ledger.run) + 2), '/claimed', '')`;
  // The key also finds a vote that an edit has removed. Under a standing approval, the request has no votes of its own.
  const votes = readStateField(kind, ['question', 'approval', 'approvals']);
  const counts = sql`${votes} is null or replace(${votes}, ${`"by":${JSON.stringify(person)}`}, '') <> ${votes}`;
  return sql`case when type in ('call.approved', 'call.allowed') then (
    select (select ${counts} from requests where id = request_keys.request_id) from request_keys
    where request_id = ${requestId} and key = ${toKey('person', person)}) end`;
}

function sqlRanInPlanOf(person: string, kind: DatabaseKind): Condition {
  // The entry's ID is action/REQUEST/VERSION/INDEX.
  const dropNumber = (id: Condition): Condition => sql`rtrim(rtrim(${id}, '0123456789'), '/')`;
  const requestId = dropNumber(dropNumber(sql`substr(${sql.raw(readEntryId(kind))}, length('action/') + 1)`));
  const isCovered = sql`${readStateField(kind, ['draft', 'planApproval'])} is not null`;
  return sql`case when type in ('effect.claimed', 'effect.settled') and not (${sqlHas('"kind":"tool_call"')}) then (
    select (select ${isCovered} from requests where id = request_keys.request_id) from request_keys
    where request_id = ${requestId} and key = ${toKey('person', person)}) end`;
}

export function sqlIsInSessionOf(agent: string): Condition {
  const start = `session/${agent}/`;
  return sql`substr(run, 1, length(cast(${start} as text))) = ${start}`;
}

export function sqlIsCall(result: CallResult): Condition {
  const inSession = sql`type || '' = ${`call.${result}`}`;
  // A stage's call that asks has an entry of a session too.
  if (result === 'asked') return inSession;
  const verdict = sqlHas(`"verdict":"${STAGE_VERDICTS[result]}"`);
  return sql`(${inSession} or (type || '' = 'agent.event' and ${sqlHas('"event":"call"')} and ${verdict}))`;
}

function sqlHas(text: string): Condition {
  return sqlContains(sql`body`, text);
}

function sqlIsEcho(): Condition {
  const echoes = [
    // Its request has an entry, unless the terminal has asked.
    sql`type = 'call.asked' and not (${sqlHas('"askedIn":')})`,
    // The claim of the call has an entry.
    sql`type = 'effect.settled' and ${sqlHas('"kind":"tool_call"')} and ${sqlHas('"status":"completed"')}`,
    sql`type = 'draft.ended' and ${sqlHasNeighbour(['approval.ended'])}`,
    sql`type = 'approval.ended' and ${sqlHasNeighbour(['approval.decision', 'approval.superseded'])}`,
  ];
  return sql.join(
    echoes.map((echo) => sql`(${echo})`),
    sql` or `,
  );
}

/** Returns whether the same change has written an entry of one of these types. */
function sqlHasNeighbour(types: readonly LedgerEntryType[]): Condition {
  return sql`exists (select 1 from ledger as near where near.position between ledger.position - 3 and ledger.position + 3
    and near.type || '' in (${sql.join(types)}) and near.run || '' = ledger.run and near.time || '' = ledger.time)`;
}
