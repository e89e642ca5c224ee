import { sql, type Kysely } from 'kysely';
import { REQUEST_CHANGES } from '../../contract/agent/rounds.ts';
import type { Json } from '../../contract/json.ts';
import type { RequestChanges, RequestState } from '../../policy/approval/request-state.ts';
import type { CallRequest } from '../../policy/call/call-request.ts';
import { getRunMs } from '../../policy/call/executed-arguments.ts';
import type { StoredRequest } from '../approval/requests.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { CallWatch, readControls, type WatchedAction } from './call-watch.ts';
import { HAS_STARTED, mentionsTool, selectIdsOfGists } from './gists.ts';
import { findSuccessorId, SuccessionRace } from './successors.ts';
import { HAS_NO_SUCCESSOR } from './unused-approvals.ts';

export interface StoredCall extends StoredRequest {
  readonly state: CallRequest;
  /** The changes of a new action that is not saved yet, because its claim will save it. */
  readonly unsaved?: RequestChanges;
}

/** The `execution` of a call without a workflow. */
export const NO_WORKFLOW = '';

// A literal condition, because databases do not use a partial index for parameters.
const OPEN = sql<boolean>`tool_calls.ended = 0`;

const MAX_RUNS = 100;

export interface LatestQuery {
  /** Leaves out most calls of other tools. */
  readonly tool?: string;
  readonly fromMs?: number;
  readonly beforeMs?: number;
  readonly isRejected?: boolean;
  readonly limit: number;
}

type Row = Omit<StoredCall, 'state'> & { readonly state: string };

/** The requests of tool calls. They are written like all requests. */
export function createToolCalls(database: Database) {
  const list = async (read: (db: Kysely<Tables>) => Promise<readonly Row[]>): Promise<StoredCall[]> =>
    (await database.read(read)).map((row) => ({ ...row, state: JSON.parse(row.state) as CallRequest }));
  const watch = new CallWatch(database);

  async function get(id: string): Promise<StoredCall | undefined> {
    const [call] = await list((db) => selectCalls(db).where('tool_calls.id', '=', id).execute());
    return call;
  }

  /** Returns the action that continues a call by now. A poller can replace an action without telling the agent. */
  async function findCurrent(action: StoredCall): Promise<StoredCall> {
    if (action.state.draft.call.isWithdrawn !== true) return action;
    const id = await database.read((db) => findSuccessorId(db, database.kind, action.state));
    const successor = id === undefined ? undefined : await get(id);
    return successor === undefined ? action : findCurrent(successor);
  }

  return {
    get,
    findCurrent,

    /** Returns the action that continues an interrupted one by now, if there is one. */
    async findContinuation({ requestId, draft }: RequestState): Promise<CallRequest | undefined> {
      const action = draft?.call?.isInterrupted ? await get(requestId) : undefined;
      const current = action && (await findCurrent(action));
      return current === action ? undefined : current?.state;
    },

    /** The check for the transaction that withdraws an action that has ended. */
    async requireNoSuccessor(tx: Kysely<Tables>, action: CallRequest): Promise<void> {
      if ((await findSuccessorId(tx, database.kind, action)) !== undefined) throw new SuccessionRace();
    },

    /**
     * Returns the actions that a session may wait for: those of its run in the ledger, and those that sessions of its
     * agent share. They are open, or interrupted with an approval that may still be used.
     */
    listOpenOfSession: (agent: string, run: string): Promise<StoredCall[]> =>
      list((db) => {
        // As a plain condition, it would make SQLite read all requests of the agent through their index.
        const ofAgent = selectCalls(db).where(sql<boolean>`agent || '' = ${agent}`);
        const own = ofAgent.where('run', '=', run).where('requests.ended', '=', 0);
        const shared = ofAgent.where(sql<boolean>`is_shared = 1`).where(OPEN);
        const kept = ofAgent
          .where('keptUntil', '>', new Date().toISOString())
          .where((eb) => eb.or([eb('run', '=', run), eb('isShared', '=', 1)]))
          .where(HAS_NO_SUCCESSOR);
        return own.unionAll(shared).unionAll(kept).execute();
      }),

    /**
     * Returns those actions of an identity that are open, the latest, of this call id or `joinedId`, oldest first. Adds
     * the actions of other identities that have executed these arguments, and those of `run` that may be sent back.
     */
    listDuplicates: (identity: string, callId: string, joinedId = '', run = ''): Promise<StoredCall[]> =>
      list(async (db) => {
        // Most identities have one action, so the index of call ids has only the further ones. With `> 0`, SQLite
        // would read all of those through the index of identities.
        const ofCall = sql`identity = ${identity} and call_id = ${callId} and call_id <> ''`;
        // One statement, because each call waits for it. A tool that is repeated often has many ended actions.
        const { rows } = await sql<Row>`
          select version, execution, given, last_call, state from requests join (
            select id, repetition from tool_calls where identity = ${identity} and ended = 0
            union select id, repetition from tool_calls where ${ofCall} and repetition = 0
            union select id, repetition from tool_calls where ${ofCall} and repetition <> 0
            union select id, repetition from tool_calls where id = ${joinedId}
            union select id, repetition from tool_calls where edited_identity = ${identity}
            union select id, repetition from tool_calls where sole_identity = ${identity}
            union select id, repetition from tool_calls where identity = ${identity}
              and repetition = (select max(repetition) from tool_calls where identity = ${identity})
            union select tool_calls.id, repetition from requests join tool_calls on tool_calls.id = requests.id
              where run = ${run} and requests.ended = 1 and status = 'rejected'
                and lower(state) like ${`%${REQUEST_CHANGES.toLowerCase()}%`}
          ) equal on equal.id = requests.id order by repetition`.execute(db);
        return rows;
      }),

    /** Returns the latest actions that have started with these requested or edited arguments, in the order of that. */
    async listRuns(identity: string): Promise<StoredCall[]> {
      const runs = await list(async (db) => {
        const { rows } = await sql<Row>`
          select version, execution, given, last_call, state from requests join (
            select id from tool_calls where identity = ${identity}
            union select id from tool_calls where edited_identity = ${identity}
          ) equal on equal.id = requests.id where ${HAS_STARTED} order by created_at desc limit ${MAX_RUNS}`.execute(
          db,
        );
        return rows;
      });
      return runs.sort((a, b) => getRunMs(a.state) - getRunMs(b.state));
    },

    /** Returns some actions of a run in the ledger that have started since a time, and may belong to these tools. */
    async listStartedSince(run: string, tools: readonly string[], fromMs: number): Promise<CallRequest[]> {
      const calls = await list((db) =>
        selectCalls(db)
          .innerJoin('effect_claims', 'effect_claims.draftId', 'requests.id')
          .where('effect_claims.run', '=', run)
          .where('effect_claims.claimedAt', '>=', new Date(fromMs).toISOString())
          .where(HAS_STARTED)
          .where((eb) => eb.or(tools.map(mentionsTool)))
          .limit(MAX_RUNS)
          .execute(),
      );
      return calls.map(({ state }) => state);
    },

    /** Returns the actions whose requested or edited arguments have one of these gists. */
    listOfGists: (gists: readonly string[]): Promise<StoredCall[]> =>
      list(async (db) => {
        if (gists.length === 0) return [];
        const { rows } = await sql<Row>`
          select version, execution, given, last_call, state from requests
          join (${selectIdsOfGists(gists)}) alike on alike.id = requests.id`.execute(db);
        return rows;
      }),

    /** Returns the actions of a run in the ledger by when they were created, newest first. */
    async listLatest(
      run: string,
      { tool, fromMs = 0, beforeMs, isRejected, limit }: LatestQuery,
    ): Promise<CallRequest[]> {
      const calls = await list((db) => {
        let query = selectCalls(db).where('run', '=', run).where('createdAt', '>=', new Date(fromMs).toISOString());
        if (beforeMs !== undefined) query = query.where('createdAt', '<', new Date(beforeMs).toISOString());
        if (tool !== undefined) query = query.where(mentionsTool(tool));
        if (isRejected === true) query = query.where('status', '=', 'rejected');
        return query.orderBy('createdAt', 'desc').limit(limit).execute();
      });
      return calls.map(({ state }) => state);
    },

    /** Returns the actions of an identity about which people have decided, newest first. */
    listAsked: (identity: string, limit: number): Promise<StoredCall[]> =>
      list((db) =>
        selectCalls(db)
          .where('identity', '=', identity)
          .where('decidedAt', 'is not', null)
          .orderBy('repetition', 'desc')
          .limit(limit)
          .execute(),
      ),

    /** Returns the actions whose approval was given for a tool in a whole session. */
    listToolApprovals: (grantKey: string): Promise<StoredCall[]> =>
      list((db) => selectCalls(db).where('grantKey', '=', grantKey).execute()),

    /** Returns claimed calls whose report is overdue, and other open calls from before `before` without a workflow. */
    listUnattended: (now: string, before: string, limit: number): Promise<StoredCall[]> =>
      list((db) =>
        selectCalls(db)
          .where(OPEN)
          .where((eb) =>
            eb.or([
              eb('dueAt', '<', now),
              eb.and([eb('dueAt', 'is', null), eb('execution', '=', NO_WORKFLOW), eb('createdAt', '<', before)]),
            ]),
          )
          .limit(limit)
          .execute(),
      ),

    /** Returns the open calls about which people were asked, and that no caller has claimed. */
    listUnclaimed: (): Promise<StoredCall[]> =>
      list((db) =>
        selectCalls(db)
          .where(OPEN)
          .where('status', 'in', ['pending', 'suspended', 'approved'])
          .where('summary', 'is not', null)
          .execute(),
      ),

    readControls: (): Promise<string> => database.read(readControls),

    /** Returns those of the ids that have no claim. */
    async findUnclaimed(ids: readonly string[]): Promise<string[]> {
      if (ids.length === 0) return [];
      const rows = await database.read((db) =>
        db.selectFrom('effect_claims').select('draftId').where('draftId', 'in', ids).execute(),
      );
      const claimed = new Set(rows.map(({ draftId }) => draftId));
      return ids.filter((id) => !claimed.has(id));
    },

    /** Stores a result that is too large for a receipt, as JSON. The first one stays. */
    async saveResult(id: string, result: string): Promise<void> {
      await database.write((tx) =>
        tx
          .insertInto('call_results')
          .values({ id, result })
          .onConflict((conflict) => conflict.doNothing())
          .execute(),
      );
    },

    async getResult(id: string): Promise<Json | undefined> {
      const row = await database.read((db) =>
        db.selectFrom('call_results').select('result').where('id', '=', id).executeTakeFirst(),
      );
      return row && (JSON.parse(row.result) as Json);
    },

    waitForChange: (call: WatchedAction, ms: number, signal?: AbortSignal): Promise<void> =>
      watch.wait(call, ms, signal),
  };
}

function selectCalls(db: Kysely<Tables>) {
  return db
    .selectFrom('tool_calls')
    .innerJoin('requests', 'requests.id', 'tool_calls.id')
    .select(['version', 'execution', 'given', 'lastCall', 'state']);
}
