import { sql, type Kysely, type Transaction } from 'kysely';
import type { FactChange, SeenFacts } from '../../contract/approval/request.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { JsonObject } from '../../contract/json.ts';
import type { StoredFacts } from '../../policy/audit/compare-facts.ts';
import { digestFacts, type ActionFacts, type CallRecord, type LoggedCall } from '../../policy/call/logged-call.ts';
import type { Database } from '../database/database.ts';
import { send } from '../database/pipeline.ts';
import type { Tables } from '../database/tables.ts';
import { toLoggedCallText } from '../search/entry-text.ts';

export interface CallLogQuery {
  readonly from: string;
  readonly agent?: string | undefined;
  /** The last row of the previous page. */
  readonly after?: Pick<LoggedCall, 'time' | 'id'> | undefined;
  readonly newestFirst?: boolean | undefined;
  readonly limit: number;
}

// The `seenBy` of the row that lists changes. Later facts replace the other rows of an action, but not this one.
const CHANGES = '';

/** The time of facts that an executor has looked up, until a worker saves them with their action. */
export const OFFERED_AT = '1970-01-01T00:00:00.000Z';

/** The calls that rules have judged, with their arguments and facts. Retention empties the rows. */
export function createCallLog(database: Database) {
  return {
    add: (record: CallRecord): Promise<void> => database.write((tx) => saveCallRecord(tx, record)),

    async list({ from, agent, after, newestFirst = false, limit }: CallLogQuery): Promise<LoggedCall[]> {
      const order = newestFirst ? 'desc' : 'asc';
      const rows = await database.read((db) => {
        let query = selectKeptCalls(db).where('time', '>=', from);
        if (agent !== undefined) query = query.where('agent', '=', agent);
        if (after !== undefined)
          query = query.where((eb) =>
            eb(eb.refTuple('time', 'id'), newestFirst ? '<' : '>', eb.tuple(after.time, after.id)),
          );
        return query.orderBy('time', order).orderBy('id', order).limit(limit).execute();
      });
      return rows.map(parseRow);
    },

    /** Leaves out calls whose content was erased. */
    async listByIds(ids: readonly string[]): Promise<LoggedCall[]> {
      if (ids.length === 0) return [];
      const rows = await database.read((db) => selectKeptCalls(db).where('id', 'in', ids).execute());
      return rows.map(parseRow);
    },

    /** Returns the series of a call with its other calls, newest first. Calls from before version 0.3.0 have none. */
    listSeries: (id: string, limit: number): Promise<{ series: string; others: LoggedCall[] } | undefined> =>
      database.read(async (db) => {
        const own = await db.selectFrom('call_log').select('series').where('id', '=', id).executeTakeFirst();
        if (!own?.series) return undefined;
        const rows = await selectKeptCalls(db)
          .where('series', '=', own.series)
          .where('id', '!=', id)
          .orderBy('time', 'desc')
          .limit(limit)
          .execute();
        return { series: own.series, others: rows.map(parseRow) };
      }),

    /** Counts the calls that `list` no longer returns. */
    async countPruned({ from, agent }: Pick<CallLogQuery, 'from' | 'agent'>): Promise<number> {
      const { count } = await database.read((db) =>
        db
          .selectFrom('call_log')
          .select((eb) => eb.fn.countAll().as('count'))
          .where('time', '>=', from)
          .where('content', '=', '')
          .$if(agent !== undefined, (query) => query.where('agent', '=', agent ?? ''))
          .executeTakeFirstOrThrow(),
      );
      return Number(count);
    },

    /** Returns those of the watched calls that the gate would have answered with the result of a duplicate call. */
    async selectRepeats(ids: readonly string[]): Promise<string[]> {
      if (ids.length === 0) return [];
      const rows = await database.read((db) =>
        db.selectFrom('watched_calls').select('id').where('id', 'in', ids).where('would', '=', 'repeat').execute(),
      );
      return rows.map(({ id }) => id);
    },

    /** Counts the watched calls that `list` lacks because the look-up of their facts has failed. */
    async countFailedLookUps({ from, agent }: Pick<CallLogQuery, 'from' | 'agent'>): Promise<number> {
      const { count } = await database.read((db) =>
        db
          .selectFrom('watched_calls')
          .leftJoin('call_log', 'call_log.id', 'watched_calls.id')
          .select((eb) => eb.fn.countAll().as('count'))
          .where('watched_calls.time', '>=', from)
          .where('call_log.id', 'is', null)
          .$if(agent !== undefined, (query) => query.where('watched_calls.agent', '=', agent ?? ''))
          .executeTakeFirstOrThrow(),
      );
      return Number(count);
    },

    /** Returns the latest facts of an action. After its claim, they are those on which the claim rests. */
    async getFacts(requestId: string): Promise<Pick<ActionFacts, 'context' | 'read' | 'time'> | undefined> {
      const row = await database.read((db) =>
        selectFactsOf(db, requestId)
          .select(['time', 'content'])
          .where('seenBy', 'is', null)
          .orderBy('time', 'desc')
          .limit(1)
          .executeTakeFirst(),
      );
      return row && { ...(JSON.parse(row.content) as Pick<ActionFacts, 'context' | 'read'>), time: row.time };
    },

    async findFacts(requestId: string, digest: string): Promise<JsonObject | undefined> {
      const row = await database.read((db) =>
        selectFactsOf(db, requestId).select('content').where('digest', '=', digest).executeTakeFirst(),
      );
      return row && (JSON.parse(row.content) as Pick<ActionFacts, 'context'>).context;
    },

    /** Returns all facts that were looked up for a request, by their digest. A plan has some for each step. */
    async mapFacts(requestId: string): Promise<ReadonlyMap<string, JsonObject>> {
      const rows = await database.read((db) =>
        selectFactsOf(db, requestId).select(['digest', 'content']).where('seenBy', 'is', null).execute(),
      );
      return new Map(rows.map(({ digest, content }) => [digest, (JSON.parse(content) as ActionFacts).context]));
    },

    /** Gives a plan's facts to another plan with the same steps. */
    async copyFacts(fromId: string, toId: string): Promise<void> {
      await database.write((tx) =>
        sql`insert into call_facts (request_id, digest, time, content)
          select ${toId}, digest, time, content from call_facts where request_id = ${fromId} and seen_by is null
          on conflict do nothing`.execute(tx),
      );
    },

    /** For a request that will never be opened, whose facts retention wouldn't find. */
    async deleteFacts(requestId: string): Promise<void> {
      await database.write((tx) => tx.deleteFrom('call_facts').where('requestId', '=', requestId).execute());
    },

    /** Stores facts for `findFacts`. They get the oldest time, so that a late lookup can't replace what approvers see. */
    async offerFacts(requestId: string, context: JsonObject): Promise<void> {
      const content = JSON.stringify({ context, read: [] });
      const row = { requestId, digest: digestOf(context), seenBy: null, time: OFFERED_AT, content };
      await database.write((tx) =>
        tx
          .insertInto('call_facts')
          .values(row)
          .onConflict((conflict) => conflict.doNothing())
          .execute(),
      );
    },

    /** Returns the facts on which each person has last decided about a request. */
    async listSeenFacts(requestId: string): Promise<SeenFacts[]> {
      const rows = await database.read((db) =>
        selectFactsOf(db, requestId)
          .select(['seenBy', 'time', 'content'])
          .where('seenBy', '!=', CHANGES)
          .orderBy('seenBy')
          .execute(),
      );
      return rows.map(({ seenBy, time, content }) => ({
        by: seenBy ?? '',
        ...(JSON.parse(content) as Pick<ActionFacts, 'context' | 'read'>),
        time,
      }));
    },

    /** Returns the changes of facts that have made an action ask. */
    async listFactChanges(requestId: string): Promise<FactChange[]> {
      const row = await database.read((db) =>
        selectFactsOf(db, requestId).select('content').where('seenBy', '=', CHANGES).executeTakeFirst(),
      );
      return row === undefined ? [] : (JSON.parse(row.content) as { changes: FactChange[] }).changes;
    },
  };
}

/** Reads the facts of some actions for verification, and returns a function that selects those of one. */
export async function readStoredFacts(
  db: Kysely<Tables>,
  ids: readonly string[],
): Promise<(id: string) => StoredFacts> {
  const rows = await db
    .selectFrom('call_facts')
    .select(['requestId', 'digest', 'seenBy', 'content'])
    .where('requestId', 'in', ids)
    .orderBy('time', 'desc')
    .execute();
  return (id) => {
    const own = rows.filter(({ requestId }) => requestId === id);
    return {
      versions: own.filter(({ seenBy }) => seenBy === null).map(({ content }) => content),
      byDigest: new Map(own.map(({ digest, content }) => [digest, content])),
      seen: own.filter(({ seenBy }) => seenBy !== null && seenBy !== CHANGES).map(({ content }) => content),
      hasChanges: own.some(({ seenBy }) => seenBy === CHANGES),
    };
  };
}

/** Selects the calls whose content retention hasn't erased. */
function selectKeptCalls(db: Kysely<Tables>) {
  return db.selectFrom('call_log').select(['id', 'time', 'agent', 'content']).where('content', '!=', '');
}

function selectFactsOf(db: Kysely<Tables>, requestId: string) {
  return db.selectFrom('call_facts').where('requestId', '=', requestId);
}

function parseRow({ content, ...row }: Record<'id' | 'time' | 'agent' | 'content', string>): LoggedCall {
  return { ...(JSON.parse(content) as LoggedCall), ...row };
}

export async function saveCallRecord(tx: Transaction<Tables>, record: CallRecord): Promise<void> {
  if ('facts' in record) return saveFacts(tx, record.facts);
  const { id, time, agent, series = null, ...content } = record.call;
  const row = { id, time, agent, series, requestId: content.requestId ?? null, content: JSON.stringify(content) };
  await send(
    tx,
    tx
      .insertInto('call_log')
      .values({ ...row, searchText: toLoggedCallText(content) })
      .onConflict((conflict) => conflict.doNothing()),
  );
}

async function saveFacts(tx: Transaction<Tables>, { changes, ...facts }: ActionFacts): Promise<void> {
  const { context, read, salt } = facts;
  await saveFactsRow(tx, facts, { context, read, salt });
  if (changes !== undefined) await saveFactsRow(tx, { ...facts, seenBy: CHANGES }, { changes });
}

async function saveFactsRow(
  tx: Transaction<Tables>,
  { requestId, time, context, salt, seenBy }: ActionFacts,
  content: object,
): Promise<void> {
  const digest = seenBy === undefined ? digestFacts({ context, salt }) : digestOf(seenBy);
  const latest = { time, content: JSON.stringify(content) };
  await send(
    tx,
    tx
      .insertInto('call_facts')
      .values({ requestId, digest, seenBy: seenBy ?? null, ...latest })
      .onConflict((conflict) => conflict.columns(['requestId', 'digest']).doUpdateSet(latest)),
  );
}
