import { sql, type Kysely, type Selectable, type Transaction } from 'kysely';
import type { CallRequest } from '../../policy/call/call-request.ts';
import {
  findDueWork,
  holdsUp,
  planTurnEndMs,
  type Ending,
  type LaterCall,
  type LaterCallWithAction,
  type LaterContent,
} from '../../policy/call/later-call.ts';
import type { Database } from '../database/database.ts';
import { send, sendAndWait } from '../database/pipeline.ts';
import { replaceNullCharacters } from '../database/rows.ts';
import type { Tables } from '../database/tables.ts';

export type NewLaterCall = Pick<LaterCall, 'id' | 'agent' | 'session' | 'tool' | 'actionId'> & {
  readonly content: LaterContent;
};

export interface LeasedCall extends LaterCallWithAction {
  readonly work: 'approved' | Ending;
}

const NO_ERROR = { error: null, keepsTurnUntil: null };

/** The calls with `later` that had to wait. A delivered call is deleted, so finished calls do not slow a poller. */
export function createLaterCalls(database: Database) {
  const update = async (id: string, columns: Partial<Selectable<Tables['later_calls']>>): Promise<void> => {
    await database.write((tx) => tx.updateTable('later_calls').set(columns).where('id', '=', id).execute());
  };
  const remove = async (id: string): Promise<void> => {
    await database.write((tx) => tx.deleteFrom('later_calls').where('id', '=', id).execute());
  };
  const findOfSession = (actionId: string, session: string): Promise<LaterCall | undefined> =>
    database.read((db) => selectOfSession(db, actionId, session));

  /** Records that the application knows an outcome. After an unknown one, its settlement is still due. */
  const markDelivered = (id: string, isUnknown: boolean): Promise<void> =>
    isUnknown ? update(id, { knowsUnknown: 1 }) : remove(id);

  return {
    markDelivered,

    add: (call: NewLaterCall): Promise<void> => database.write((tx) => replaceLaterCall(tx, call)),

    /** Removes a call that didn't have to wait after all, unless a repeat was told to wait, or a poller has ended it. */
    removeUnlessJoined: (id: string): Promise<void> =>
      database.write(async (tx) => {
        const row = await tx.selectFrom('later_calls').selectAll().where('id', '=', id).executeTakeFirst();
        if (row === undefined || row.endedAs !== null || toLaterCall(row).content?.isJoined === true) return;
        // On PostgreSQL, a repeat may have joined since the row was read.
        await send(tx, tx.deleteFrom('later_calls').where('id', '=', id).where('content', '=', row.content));
      }),

    async get(agent: string, id: string): Promise<LaterCallWithAction | undefined> {
      const row = await database.read((db) =>
        selectOfAgent(db, agent).where('later_calls.id', '=', id).executeTakeFirst(),
      );
      return row && toCallWithAction(row);
    },

    /** Lists the calls without a lease, the oldest first. Omits those that wait for a person or are running. */
    async listUnleased(agent: string, after: string, limit: number): Promise<LaterCallWithAction[]> {
      const rows = await database.read((db) =>
        selectOfAgent(db, agent)
          .where('later_calls.id', '>', after)
          .where('leasedUntil', '<=', new Date().toISOString())
          .where((eb) =>
            eb.or([eb('endedAs', 'is not', null), eb('status', 'not in', ['pending', 'suspended', 'executing'])]),
          )
          .where((eb) => eb.or([eb('knowsUnknown', '=', 0), eb('status', '!=', 'needs_reconciliation')]))
          .orderBy('later_calls.id')
          .limit(limit)
          .execute(),
      );
      return rows.map(toCallWithAction);
    },

    /** Returns the calls of these actions. `error` says why a poller could not finish one. */
    async listOfActions(ids: readonly string[]): Promise<{ actionId: string; error: string | undefined }[]> {
      if (ids.length === 0) return [];
      const rows = await database.read((db) =>
        db.selectFrom('later_calls').select(['actionId', 'error']).where('actionId', 'in', ids).execute(),
      );
      return rows.map(({ actionId, error }) => ({ actionId, error: error ?? undefined }));
    },

    async listOfAction(actionId: string): Promise<LaterCall[]> {
      const rows = await database.read((db) =>
        db.selectFrom('later_calls').selectAll().where('actionId', '=', actionId).execute(),
      );
      return rows.map(toLaterCall);
    },

    async listOfSession(agent: string, session: string): Promise<LaterCall[]> {
      const rows = await database.read((db) =>
        db
          .selectFrom('later_calls')
          .selectAll()
          .where('agent', '=', agent)
          .where('session', '=', session)
          .orderBy('id')
          .execute(),
      );
      return rows.map(toLaterCall);
    },

    /** Takes or renews a lease. Returns undefined if the call isn't due, has another poller, or must await its turn. */
    lease: (agent: string, id: string, poller: string, seconds: number): Promise<LeasedCall | undefined> =>
      database.write(async (tx) => {
        if (database.kind === 'postgresql') await sendAndWait(tx, lockSessionOf(id));
        const row = await selectOfAgent(tx, agent).where('later_calls.id', '=', id).executeTakeFirst();
        const nowMs = Date.now();
        if (row === undefined || isLeasedByOther(row, poller, nowMs)) return undefined;

        const call = toCallWithAction(row);
        const work = findDueWork(call.later, call.action, nowMs);
        const isRenewal = row.poller === poller;
        const mustWait = work === 'approved' && !isRenewal && (await isHeldUp(tx, call.later, poller, nowMs));
        const leased = tx.updateTable('later_calls').where('id', '=', id);
        if (work === undefined || mustWait) {
          if (isRenewal) await send(tx, leased.set({ poller: null, leasedUntil: '', ...NO_ERROR }));
          return undefined;
        }
        await send(tx, leased.set({ poller, leasedUntil: new Date(nowMs + seconds * 1_000).toISOString() }));
        return { ...call, work };
      }),

    /** Returns whether a session's call for an action has to wait for its turn. `newId` is the call that is being made. */
    async awaitsTurn(actionId: string, session: string, newId: string | undefined): Promise<boolean> {
      const later = await findOfSession(actionId, session);
      if (later === undefined || later.id === newId) return false;
      return database.read((db) => isHeldUp(db, later, '', Date.now()));
    },

    /** Ends the lease of a poller, unless another one has taken the call since. */
    async release(id: string, poller: string, error: string | undefined, isToolMissing = false): Promise<void> {
      const turnEnd =
        error === undefined ? undefined : new Date(planTurnEndMs(isToolMissing, Date.now())).toISOString();
      const keepsTurnUntil = turnEnd === undefined ? null : sql<string>`coalesce(keeps_turn_until, ${turnEnd})`;
      await database.write((tx) =>
        tx
          .updateTable('later_calls')
          .set({ poller: null, leasedUntil: '', error: replaceNullCharacters(error), keepsTurnUntil })
          .where('id', '=', id)
          .where('poller', '=', poller)
          .execute(),
      );
    },

    /** Records that a session has read an outcome through its own repeat of the call, so that no poller delivers it. */
    async markRead(actionId: string, session: string, isUnknown: boolean): Promise<void> {
      const later = await findOfSession(actionId, session);
      if (later !== undefined) await markDelivered(later.id, isUnknown);
    },

    /** Ends a call apart from its action. */
    end({ id, content }: LaterCall, endedAs: NonNullable<LaterCall['endedAs']>, reason: string): Promise<void> {
      return update(id, { endedAs, ...(content && { content: JSON.stringify({ ...content, reason }) }) });
    },

    /** Makes a call wait for another action. If its session already does, the two calls become one. */
    async follow({ id, session }: LaterCall, actionId: string): Promise<void> {
      const other = await findOfSession(actionId, session);
      if (other === undefined) await update(id, { actionId });
      else if (other.id !== id) await remove(id);
    },
  };
}

/** Passes the calls of an action on to the one that replaces it, in the transaction that creates that. */
export async function moveLaterCalls(tx: Transaction<Tables>, fromId: string, toId: string): Promise<void> {
  await send(
    tx,
    tx
      .updateTable('later_calls')
      .set({ actionId: toId, knowsUnknown: 0, ...NO_ERROR })
      .where('actionId', '=', fromId),
  );
}

/** Stores a call, unless its session already waits for the action. */
export async function addLaterCall(tx: Transaction<Tables>, { content, ...call }: NewLaterCall): Promise<void> {
  const open = { content: JSON.stringify({ ...content, firstActionId: call.actionId }), endedAs: null };
  await send(
    tx,
    tx
      .insertInto('later_calls')
      .values({ ...call, ...open, knowsUnknown: 0, leasedUntil: '' })
      .onConflict((conflict) =>
        conflict.columns(['actionId', 'session']).doUpdateSet(open).where('later_calls.endedAs', 'is not', null),
      ),
  );
}

/**
 * Stores a call that the gate may already have stored with another action. If its session already waits for the action,
 * the call joins that one.
 */
export async function replaceLaterCall(tx: Transaction<Tables>, call: NewLaterCall): Promise<void> {
  const replaced = await tx.deleteFrom('later_calls').where('id', '=', call.id).returningAll().executeTakeFirst();
  const wasJoined = replaced !== undefined && toLaterCall(replaced).content?.isJoined === true;
  await addLaterCall(tx, call);

  const stored = await selectOfSession(tx, call.actionId, call.session);
  if (stored?.content === undefined || (stored.id === call.id && !wasJoined)) return;
  const content = JSON.stringify({ ...stored.content, isJoined: true } satisfies LaterContent);
  await send(tx, tx.updateTable('later_calls').set({ content }).where('id', '=', stored.id));
}

/** Ends a session's wait for an action that goes on for other sessions. */
export async function leaveLaterCall(tx: Transaction<Tables>, id: string): Promise<void> {
  await send(tx, tx.updateTable('later_calls').set({ endedAs: 'failed' }).where('id', '=', id));
}

/** Keeps two pollers from each finding that it's their turn. SQLite needs no lock, because it has a single writer. */
function lockSessionOf(id: string) {
  return sql`select pg_advisory_xact_lock(hashtext(agent), hashtext(session)) from later_calls where id = ${id}`;
}

/** Returns whether another call of the session comes first, or another poller is busy with the session. */
async function isHeldUp(db: Kysely<Tables>, own: LaterCall, poller: string, nowMs: number): Promise<boolean> {
  const rows = await selectOfAgent(db, own.agent)
    .where('session', '=', own.session)
    .where('later_calls.id', '!=', own.id)
    .where((eb) =>
      eb.or([
        eb('leasedUntil', '>', new Date(nowMs).toISOString()),
        eb('status', '=', 'executing'),
        eb.and([eb('later_calls.id', '<', own.id), eb('status', 'not in', ['pending', 'suspended'])]),
      ]),
    )
    .execute();
  return rows.some((row) => isLeasedByOther(row, poller, nowMs) || holdsUp(toCallWithAction(row), own, nowMs));
}

function isLeasedByOther(row: Row, poller: string, nowMs: number): boolean {
  return row.poller !== poller && row.leasedUntil > new Date(nowMs).toISOString();
}

async function selectOfSession(db: Kysely<Tables>, actionId: string, session: string): Promise<LaterCall | undefined> {
  const row = await db
    .selectFrom('later_calls')
    .selectAll()
    .where('actionId', '=', actionId)
    .where('session', '=', session)
    .executeTakeFirst();
  return row && toLaterCall(row);
}

function selectOfAgent(db: Kysely<Tables>, agent: string) {
  return db
    .selectFrom('later_calls')
    .innerJoin('requests', 'requests.id', 'later_calls.actionId')
    .selectAll('later_calls')
    .select('state')
    .where('later_calls.agent', '=', agent);
}

type Row = Selectable<Tables['later_calls']>;

function toCallWithAction({ state, ...row }: Row & { readonly state: string }): LaterCallWithAction {
  return { later: toLaterCall(row), action: JSON.parse(state) as CallRequest };
}

function toLaterCall(row: Row): LaterCall {
  const { id, agent, session, tool, actionId, content, endedAs, knowsUnknown, keepsTurnUntil } = row;
  return {
    id,
    agent,
    session,
    tool,
    actionId,
    content: content === '' ? undefined : (JSON.parse(content) as LaterContent),
    endedAs: endedAs ?? undefined,
    knowsUnknown: knowsUnknown === 1,
    keepsTurnUntilMs: keepsTurnUntil === null ? undefined : Date.parse(keepsTurnUntil),
  };
}
