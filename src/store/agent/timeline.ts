import { sql, type Kysely, type RawBuilder } from 'kysely';
import type { AgentSession } from '../../contract/agent/session.ts';
import { codingAgentSessionLedgerRun, toAnswerId } from '../../contract/ids.ts';
import type { LedgerEntry } from '../../contract/ledger.ts';
import type { LoggedCall } from '../../policy/call/logged-call.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { getTool, isCall } from '../../policy/call/call-request.ts';
import type { RunName } from '../../policy/display-names.ts';
import { asText } from '../../values/own-value.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { addContents } from '../ledger-contents.ts';
import { toLedgerEntry } from '../ledger.ts';
import { readRunNames } from '../run/run-names.ts';
import { selectActionsInPeriod, type Period } from './actions.ts';

/** A call or an action. Calls in the ledger have `entry`, actions have `state`, and some calls have both. */
export interface TimelineItem {
  readonly at: string;
  readonly id: string;
  readonly entry?: LedgerEntry | undefined;
  readonly state?: RequestState | undefined;
  /** The entry that says whether the call ran after a question in the terminal. */
  readonly answer?: LedgerEntry | undefined;
}

export interface PageQuery {
  readonly limit: number;
  /** The last item of the previous page. */
  readonly after?: Pick<TimelineItem, 'at' | 'id'> | undefined;
}

/** The stage of a run in which a session works. */
export interface SessionStage {
  readonly run: string;
  readonly stage: string;
}

export interface ShownSession extends AgentSession {
  /** Set for the session of a run. */
  readonly runName?: RunName;
  /** The MCP server of a relay's session, from the first call that changed something or asked. */
  readonly server?: string;
}

interface Place {
  readonly at: string;
  readonly id: string;
  /** Null for an action. */
  readonly position: number | null;
}

// These conditions are literal, because databases do not use a partial index for parameters.
const SESSION_CALLS = sql`type in ('call.allowed', 'call.denied', 'call.asked', 'call.approved')`;
// `|| ''` turns off the index of types, which is not in the order of time.
const UNCLAIMED_CALLS = sql`type || '' in ('call.denied', 'call.approved') and entry_id not like '%/claimed'`;
const STAGE_CALLS = sql`type = 'agent.event' and body like '%"event":"call"%'`;

// The agent in `session/AGENT/ID`, exactly as the index of unclaimed calls has it.
const AGENT_OF_CALL = {
  sqlite: sql`substr(run, 9, instr(substr(run, 9), '/') - 1)`,
  postgresql: sql`split_part(run, '/', 2)`,
};

// A stage's call for which people are asked is listed through its request.
const UNASKED = sql`body not like '%"verdict":"ask"%'`;
const IS_ASKED_IN_TERMINAL = sql`body like '%"askedIn":"terminal"%'`;
const ENTRIES = sql`select time as at, entry_id as id, position from ledger`;

/**
 * SQL for the run in which a row of `agent_sessions` works, or null. The session of a run begins with a request, whose
 * id is part of the entry's id.
 */
export const RUN_OF_SESSION = sql`(select run from requests where run not like 'session/%' and id = (
  select replace(substr(entry_id, length(run) + 2), '/claimed', '') from ledger
  where ${SESSION_CALLS} and run = 'session/' || agent_sessions.id order by time limit 1))`;

// A relay serves one server, and has a random id of 12 digits. Other MCP sessions have a date, and many servers.
const CALL_OF_RELAY = sql`case when id like '%/mcp-%' and id not like '%/mcp-____-%'
  then (select state from requests where run = 'session/' || agent_sessions.id limit 1) end`;

/** Returns SQL for the agent of a row of `agent_sessions`, exactly as its index has it. */
export function sqlAgentOfSession({ kind }: Database): RawBuilder<string> {
  return kind === 'sqlite' ? sql`substr(id, 1, instr(id, '/') - 1)` : sql`split_part(id, '/', 1)`;
}

/** Lists what an agent or a session has done, the latest first. Each call appears once. */
export function createTimelines(database: Database) {
  return {
    listOfAgent({ agent, period, ...page }: PageQuery & { agent: string; period: Period }): Promise<TimelineItem[]> {
      const { after = { at: period.to, id: '' } } = page;
      return database.read(async (db) => {
        // Nothing before a full page of executed actions can be on the page, which spares a search of the whole period.
        const oldest = await db
          .selectFrom('effect_claims')
          .select('claimedAt')
          .where('agent', '=', agent)
          .where('claimedAt', '>=', period.from)
          .where('claimedAt', '<', after.at)
          .orderBy('claimedAt', 'desc')
          .limit(1)
          .offset(page.limit)
          .executeTakeFirst();
        const from = oldest?.claimedAt ?? period.from;
        const actions = selectActionsInPeriod(agent, { from, to: after.at });
        const sources = [
          sql`select at, id, cast(null as bigint) as position from (${actions}) as acted`,
          sql`${ENTRIES} where ${UNCLAIMED_CALLS} and ${AGENT_OF_CALL[database.kind]} = ${agent} and time >= ${from}`,
          sql`${ENTRIES} where ${STAGE_CALLS} and agent = ${agent} and time >= ${from} and ${UNASKED}`,
          // Only Claude Code asks in its terminal.
          ...(agent === 'claude' ? [sqlTerminalQuestions(database, agent, from)] : []),
        ];
        return readItems(db, sources, { ...page, after });
      });
    },

    listOfSession(query: PageQuery & { sessionId: string; stage: SessionStage | undefined }): Promise<TimelineItem[]> {
      const { sessionId, stage } = query;
      // The entry of a claim replaces that of its request.
      const own = sql`${ENTRIES} as calls where ${SESSION_CALLS} and run = ${codingAgentSessionLedgerRun(sessionId)}
        and not exists (select 1 from ledger where entry_id = calls.entry_id || '/claimed')`;
      const ofStage = stage && sql`select time || '' as at, entry_id as id, position ${sqlFromStageCalls(stage)}`;
      return database.read((db) => readItems(db, ofStage === undefined ? [own] : [own, ofStage], query));
    },

    /** Returns the stored titles of denied calls, by their id in the call log. Only the ledger records those. */
    readDeniedTitles: (calls: readonly LoggedCall[]): Promise<Map<string, string | undefined>> =>
      database.read(async (db) => {
        const denied = calls.filter(({ requestId, isWatched }) => requestId === undefined && !isWatched);
        if (denied.length === 0) return new Map();
        const toEntryId = ({ agent, session, id }: LoggedCall): string =>
          `${codingAgentSessionLedgerRun(`${agent}/${session}`)}/${id}`;
        const rows = await db.selectFrom('ledger').selectAll().where('entryId', 'in', denied.map(toEntryId)).execute();
        const entries = await addContents(db, rows.map(toLedgerEntry));
        const titles = new Map(entries.map(({ entryId, body }) => [entryId, asText(body['call'])]));
        return new Map(denied.map((call) => [call.id, titles.get(toEntryId(call))]));
      }),

    /** Counts the calls of a stage for which no person was asked. */
    countStageCalls: (stage: SessionStage): Promise<{ readonly allowed: number; readonly denied: number }> =>
      database.read(async (db) => {
        const { rows } = await sql<{ allowed: number; denied: number }>`
          select count(*) filter (where body like '%"verdict":"allow"%') as allowed,
            count(*) filter (where body like '%"verdict":"deny"%') as denied ${sqlFromStageCalls(stage)}`.execute(db);
        return rows[0] ?? { allowed: 0, denied: 0 };
      }),

    /** Adds the run or the MCP server of each session. */
    addNames: (sessions: readonly AgentSession[]): Promise<ShownSession[]> =>
      database.read(async (db) => {
        if (sessions.length === 0) return [];
        const { rows } = await sql<{ id: string; run: string | null; call: string | null }>`
          select session.id, runs.id as run, call from (
            select id, ${RUN_OF_SESSION} as run, ${CALL_OF_RELAY} as call from agent_sessions
            where id in (${sql.join(sessions.map(({ sessionId }) => sessionId))})
          ) as session left join runs on runs.id = session.run`.execute(db);
        const names = await readRunNames(
          database,
          db,
          rows.flatMap(({ run }) => run ?? []),
        );
        return sessions.map((session) => {
          const { run, call } = rows.find(({ id }) => id === session.sessionId) ?? {};
          const server = call ? findServer(JSON.parse(call) as RequestState) : undefined;
          return {
            ...session,
            ...omitUndefined({ runName: names.get(run ?? ''), server }),
          };
        });
      }),

    /** Returns undefined for a session outside runs. */
    findStage: (sessionId: string): Promise<SessionStage | undefined> =>
      database.read(async (db) => {
        const { rows } = await sql<Place>`${ENTRIES}
          where ${SESSION_CALLS} and run = ${codingAgentSessionLedgerRun(sessionId)} order by time limit 1`.execute(db);
        const [first] = await loadItems(db, rows);
        const { run, stage } = first?.state?.draft?.request ?? {};
        return run === undefined || stage === undefined ? undefined : { run, stage };
      }),
  };
}

/** The tool of an MCP server is named `SERVER/TOOL`. */
function findServer(state: RequestState): string | undefined {
  return isCall(state) ? /^[^/]+(?=\/)/.exec(getTool(state.draft))?.[0] : undefined;
}

function sqlTerminalQuestions(database: Database, agent: string, from: string): RawBuilder<unknown> {
  const runs = sql`select 'session/' || id from agent_sessions
    where ${sqlAgentOfSession(database)} = ${agent} and last_call_at >= ${from} and asked > 0`;
  return sql`${ENTRIES} where ${SESSION_CALLS} and run in (${runs}) and time >= ${from} and ${IS_ASKED_IN_TERMINAL}`;
}

function sqlFromStageCalls({ run, stage }: SessionStage): RawBuilder<unknown> {
  // `|| ''` turns off the indexes of all calls, because a run has far fewer entries.
  return sql`from ledger where run = ${run} and type || '' = 'agent.event' and body like '%"event":"call"%'
    and ${UNASKED} and body like ${`%"stage":${JSON.stringify(stage)}%`}`;
}

/** Reads one page from each source, and merges them in the database, whose order of ids the cursor relies on. */
async function readItems(
  db: Kysely<Tables>,
  sources: readonly RawBuilder<unknown>[],
  { limit, after }: PageQuery,
): Promise<TimelineItem[]> {
  const before = after === undefined ? sql`` : sql`where at <= ${after.at} and (at, id) < (${after.at}, ${after.id})`;
  const latest = sql`order by at desc, id desc limit ${limit}`;
  const pages = sources.map(
    (source) => sql`select * from (select * from (${source}) as source ${before} ${latest}) as page`,
  );
  const { rows } = await sql<Place>`${sql.join(pages, sql` union all `)} ${latest}`.execute(db);
  return loadItems(db, rows);
}

async function loadItems(db: Kysely<Tables>, places: readonly Place[]): Promise<TimelineItem[]> {
  const positions = places.flatMap(({ position }) => position ?? []);
  const rows =
    positions.length === 0
      ? []
      : await db.selectFrom('ledger').selectAll().where('position', 'in', positions).execute();
  const entries = new Map((await addContents(db, rows.map(toLedgerEntry))).map((entry) => [entry.position, entry]));
  const items = places.map(({ at, id, position }) => {
    const entry = position === null ? undefined : entries.get(position);
    return { at, id, entry, requestId: entry === undefined ? id : entry.body['request'] };
  });
  const ids = items.flatMap(({ requestId }) => (typeof requestId === 'string' ? [requestId] : []));
  const requests =
    ids.length === 0 ? [] : await db.selectFrom('requests').select(['id', 'state']).where('id', 'in', ids).execute();
  const states = new Map<unknown, RequestState>(
    requests.map(({ id, state }) => [id, JSON.parse(state) as RequestState]),
  );
  const answers = await readAnswers(db, [...entries.values()]);
  return items.map(({ requestId, ...item }) => ({
    ...item,
    state: states.get(requestId),
    answer: answers.get(toAnswerId(item.id)),
  }));
}

async function readAnswers(db: Kysely<Tables>, entries: readonly LedgerEntry[]): Promise<Map<string, LedgerEntry>> {
  const ids = entries.flatMap(({ entryId, body }) => (body['askedIn'] === undefined ? [] : toAnswerId(entryId)));
  const rows = ids.length === 0 ? [] : await db.selectFrom('ledger').selectAll().where('entryId', 'in', ids).execute();
  return new Map(rows.map((row) => [row.entryId, toLedgerEntry(row)]));
}
