import { sql, type Kysely, type RawBuilder, type Transaction } from 'kysely';
import type { AgentSession, AgentSessionCall } from '../../contract/agent/session.ts';
import type { VerdictReason } from '../../contract/call/grounds.ts';
import type { AgentSessionsQuery } from '../../contract/read-activities.ts';
import { codingAgentSessionLedgerRun, toAnswerId } from '../../contract/ids.ts';
import { toToolSubject } from '../../contract/dispatch/subject.ts';
import type { LedgerFact } from '../../contract/ledger.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { EVERYTHING, type SessionPause, type SessionStop } from '../../policy/call/stop-text.ts';
import { findToolPauses, pauseKey } from '../../policy/pause.ts';
import type { Database } from '../database/database.ts';
import { send } from '../database/pipeline.ts';
import type { Tables } from '../database/tables.ts';
import { IS_TOOL_PAUSE } from '../run/stops.ts';
import { appendFacts, isRecorded } from '../ledger.ts';
import type { Period } from './actions.ts';
import { RUN_OF_SESSION, sqlAgentOfSession } from './timeline.ts';
import { addToTally } from '../overview/tallies.ts';

/** A session and the number of its calls that ran without an approval. */
export type AllowedCalls = Pick<AgentSession, 'sessionId' | 'folder' | 'startedAt' | 'lastCallAt' | 'allowed'>;

/** A call that a rule denied, that needed an approval, or that ran with an approval. */
export interface RecordedCall extends Omit<AgentSessionCall, 'status' | 'grounds'>, VerdictReason {
  readonly sessionId: string;
  readonly folder: string;
  /** Unique in its session. A repeated id is recorded once. */
  readonly id: string;
  /** The line that decided, and the version of its file. */
  readonly line?: number | undefined;
  readonly rulesVersion?: string | undefined;
  /** The numbers of all lines that have counted, if there are several. */
  readonly lines?: number[] | undefined;
  readonly contextDigest?: string | undefined;
}

/** The information that a session needs before each call and at the end of a turn. */
export interface SessionStatus {
  /** The global stop or the revocation that blocks all calls of the session. */
  readonly stop?: SessionStop;
  /** The pause that names the given agent or tool. */
  readonly pause?: SessionPause;
  /** Decided requests whose decisions the session has not received. */
  readonly decided: readonly string[];
  /** Whether other requests of the session are still open. */
  readonly isWaiting: boolean;
}

export type SessionTotals = Readonly<Record<'sessions' | 'allowed' | 'asked' | 'denied', number>>;

const NONE = { allowed: 0, denied: 0, asked: 0, approved: 0 };

export type CodingAgentSessions = ReturnType<typeof createCodingAgentSessions>;

export function createCodingAgentSessions(database: Database) {
  return {
    async list({ limit, after }: AgentSessionsQuery): Promise<AgentSession[]> {
      const rows = await database.read((db) => {
        let query = selectSessions(db);
        if (after !== undefined)
          query = query.where((eb) =>
            eb(eb.refTuple('startedAt', 'id'), '<', eb.tuple(after.startedAt, after.sessionId)),
          );
        return query.orderBy('startedAt', 'desc').orderBy('id', 'desc').limit(limit).execute();
      });
      return rows.map(toCodingAgentSession);
    },

    /** Lists the sessions of an agent by their last call, the latest first. */
    async listOfAgent(agent: string, limit: number): Promise<AgentSession[]> {
      const rows = await database.read((db) =>
        selectSessions(db)
          .where(sqlAgentOfSession(database), '=', agent)
          .orderBy('lastCallAt', 'desc')
          .limit(limit)
          .execute(),
      );
      return rows.map(toCodingAgentSession);
    },

    /** Counts the calls of an agent's sessions whose last call is in a period. */
    countCalls: (agent: string, period: Period): Promise<SessionTotals> =>
      database.read(async (db) => {
        const { rows } = await sqlCountCalls(database, agent, period).execute(db);
        return rows[0] as SessionTotals;
      }),

    async get(sessionId: string): Promise<AgentSession | undefined> {
      const row = await database.read((db) => selectSessions(db).where('id', '=', sessionId).executeTakeFirst());
      return row && toCodingAgentSession(row);
    },

    /** Adds allowed calls to the counts of their sessions. Creates missing sessions. */
    addAllowedCallCounts: (calls: readonly AllowedCalls[]): Promise<void> =>
      database.write((tx) =>
        addSessionCallCounts(
          tx,
          calls.map(({ sessionId, ...call }) => ({ ...NONE, ...call, id: sessionId, endedAt: null })),
        ),
      ),

    /** Records a call in the ledger and counts it. */
    recordCall: (call: RecordedCall): Promise<void> => database.write((tx) => recordCallOnce(database, tx, call)),

    /** Like `recordCall`, for a call that polls. Only its first poll needs a transaction and the ledger's lock. */
    async recordWaitingCall(call: RecordedCall): Promise<void> {
      const isKnown = await database.read((db) => isRecorded(db, toCallFact(call).entryId));
      if (!isKnown) await database.write((tx) => recordCallOnce(database, tx, call));
    },

    recordCalls: (calls: readonly RecordedCall[]): Promise<void> =>
      database.write(async (tx) => {
        for (const call of calls) await recordCallOnce(database, tx, call);
      }),

    /** Marks a session as ended. Its next call reopens it. */
    async markEnded(sessionId: string, endedAt: string): Promise<void> {
      await database.write((tx) =>
        tx.updateTable('agent_sessions').set({ endedAt }).where('id', '=', sessionId).execute(),
      );
    },

    getStatus: (sessionId: string, call?: AgentTool): Promise<SessionStatus> =>
      database.read((db) => readSessionStatus(db, sessionId, call)),

    /** Saves that a call waits for a request. The wait ends by itself at `waitsUntil`, in case this process dies. */
    beginWait: (session: string, requestId: string, waitsUntil: string): Promise<void> =>
      database.write(async (tx) => {
        await tx.deleteFrom('waiting_calls').where('waitsUntil', '<', new Date().toISOString()).execute();
        await tx
          .insertInto('waiting_calls')
          .values({ requestId, session, waitsUntil })
          .onConflict((conflict) => conflict.columns(['requestId', 'session']).doUpdateSet({ waitsUntil }))
          .execute();
      }),

    async endWait(session: string, requestId: string): Promise<void> {
      await database.write((tx) =>
        tx.deleteFrom('waiting_calls').where('requestId', '=', requestId).where('session', '=', session).execute(),
      );
    },

    /** Saves that a session no longer waits for a decision, so that it receives the decision later. */
    async saveRequestToReportLater(session: string, requestId: string): Promise<void> {
      await database.write((tx) =>
        tx
          .insertInto('awaited_requests')
          .values({ session, requestId })
          .onConflict((conflict) => conflict.doNothing())
          .execute(),
      );
    },

    /**
     * Removes requests whose decisions the session receives now. Returns the removed ids, so that each decision is
     * reported only once.
     */
    async takeRequestsToReport(session: string, requestIds: readonly string[]): Promise<string[]> {
      if (requestIds.length === 0) return [];
      const rows = await database.write((tx) =>
        tx
          .deleteFrom('awaited_requests')
          .where('session', '=', session)
          .where('requestId', 'in', requestIds)
          .returning('requestId')
          .execute(),
      );
      return rows.map(({ requestId }) => requestId);
    },
  };
}

/** The session of a run ends with that run, although its client reports no end. */
function selectSessions(db: Kysely<Tables>) {
  const endOfRun = sql`select ended_at from runs where runs.id = ${RUN_OF_SESSION}`;
  return db
    .selectFrom('agent_sessions')
    .select(['id', 'folder', 'startedAt', 'lastCallAt', 'allowed', 'denied', 'asked', 'approved'])
    .select(sql<string | null>`coalesce((${endOfRun}), agent_sessions.ended_at)`.as('endedAt'));
}

export function sqlCountCalls(database: Database, agent: string, { from, to }: Period): RawBuilder<SessionTotals> {
  const sums = ['allowed', 'asked', 'denied'].map(
    (name) => sql`cast(coalesce(sum(${sql.ref(name)}), 0) as bigint) as ${sql.ref(name)}`,
  );
  return sql`select count(*) as sessions, ${sql.join(sums)} from agent_sessions
    where ${sqlAgentOfSession(database)} = ${agent} and last_call_at >= ${from} and last_call_at < ${to}`;
}

async function recordCallOnce(database: Database, tx: Transaction<Tables>, recorded: RecordedCall): Promise<void> {
  const fact = toCallFact(recorded);
  const [, isKnown] = await Promise.all([database.lockLedger(tx), isRecorded(tx, fact.entryId)]);
  if (isKnown) return;
  await appendFacts(database, tx, [fact]);
  // The question was counted before its answer.
  if (recorded.hasRun === undefined) await countCall(tx, recorded);
}

export function toCallFact(recorded: RecordedCall): LedgerFact {
  const { sessionId, id, result, time, folder, call, rule, because, requestId: request, line, rulesVersion } = recorded;
  const run = codingAgentSessionLedgerRun(sessionId);
  const { lines, grounds, contextDigest, askedIn, hasRun } = recorded;
  const details = omitUndefined({ request, line, lines, rulesVersion, grounds, contextDigest, askedIn, hasRun });
  const body = { call, folder, rule, because, ...details };
  if (hasRun !== undefined)
    return { entryId: toAnswerId(`${run}/${id}`), run, agent: null, type: 'call.answered', time, body };
  return { entryId: `${run}/${id}`, run, agent: null, type: `call.${result}`, time, body };
}

/** Counts a call for its session. Call it after the append of its entry, which sets the order of locks. */
export function countCall(tx: Transaction<Tables>, { sessionId, result, time, folder }: RecordedCall): Promise<void> {
  const counts = { ...NONE, [result]: 1 };
  return addSessionCallCounts(tx, [
    { id: sessionId, folder, startedAt: time, lastCallAt: time, endedAt: null, ...counts },
  ]);
}

async function addSessionCallCounts(tx: Transaction<Tables>, rows: readonly Tables['agent_sessions'][]): Promise<void> {
  const sqlStoredPlusNewCount = (column: keyof typeof NONE): RawBuilder<number> =>
    sql`${sql.ref(`agent_sessions.${column}`)} + ${sql.ref(`excluded.${column}`)}`;
  const upsert = tx
    .insertInto('agent_sessions')
    .values(rows)
    .onConflict((conflict) =>
      conflict.column('id').doUpdateSet({
        allowed: sqlStoredPlusNewCount('allowed'),
        denied: sqlStoredPlusNewCount('denied'),
        asked: sqlStoredPlusNewCount('asked'),
        approved: sqlStoredPlusNewCount('approved'),
        // Counts are saved with a delay, so the row may already contain a later call.
        startedAt: sql`case when excluded.started_at < agent_sessions.started_at
          then excluded.started_at else agent_sessions.started_at end`,
        lastCallAt: sql`case when excluded.last_call_at > agent_sessions.last_call_at
          then excluded.last_call_at else agent_sessions.last_call_at end`,
        // A client can resume a session that has ended.
        endedAt: sql`case when excluded.last_call_at > agent_sessions.ended_at then null else agent_sessions.ended_at end`,
      }),
    );
  await send(tx, upsert);
  // In the order of time, so that two transactions cannot wait for each other.
  const sorted = rows.toSorted((one, other) => one.lastCallAt.localeCompare(other.lastCallAt));
  for (const { lastCallAt, allowed, asked, denied } of sorted)
    await addToTally(tx, lastCallAt, { allowed, asked, denied });
}

interface StatusRow {
  readonly kind: 'stop' | 'pause' | 'decided' | 'open';
  readonly id: string;
  readonly by: string | null;
  readonly reason: string | null;
}

export interface AgentTool {
  readonly agent: string;
  readonly tool: string;
}

/** Uses one statement, because every call of an agent waits for it. */
async function readSessionStatus(
  db: Kysely<Tables>,
  sessionId: string,
  call: AgentTool | undefined,
): Promise<SessionStatus> {
  const whole = call && ({ scope: 'agent', agent: call.agent } as const);
  const pauses =
    whole === undefined
      ? sql``
      : sql`union all select 'pause', what, "by", reason from pauses where what = ${pauseKey(whole)} or ${IS_TOOL_PAUSE}`;
  const client = sessionId.slice(0, sessionId.indexOf('/'));
  const { rows } = await sql<StatusRow>`
    select 'stop' as kind, ${EVERYTHING} as id, "by", reason from pauses where what = 'runs'
    union all select 'stop', agent, revoked_by, revoked_because from trust
      where agent in (${client}, ${sessionId}) and revoked_at is not null
    union all select case when decided_at is null then 'open' else 'decided' end, request_id, null, null
      from awaited_requests left join requests on requests.id = request_id where session = ${sessionId}
    ${pauses}`.execute(db);
  const stop = rows.find(({ kind }) => kind === 'stop');
  const keys = rows.flatMap(({ kind, id }) => (kind === 'pause' ? [id] : []));
  const targets = call && whole ? [whole, ...findToolPauses(keys, toToolSubject(call.tool), call.agent)] : [];
  const [pause] = targets.flatMap((target) =>
    rows
      .filter(({ kind, id }) => kind === 'pause' && id === pauseKey(target))
      .map(({ by, reason }) => ({ target, by, reason: reason ?? '' })),
  );
  return {
    ...(stop !== undefined && { stop: { what: stop.id, by: stop.by, reason: stop.reason ?? '' } }),
    ...(pause !== undefined && { pause }),
    decided: rows.flatMap(({ kind, id }) => (kind === 'decided' ? [id] : [])),
    isWaiting: rows.some(({ kind }) => kind === 'open'),
  };
}

function toCodingAgentSession({ id, endedAt, ...row }: Tables['agent_sessions']): AgentSession {
  return {
    ...row,
    ...omitUndefined({ endedAt: endedAt ?? undefined }),
    sessionId: id,
    client: id.slice(0, id.indexOf('/')),
  };
}
