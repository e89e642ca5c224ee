import { sql, type Kysely, type Selectable } from 'kysely';
import type { Warning } from '../../contract/warning.ts';
import type { CallRequest } from '../../policy/call/call-request.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';

/**
 * What ties the messages of an MCP client to an action. Arguments, approval and outcome are those of the action, so
 * settling, expiry and retention need not know this row.
 */
export interface McpCallRow {
  /** The key of its actions. */
  readonly key: string;
  /** Calls of the same agent, project and server can continue each other. */
  readonly scope: string;
  /** Duplicate calls share it. */
  readonly digest: string;
  /** Calls that differ only in remarks share it. Missing in calls of 0.5.0 and earlier. */
  readonly gist?: string | undefined;
  /** The key of the first call that this one may be a retry of, reworded or not. */
  readonly retryGroup?: string | undefined;
  /** Its actions share it. */
  readonly identity: string;
  /** The digest of the attempt that asked for it last. */
  readonly message: string;
  /** Set once a client has received the final answer. */
  readonly isAnswered: boolean;
  /**
   * The session that has received a rejection. Its duplicate calls receive it too, so that people are not asked again.
   */
  readonly rejectedIn?: string | undefined;
  readonly changedMs: number;
  readonly session: string;
  /** The session that asked for it last. */
  readonly lastSession: string;
  /** The digest of the tool's definition when the call was first made. */
  readonly definition: string;
  /** The arguments as JSON, if they may have large integers. */
  readonly exactInput?: string | undefined;
  /** Why the call may be a retry, about which people then decide. */
  readonly concern?: Warning | undefined;
  /** The key of the duplicate call whose result no client has received. */
  readonly follows?: string | undefined;
}

export interface StoredMcpCall extends McpCallRow {
  /** The latest action. A denied call has none. */
  readonly action?: CallRequest | undefined;
  /** When the outcome of that action became known. */
  readonly settledMs?: number | undefined;
}

export function createMcpCalls(database: Database) {
  const list = async (narrow: (query: Query) => Query): Promise<StoredMcpCall[]> =>
    (await database.read((db) => narrow(selectCalls(db)).orderBy('changedAt').execute())).map(toStored);
  const write = async (call: McpCallRow, replaces: boolean): Promise<void> => {
    const row = toRow(call);
    await database.write((tx) =>
      tx
        .insertInto('mcp_calls')
        .values(row)
        .onConflict((conflict) => (replaces ? conflict.column('id').doUpdateSet(row) : conflict.doNothing()))
        .execute(),
    );
  };

  return {
    get: async (key: string): Promise<StoredMcpCall | undefined> =>
      (await list((query) => query.where('mcp_calls.id', '=', key)))[0],

    /** Returns the duplicate calls that a message could continue, oldest first. */
    listDuplicates: ({ digest, message, session }: Pick<McpCallRow, 'digest' | 'message' | 'session'>) =>
      list((query) =>
        query
          .where('mcp_calls.digest', '=', digest)
          .where((eb) => eb.or([eb('answered', '=', 0), eb('message', '=', message), eb('rejectedIn', '=', session)])),
      ),

    /** Returns the calls that a message may be a reworded retry of, oldest first. An edited one can have any gist. */
    listUnfinished: ({ scope, gist = '', session }: Pick<McpCallRow, 'scope' | 'gist' | 'session'>) =>
      list((query) =>
        query
          .where('scope', '=', scope)
          // A literal condition, because databases don't use a partial index for parameters.
          .where(sql<boolean>`(answered = 0 or rejected_in is not null)`)
          .where((eb) => eb.or([eb('answered', '=', 0), eb('rejectedIn', '=', session)]))
          .where((eb) => eb.or([eb('mcp_calls.gist', '=', gist), eb('editedGist', 'is not', null)])),
      ),

    /** Returns the calls answered since a time that have this gist or were edited, oldest first. */
    listAnsweredSince: ({ scope, gist = '' }: Pick<McpCallRow, 'scope' | 'gist'>, sinceMs: number) =>
      list((query) =>
        query
          .where('scope', '=', scope)
          .where('answered', '=', 1)
          .where('changedAt', '>=', new Date(sinceMs).toISOString())
          .where((eb) => eb.or([eb('mcp_calls.gist', '=', gist), eb('editedGist', 'is not', null)])),
      ),

    listUnanswered: (scope: string) => list((query) => query.where('scope', '=', scope).where('answered', '=', 0)),

    /** Returns the call to which an action belongs, also if that is not its latest one. */
    findByAction: async (scope: string, requestId: string): Promise<StoredMcpCall | undefined> =>
      (
        await list((query) =>
          query
            .where('scope', '=', scope)
            .where('mcp_calls.identity', '=', sql<string>`(select identity from tool_calls where id = ${requestId})`),
        )
      )[0],

    /** Returns the latest action of a call whose row a restored database lacks. */
    async getAction(identity: string): Promise<Pick<StoredMcpCall, 'action' | 'settledMs'>> {
      const row = await database.read((db) =>
        db
          .selectFrom('tool_calls')
          .innerJoin('requests', 'requests.id', 'tool_calls.id')
          .leftJoin('effect_claims', 'effect_claims.draftId', 'tool_calls.id')
          .select(['requests.state', 'settledAt'])
          .where('identity', '=', identity)
          .orderBy('repetition', 'desc')
          .limit(1)
          .executeTakeFirst(),
      );
      return row === undefined ? {} : toAction(row);
    },

    save: (call: McpCallRow): Promise<void> => write(call, true),

    /** Leaves a call alone that already has a row. */
    add: (call: McpCallRow): Promise<void> => write(call, false),

    async markAnswered(key: string, rejectedIn: string | undefined): Promise<void> {
      const columns = { answered: 1, rejectedIn: rejectedIn ?? null, changedAt: new Date().toISOString() };
      await database.write((tx) => tx.updateTable('mcp_calls').set(columns).where('id', '=', key).execute());
    },

    /**
     * Removes the calls that were answered before one time, and all others that were over before the other. An answered
     * call stays while a request from before its answer waits, because an edit can still make the two alike.
     */
    async removeOver(answeredBefore: string, before: string): Promise<void> {
      await database.write((tx) =>
        sql`delete from mcp_calls
          where (answered = 1 and rejected_in is null and changed_at < ${answeredBefore} and not exists (
              select 1 from mcp_calls waiting
              join tool_calls on tool_calls.identity = waiting.identity
              join requests on requests.id = tool_calls.id
              where waiting.scope = mcp_calls.scope and (waiting.answered = 0 or waiting.rejected_in is not null)
                and requests.status in ('pending', 'approved') and requests.created_at <= mcp_calls.changed_at))
            or (changed_at < ${before} and not exists (
              select 1 from tool_calls left join effect_claims on draft_id = tool_calls.id
              where tool_calls.identity = mcp_calls.identity and (ended = 0 or settled_at >= ${before})))`.execute(tx),
      );
    },
  };
}

type Query = ReturnType<typeof selectCalls>;

type Details = Pick<
  McpCallRow,
  'session' | 'lastSession' | 'definition' | 'exactInput' | 'concern' | 'follows' | 'retryGroup'
>;

interface ActionColumns {
  readonly state: string | null;
  readonly settledAt: string | null;
}

function selectCalls(db: Kysely<Tables>) {
  const latest = sql`(select max(repetition) from tool_calls where identity = mcp_calls.identity)`;
  return db
    .selectFrom('mcp_calls')
    .leftJoin('tool_calls', (join) =>
      join.onRef('tool_calls.identity', '=', 'mcp_calls.identity').on(sql<boolean>`repetition = ${latest}`),
    )
    .leftJoin('requests', 'requests.id', 'tool_calls.id')
    .leftJoin('effect_claims', 'effect_claims.draftId', 'tool_calls.id')
    .selectAll('mcp_calls')
    .select(['requests.state', 'settledAt']);
}

function toRow(call: McpCallRow): Tables['mcp_calls'] {
  const { key: id, scope, digest, identity, message, session, lastSession, definition, exactInput } = call;
  const { concern, follows, retryGroup } = call;
  const details: Details = { session, lastSession, definition, exactInput, concern, follows, retryGroup };
  return {
    id,
    scope,
    digest,
    identity,
    message,
    gist: call.gist ?? null,
    answered: call.isAnswered ? 1 : 0,
    rejectedIn: call.rejectedIn ?? null,
    changedAt: new Date(call.changedMs).toISOString(),
    details: JSON.stringify(details),
  };
}

function toStored(row: Selectable<Tables['mcp_calls']> & ActionColumns): StoredMcpCall {
  const { id: key, scope, digest, identity, message } = row;
  return {
    ...(JSON.parse(row.details) as Details),
    gist: row.gist ?? undefined,
    key,
    scope,
    digest,
    identity,
    message,
    isAnswered: row.answered === 1,
    rejectedIn: row.rejectedIn ?? undefined,
    changedMs: Date.parse(row.changedAt),
    ...toAction(row),
  };
}

function toAction({ state, settledAt }: ActionColumns): Pick<StoredMcpCall, 'action' | 'settledMs'> {
  return {
    action: state === null ? undefined : (JSON.parse(state) as CallRequest),
    settledMs: settledAt === null ? undefined : Date.parse(settledAt),
  };
}
