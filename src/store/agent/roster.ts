import { sql, type Kysely, type RawBuilder } from 'kysely';
import { IDLE_AFTER_MS, type AgentActivity, type AgentSort } from '../../contract/agent/roster.ts';
import type { AgentTrust } from '../../contract/agent/trust.ts';
import type { InboxRow } from '../../contract/approval/inbox-row.ts';
import { START_KEY_MARK } from '../../policy/approval/token.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { isCodingClient } from '../../policy/approval/agent-call-request.ts';
import { countWatched } from '../call/watched-calls.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { sqlIsRealRun } from '../run/dry-runs.ts';
import { HAS_FAILED } from '../run/run-failures.ts';
import { sqlCountCalls } from './agent-sessions.ts';
import { RUN_OF_SESSION, sqlAgentOfSession } from './timeline.ts';
import { toAgentTrust } from './trust.ts';

export interface RosterRow extends AgentTrust {
  readonly activity: AgentActivity;
}

export interface ActivityQuery {
  readonly nowMs: number;
  readonly limit: number;
  /** The last agent of the previous page. */
  readonly after?: string | undefined;
  /** Lists only agents that work or wait for people. */
  readonly isBusy?: boolean;
}

/** What orders an agent in the list. Each column comes from an index. */
interface Presence {
  readonly agent: string;
  readonly lastEntryAt: string | null;
  readonly lastCallAt: string | null;
  readonly lastWatchedAt: string | null;
  readonly requestId: string | null;
  readonly runId: string | null;
  readonly sessionId: string | null;
}

interface Details extends Record<'completed' | 'failed' | 'allowed' | 'asked' | 'denied', number> {
  readonly summary: string | null;
  readonly pipeline: string | null;
  readonly stage: string | null;
  /** The folder of its latest session; null if it has none. */
  readonly folder: string | null;
  readonly latestSession: string | null;
  readonly hasStages: number | null;
  readonly hasKey: number | null;
}

// A name that only has start keys belongs to an application that starts runs.
const IS_AGENT = sql`kind = 'agent' and coalesce((
  select min(case when public_key like ${`${START_KEY_MARK}%`} then 1 else 0 end) from tokens
  where tokens.principal = principals.id), 0) = 0`;

const WEEK_MS = 7 * 86_400_000;
// An agent can have thousands of stages that wait for people.
const MAX_OPEN_STAGES = 100;

const WORKING = sql`status in ('PENDING', 'STARTING', 'RUNNING', 'RECOVERING')`;
const UNDECIDED = sql`requests.ended = 0 and requests.summary is not null and requests.decided_at is null`;

/** The agents of all sorts: those that have a stage, a session or a key, or that were promoted or revoked. */
export function createRoster(database: Database) {
  const agentOfSession = sqlAgentOfSession(database);

  async function listPresences(db: Kysely<Tables>, ids: RawBuilder<unknown>, nowMs: number): Promise<Presence[]> {
    const ofSessions = sql`from agent_sessions where ${agentOfSession} = ids.agent`;
    // With `=` instead of `between`, PostgreSQL would read the whole ledger backwards for an agent without entries.
    const ofAllRuns = sql`where agent between ids.agent and ids.agent and run not like 'trust/%'
      order by agent desc, position desc`;
    // Someone who sees little would wait while all of the agent's entries are checked.
    const ofLatestRun = sql`where run = (select run from agents where agent = ids.agent order by started_at desc limit 1)
      and agent || '' = ids.agent order by position desc`;
    const { rows } = await sql<Presence>`
      select agent,
        (select time from ledger ${database.filter === undefined ? ofAllRuns : ofLatestRun} limit 1) as last_entry_at,
        (select max(last_call_at) ${ofSessions}) as last_call_at,
        (select max(time) from watched_calls where agent = ids.agent) as last_watched_at,
        (select id from requests where agent = ids.agent and ${UNDECIDED}
          and created_at >= (select min(created_at) from requests where ended = 0)
          order by created_at desc limit 1) as request_id,
        (select run from (
            select run from agents where agent = ids.agent and ${WORKING}
              and started_at >= (select min(started_at) from runs where ended_at is null)
            order by started_at desc limit ${MAX_OPEN_STAGES}
          ) as begun
          where exists (select 1 from runs where id = begun.run and ended_at is null)
            and not exists (select 1 from requests where run = begun.run and agent || '' = ids.agent and ${UNDECIDED})
          limit 1) as run_id,
        (select id ${ofSessions} and last_call_at > ${new Date(nowMs - IDLE_AFTER_MS).toISOString()} and ended_at is null
          and not exists (select 1 from requests where run = 'session/' || agent_sessions.id and ${UNDECIDED})
          and ${RUN_OF_SESSION} is null order by last_call_at desc limit 1) as session_id
      from (${ids}) as ids order by agent`.execute(db);
    return rows;
  }

  /** Looks up one id after another in the indexes, because an agent has a row for each stage and each session. */
  function selectIds(after: string): RawBuilder<unknown> {
    const selectNext = (last: RawBuilder<unknown>): RawBuilder<unknown> => sql`(select min(agent) from (
      select min(agent) as agent from agents where agent > ${last}
      union all select min(agent) from trust where agent > ${last}
      union all select min(${agentOfSession}) from agent_sessions where ${agentOfSession} > ${last}
      union all select min(id) from principals where id > ${last} and ${IS_AGENT}) as each)`;
    return sql`
      with recursive known (agent) as (
        select ${selectNext(sql`${after}`)}
        union all select ${selectNext(sql`known.agent`)} from known where known.agent is not null
      )
      select agent from known where agent is not null`;
  }

  async function describe(db: Kysely<Tables>, presence: Presence, nowMs: number): Promise<RosterRow> {
    const { agent, requestId, runId, sessionId } = presence;
    const since = new Date(nowMs - WEEK_MS).toISOString();
    const { rows } = await sql<Details>`
      select stages.*, calls.*,
        (select summary from requests where id = ${requestId}) as summary,
        (select pipeline from runs where id = ${runId}) as pipeline,
        (select stage from agents where run = ${runId} and agent = ${agent} and ${WORKING} limit 1) as stage,
        coalesce(
          (select folder from agent_sessions where id = ${sessionId}),
          (select folder from agent_sessions where ${agentOfSession} = ${agent} order by last_call_at desc limit 1)
        ) as folder,
        (select id from agent_sessions where ${agentOfSession} = ${agent} order by last_call_at desc limit 1)
          as latest_session,
        (select 1 from agents where agent = ${agent} limit 1) as has_stages,
        (select 1 from principals where id = ${agent} and ${IS_AGENT}) as has_key
      from (
        select count(*) filter (where status = 'COMPLETED') as completed,
          count(*) filter (where status in ('FAILED', 'REVOKED')
            and exists (select 1 from runs where runs.id = agents.run and ${HAS_FAILED})) as failed
        from agents where agent = ${agent} and started_at >= ${since} and ${sqlIsRealRun('agents.run')}
      ) as stages, (${sqlCountCalls(database, agent, { from: since, to: '9999' })}) as calls`.execute(db);
    const trust = await db.selectFrom('trust').selectAll().where('agent', '=', agent).executeTakeFirst();
    const isWatched = (presence.lastWatchedAt ?? '') > (presence.lastCallAt ?? '');
    const watched = isWatched ? await countWatched(db, agent, since) : undefined;
    const activity = { ...toActivity(presence, rows[0] as Details), ...omitUndefined({ watched }) };
    return { ...toAgentTrust(agent, trust), activity };
  }

  async function describeAll(db: Kysely<Tables>, presences: readonly Presence[], nowMs: number): Promise<RosterRow[]> {
    const rows: RosterRow[] = [];
    for (const presence of presences) rows.push(await describe(db, presence, nowMs));
    return rows;
  }

  return {
    /** Returns one agent, even if it is unknown. */
    get: (agent: string, nowMs: number): Promise<RosterRow> =>
      database.read(async (db) => {
        const [presence] = await listPresences(db, sql`select cast(${agent} as text) as agent`, nowMs);
        return describe(db, presence as Presence, nowMs);
      }),

    /** Lists agents, and sessions that were revoked, ordered by id. */
    listById: ({ after = '', limit }: { after?: string | undefined; limit: number }): Promise<RosterRow[]> =>
      database.read(async (db) => {
        const nowMs = Date.now();
        return describeAll(db, await listPresences(db, sql`${selectIds(after)} limit ${limit}`, nowMs), nowMs);
      }),

    /** Lists the agents that wait for people, then those that work, then the others by their last activity. */
    listByActivity: ({
      nowMs,
      limit,
      after,
      isBusy = false,
    }: ActivityQuery): Promise<{ readonly rows: RosterRow[]; readonly total: number; readonly hasMore: boolean }> =>
      database.read(async (db) => {
        const ids = sql`${selectIds('')} and not exists (select 1 from agent_sessions where id = known.agent)`;
        const all = (await listPresences(db, ids, nowMs))
          .filter((each) => !isBusy || getUrgency(each) > 0)
          .sort((one, other) => getUrgency(other) - getUrgency(one) || getLastActiveMs(other) - getLastActiveMs(one));
        const start = all.findIndex(({ agent }) => agent === after) + 1;
        const rows = await describeAll(db, all.slice(start, start + limit), nowMs);
        return { rows, total: all.length, hasMore: start + limit < all.length };
      }),
  };
}

function getUrgency({ requestId, runId, sessionId }: Presence): number {
  if (requestId !== null) return 2;
  return (runId ?? sessionId) === null ? 0 : 1;
}

function getLastActiveMs({ lastEntryAt, lastCallAt, lastWatchedAt }: Presence): number {
  return Math.max(...[lastEntryAt, lastCallAt, lastWatchedAt].map((time) => (time === null ? 0 : Date.parse(time))));
}

function toActivity(presence: Presence, details: Details): AgentActivity {
  const { agent, requestId, runId, sessionId } = presence;
  const { summary, pipeline, stage, folder, completed, failed, allowed, asked, denied } = details;
  const row = summary === null ? undefined : (JSON.parse(summary) as InboxRow);
  const waiting = row && { title: row.summary ?? row.title, ...omitUndefined({ runId: row.runId }) };
  const lastMs = getLastActiveMs(presence);
  return {
    sorts: listSorts(agent, details),
    ...omitUndefined({ lastActiveAt: lastMs === 0 ? undefined : new Date(lastMs).toISOString() }),
    ...(requestId !== null && waiting && { request: { requestId, ...waiting } }),
    ...(runId !== null && stage !== null && { stage: { runId, pipeline: pipeline ?? runId, name: stage } }),
    ...(sessionId !== null && { session: { sessionId, folder: folder ?? '' } }),
    stages: { completed, failed },
    calls: { allowed, asked, denied },
  };
}

function listSorts(agent: string, { folder, latestSession, hasStages, hasKey }: Details): AgentSort[] {
  const inStages: AgentSort[] = hasStages === null ? [] : ['pipeline'];
  if (folder === null) return hasStages === null && hasKey !== null ? ['own'] : inStages;
  // The hooks of a team's machines use keys too, but unlike governed tools they report a folder.
  // The MCP gateway names its sessions itself, and gives them the folder of the wrapped server.
  const isHook = hasKey !== null && folder !== '' && latestSession?.startsWith(`${agent}/mcp-`) !== true;
  return [isCodingClient(agent) || isHook ? 'coding' : 'own', ...inStages];
}
