import { randomBytes } from 'node:crypto';
import type { Kysely, Selectable, Transaction } from 'kysely';
import type { CallRequest } from '../../policy/call/call-request.ts';
import type { LaterCall, LaterContent } from '../../policy/call/later-call.ts';
import type { Database } from '../database/database.ts';
import { send } from '../database/pipeline.ts';
import type { Tables } from '../database/tables.ts';

export interface LaterCallWithAction {
  readonly later: LaterCall;
  readonly action: CallRequest;
}

type NewLaterCall = Pick<LaterCall, 'agent' | 'session' | 'tool' | 'actionId'> & { readonly content: LaterContent };

/** The calls with `later` that had to wait. A delivered call is deleted, so finished calls do not slow a poller. */
export function createLaterCalls(database: Database) {
  const update = async (id: string, columns: Partial<Selectable<Tables['later_calls']>>): Promise<void> => {
    await database.write((tx) => tx.updateTable('later_calls').set(columns).where('id', '=', id).execute());
  };
  const remove = async (id: string): Promise<void> => {
    await database.write((tx) => tx.deleteFrom('later_calls').where('id', '=', id).execute());
  };
  const findOfSession = async (actionId: string, session: string): Promise<LaterCall | undefined> => {
    const row = await database.read((db) =>
      db
        .selectFrom('later_calls')
        .selectAll()
        .where('actionId', '=', actionId)
        .where('session', '=', session)
        .executeTakeFirst(),
    );
    return row && toLaterCall(row);
  };

  /** Records that the application knows an outcome. After an unknown one, its settlement is still due. */
  const markDelivered = (id: string, isUnknown: boolean): Promise<void> =>
    isUnknown ? update(id, { knowsUnknown: 1 }) : remove(id);

  return {
    markDelivered,

    /** Stores a call, unless its session already waits for the action. */
    async add({ content, ...call }: NewLaterCall): Promise<void> {
      const open = { content: JSON.stringify(content), endedAs: null };
      await database.write((tx) =>
        tx
          .insertInto('later_calls')
          .values({ id: createId(), ...call, ...open, knowsUnknown: 0, leasedUntil: '' })
          .onConflict((conflict) =>
            conflict.columns(['actionId', 'session']).doUpdateSet(open).where('later_calls.endedAs', 'is not', null),
          )
          .execute(),
      );
    },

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

    /** Takes or renews a lease. Returns false if another poller has one. */
    async lease(agent: string, id: string, poller: string, seconds: number): Promise<boolean> {
      const nowMs = Date.now();
      const { numUpdatedRows } = await database.write((tx) =>
        tx
          .updateTable('later_calls')
          .set({ poller, leasedUntil: new Date(nowMs + seconds * 1_000).toISOString() })
          .where('id', '=', id)
          .where('agent', '=', agent)
          .where((eb) => eb.or([eb('poller', '=', poller), eb('leasedUntil', '<=', new Date(nowMs).toISOString())]))
          .executeTakeFirstOrThrow(),
      );
      return numUpdatedRows > 0n;
    },

    /** Ends the lease of a poller, unless another one has taken the call since. */
    async release(id: string, poller: string, error: string | undefined): Promise<void> {
      await database.write((tx) =>
        tx
          .updateTable('later_calls')
          .set({ poller: null, leasedUntil: '', error: error ?? null })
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
    tx.updateTable('later_calls').set({ actionId: toId, knowsUnknown: 0, error: null }).where('actionId', '=', fromId),
  );
}

/** Starts with the time, so that the order of ids is that of the calls. */
function createId(): string {
  return Date.now().toString(36).padStart(9, '0') + randomBytes(8).toString('hex');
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

function toLaterCall({ id, agent, session, tool, actionId, content, endedAs, knowsUnknown }: Row): LaterCall {
  return {
    id,
    agent,
    session,
    tool,
    actionId,
    content: content === '' ? undefined : (JSON.parse(content) as LaterContent),
    endedAs: endedAs ?? undefined,
    knowsUnknown: knowsUnknown === 1,
  };
}
