import type { Transaction } from 'kysely';
import { sha256Hex } from '../../contract/canonical.ts';
import type { LedgerFact } from '../../contract/ledger.ts';
import {
  getNotificationClass,
  isForApprovers,
  type ConfiguredRoutes,
  type EndedDelivery,
  type NewNotification,
  type Notification,
  type PendingDelivery,
  type RouteName,
} from '../../contract/notification.ts';
import { truncate } from '../../contract/text.ts';
import { truncateWording } from '../../policy/notification/alert-wording.ts';
import { findDenialsDueMs } from '../../policy/notification/denials.ts';
import {
  combineNotifications,
  createNotificationForFact,
  findItemsKey,
  isCombinedAcrossRuns,
  similarityKey,
} from '../../policy/notification/fact-notification.ts';
import { unreachedApproversWarning } from '../../policy/notification/undelivered.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { isStoredDryRun } from '../run/dry-runs.ts';
import { appendFacts } from '../ledger.ts';
import { readChangedRoutes } from './routes.ts';
import { hasPipelineChannels, readNamedPipelineOfRun } from './run-pipeline.ts';
import { reportsRunTrouble } from '../../policy/notification/run-trouble.ts';

/** A notification and the state of its deliveries. */
export interface StoredNotification {
  readonly notification: Notification;
  readonly createdAt: string;
  readonly toldAt: string | null;
  /** Deliveries that are not repeated. */
  readonly over: readonly EndedDelivery[];
  /** Failed deliveries that are retried. */
  readonly pending: readonly PendingDelivery[];
}

/** The transaction that causes notifications. */
export interface Occurrence {
  /** Stays the same when the transaction is repeated, so that each notification is saved once. */
  readonly key: string;
  readonly nowMs: number;
}

export interface NotificationProgress extends Pick<StoredNotification, 'over' | 'pending'> {
  readonly toldAt?: string | undefined;
  readonly facts: readonly LedgerFact[];
}

interface KnownRoutes {
  readonly untilMs: number;
  readonly routes: ReadonlyMap<string, readonly string[]>;
  /** Whether any person has linked an address. */
  readonly hasLinkedAddresses: boolean;
}

// Changed routes apply after this time. Reading them for each request would be too slow.
const ROUTES_KNOWN_FOR_MS = 3_000;
// Frequent enough to show that a problem continues.
const ALIKE_EVERY_MS = 600_000;
// Enough to explain the problem.
const MOST_FAILING = 1_000;
// The ledger contains all of them.
const MOST_SHOWN = 20;
const MAX_MESSAGE = 2_000;

/**
 * Stores notifications until their last delivery has ended. Appending a ledger entry also stores the notifications for
 * operators. Similar ones are sent at most every ten minutes, together.
 */
export type Notifications = ReturnType<typeof createNotifications>;

/** `approvalsOver`: default channels for approval requests. `configured`: the routes of the configuration file. */
export function createNotifications(
  database: Database,
  approvalsOver: readonly string[],
  configured: ConfiguredRoutes = {},
) {
  let send: (ids: readonly string[]) => void = () => undefined;
  let known: KnownRoutes | undefined;

  const readCachedRoutes = async (tx: Transaction<Tables>): Promise<KnownRoutes> => {
    const nowMs = performance.now();
    if (known === undefined || known.untilMs < nowMs) {
      const routes = await readChangedRoutes(tx);
      const linked = await tx.selectFrom('addresses').select('person').limit(1).execute();
      known = {
        untilMs: nowMs + ROUTES_KNOWN_FOR_MS,
        hasLinkedAddresses: linked.length > 0,
        routes: new Map([
          ...Object.entries(configured),
          ...routes.map(({ route, channels }) => [route, channels] as const),
        ]),
      };
    }
    return known;
  };

  /** Adds the current channels to a notification for approvers. Returns undefined if a notification has no channel. */
  const addApproverChannels = async (
    tx: Transaction<Tables>,
    notice: NewNotification,
  ): Promise<NewNotification | undefined> => {
    const { class: its, priority, severity, channels } = notice;
    if (channels !== undefined) return channels.length === 0 ? undefined : notice;
    if (!isForApprovers(its) && severity !== 'low') return notice;
    const { routes, hasLinkedAddresses } = await readCachedRoutes(tx);
    if (!isForApprovers(its)) {
      const mayReachRequester = its === 'run_ended' && (hasLinkedAddresses || approvalsOver.length > 0);
      if (routes.has(its) || mayReachRequester || reportsRunTrouble(notice)) return notice;
      return its === 'run_ended' && (await hasPipelineChannels(tx, notice.run)) ? notice : undefined;
    }
    const over = routes.get(`${its}/${priority}`) ?? routes.get(its) ?? approvalsOver;
    const someoneAsked = [...routes.keys()].some((route) => isForApprovers(getNotificationClass(route as RouteName)));
    const mayBeTold = over.length > 0 || hasLinkedAddresses || (its === 'approval_ended' && someoneAsked);
    return mayBeTold || (await hasPipelineChannels(tx, notice.run)) ? { ...notice, channels: over } : undefined;
  };

  const enqueue = async (
    tx: Transaction<Tables>,
    notices: readonly NewNotification[],
    { key, nowMs }: Occurrence,
  ): Promise<void> => {
    const rows: Tables['notices'][] = [];
    for (const [index, notice] of notices.entries()) {
      const told = await addApproverChannels(tx, notice);
      if (told === undefined) continue;
      const row = toTruncatedNotificationRow(told, `${sha256Hex(key).slice(0, 32)}-${notice.class}-${index}`, nowMs);
      // This needs no lock, because a plan runs one step at a time.
      const alike = findItemsKey(told);
      rows.push(alike === undefined ? row : await toScheduledRow(tx, row, alike));
    }
    if (rows.length > 0) await insertNotices(tx, rows);
  };

  const insertNotices = async (tx: Transaction<Tables>, rows: readonly Tables['notices'][]): Promise<void> => {
    await tx
      .insertInto('notices')
      .values(rows)
      .onConflict((conflict) => conflict.column('id').doNothing())
      .execute();
    const due = rows.filter((row) => row.toldWith === null && row.dueAt === row.createdAt).map(({ id }) => id);
    if (due.length > 0) database.runAfterCommit(tx, () => send(due));
  };

  // The caller holds the ledger's lock, so no other transaction combines notifications at the same time.
  database.setAppendHook(async (tx, entries) => {
    for (const entry of entries) {
      const notice = createNotificationForFact(entry);
      const told = notice && (await addApproverChannels(tx, notice));
      if (told === undefined || (await isStoredDryRun(tx, told.run))) continue;
      const row = toTruncatedNotificationRow(
        told,
        `${sha256Hex(entry.entryId).slice(0, 32)}-${told.class}`,
        Date.parse(entry.time),
      );
      const pipeline = isCombinedAcrossRuns(told) ? await readNamedPipelineOfRun(tx, told.run) : undefined;
      const alike = similarityKey(told, pipeline);
      const schedule = told.class === 'calls_denied' ? toDenialRow : toScheduledRow;
      await insertNotices(tx, [alike === undefined ? row : await schedule(tx, row, alike)]);
    }
  });

  const listStoredAbout = async (subject: string): Promise<StoredNotification[]> => {
    const rows = await database.read((db) =>
      db.selectFrom('notices').selectAll().where('subject', '=', subject).orderBy('createdAt').execute(),
    );
    return rows.map(toStoredNotification);
  };

  return {
    /** Saves notifications in the transaction that causes them. Notifications without a channel are dropped. */
    enqueue,

    /** Sets the function that sends new notifications of this process. It receives their ids after the commit. */
    setSender(next: (ids: readonly string[]) => void): void {
      send = next;
    },

    /** Returns a notification, together with similar ones. */
    async getNotificationWithSimilar(id: string): Promise<StoredNotification | undefined> {
      const row = await database.read((db) =>
        db.selectFrom('notices').selectAll().where('id', '=', id).executeTakeFirst(),
      );
      if (row === undefined) return undefined;
      const stored = toStoredNotification(row);
      if (row.alike === null || row.toldAt !== null) return stored;
      return { ...stored, notification: await combineSimilar(database, stored.notification) };
    },

    /** Returns the notifications about a subject, oldest first. Delivered ones have no details. */
    listAbout: async (subject: string): Promise<Notification[]> =>
      (await listStoredAbout(subject)).map(({ notification }) => notification),

    /** Returns the notifications about a subject with the state of their deliveries, oldest first. */
    listStoredAbout,

    /**
     * Returns which approvers of a request no message has reached, and why. Undefined if every approver was reached or no
     * delivery has failed.
     */
    describeUnreachedApprovers: async (requestId: string): Promise<string | undefined> =>
      unreachedApproversWarning(await listStoredAbout(requestId)),

    async listDeliveriesAwaitingRetry(): Promise<PendingDelivery[]> {
      const rows = await database.read((db) =>
        db
          .selectFrom('notices')
          .select('pending')
          .where('toldAt', 'is', null)
          .where('retryAt', 'is not', null)
          .limit(MOST_FAILING)
          .execute(),
      );
      return rows.flatMap(({ pending }) => JSON.parse(pending ?? '[]') as PendingDelivery[]);
    },

    /**
     * Returns the ids of unsent notifications that were due, or due for a retry, before a time. The oldest come first.
     */
    async listDueIds({ before, limit }: { before: string; limit: number }): Promise<string[]> {
      const rows = await database.read((db) =>
        db
          .selectFrom('notices')
          .select('id')
          .where('toldAt', 'is', null)
          .where('toldWith', 'is', null)
          .where((eb) => eb(eb.fn.coalesce('retryAt', 'dueAt'), '<', before))
          .orderBy('dueAt')
          .limit(limit)
          .execute(),
      );
      return rows.map(({ id }) => id);
    },

    /** Saves the state of the deliveries and appends `facts`. With `toldAt`, the notification has ended. */
    async saveProgress(
      notification: Notification,
      { over, pending, toldAt, facts }: NotificationProgress,
    ): Promise<void> {
      const { id } = notification;
      // Details can be large and are not needed again.
      const ended =
        toldAt === undefined
          ? {}
          : { toldAt, notification: JSON.stringify({ ...notification, details: {}, wording: undefined }) };
      await database.write(async (tx) => {
        await tx
          .updateTable('notices')
          .set({
            over: JSON.stringify(over),
            pending: JSON.stringify(pending),
            retryAt: findNextAttemptTime(pending),
            ...ended,
          })
          .where('id', '=', id)
          .execute();
        if (toldAt !== undefined) {
          await tx.updateTable('notices').set({ toldAt }).where('toldWith', '=', id).execute();
        }
        await appendFacts(database, tx, facts);
      });
    },
  };
}

function toStoredNotification({
  createdAt,
  toldAt,
  notification,
  over,
  pending,
}: Tables['notices']): StoredNotification {
  return {
    createdAt,
    toldAt,
    notification: JSON.parse(notification) as Notification,
    over: JSON.parse(over) as EndedDelivery[],
    pending: JSON.parse(pending ?? '[]') as PendingDelivery[],
  };
}

function findNextAttemptTime(pending: readonly PendingDelivery[]): string | null {
  return pending.map(({ nextAttemptAt }) => nextAttemptAt).sort()[0] ?? null;
}

/**
 * Makes a notification due immediately, or ten minutes after the last similar one. Similar notifications in the
 * meantime are combined with it.
 */
async function toScheduledRow(
  tx: Transaction<Tables>,
  row: Tables['notices'],
  alike: string,
): Promise<Tables['notices']> {
  const last = await tx
    .selectFrom('notices')
    .select(['id', 'dueAt'])
    .where('alike', '=', alike)
    .where('toldWith', 'is', null)
    .orderBy('dueAt', 'desc')
    .limit(1)
    .executeTakeFirst();
  if (last !== undefined && last.dueAt > row.createdAt) return { ...row, alike, toldWith: last.id };
  const turnMs = last === undefined ? 0 : Date.parse(last.dueAt) + ALIKE_EVERY_MS;
  return { ...row, alike, dueAt: new Date(Math.max(turnMs, Date.parse(row.createdAt))).toISOString() };
}

/** Adds a denial to the waiting message of its session and postpones that message, or begins a new one. */
async function toDenialRow(tx: Transaction<Tables>, row: Tables['notices'], alike: string): Promise<Tables['notices']> {
  // Not the time of the call, which a hook may have recorded while no server ran.
  const nowMs = Date.now();
  const toDueTime = (firstMs: number): string => new Date(findDenialsDueMs(firstMs, nowMs)).toISOString();
  const createdAt = new Date(nowMs).toISOString();
  const first = await tx
    .selectFrom('notices')
    .select(['id', 'createdAt'])
    .where('alike', '=', alike)
    .where('toldWith', 'is', null)
    .where('toldAt', 'is', null)
    .where('dueAt', '>', createdAt)
    .executeTakeFirst();
  if (first === undefined) return { ...row, alike, createdAt, dueAt: toDueTime(nowMs) };
  await tx
    .updateTable('notices')
    .set({ dueAt: toDueTime(Date.parse(first.createdAt)) })
    .where('id', '=', first.id)
    .execute();
  return { ...row, alike, createdAt, toldWith: first.id };
}

async function combineSimilar(database: Database, first: Notification): Promise<Notification> {
  const toldWith = await database.read((db) =>
    db
      .selectFrom('notices')
      .select(['notification', (eb) => eb.fn.countAll().over().as('count')])
      .where('toldWith', '=', first.id)
      .orderBy('createdAt')
      .limit(MOST_SHOWN)
      .execute(),
  );
  const others = toldWith.map(({ notification }) => JSON.parse(notification) as Notification);
  return combineNotifications(first, others, 1 + Number(toldWith[0]?.count ?? 0));
}

function toTruncatedNotificationRow(notice: NewNotification, id: string, nowMs: number): Tables['notices'] {
  const notification: Notification = {
    ...notice,
    id,
    run: truncate(notice.run, 200),
    agent: notice.agent === null ? null : truncate(notice.agent, 200),
    subject: truncate(notice.subject, 200),
    message: truncate(notice.message, MAX_MESSAGE),
    wording: notice.wording && truncateWording(notice.wording, MAX_MESSAGE),
  };
  return {
    id,
    subject: notification.subject,
    notification: JSON.stringify(notification),
    createdAt: new Date(nowMs).toISOString(),
    toldAt: null,
    over: '[]',
    dueAt: new Date(nowMs).toISOString(),
    alike: null,
    toldWith: null,
    pending: null,
    retryAt: null,
  };
}
