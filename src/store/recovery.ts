import { randomUUID } from 'node:crypto';
import { requestIdOf, runIdOf } from '../contract/ids.ts';
import { GlobalStopStep } from '../contract/global-stop.ts';
import type { RestrictionChange } from '../policy/restriction.ts';
import { limitRememberedDevices } from './approval/login-sessions.ts';
import { withinTransaction, type Database } from './database/database.ts';
import type { Tables } from './database/tables.ts';
import { saveDetectedLoss } from './gaps.ts';
import { checkLastSeen } from './ledger.ts';
import { createAddresses } from './notification/addresses.ts';
import type { Notifications } from './notification/notifications.ts';
import { restoreRestriction } from './restore-restriction.ts';
import { createRestrictionQueue, readChangeTimes, saveChange, withoutCopies } from './restrictions.ts';
import { createGlobalStops } from './run/global-stop.ts';

/** A completed workflow whose result is missing in the database. */
export type LostWorkflow = Omit<Tables['lost_workflows'], 'acceptedAt'>;

/** The author of the global stop after a restore. */
export const SET_BACK_BY = 'mandate';

const BATCH = 500;
const SEE = 'List the missing results of runs and requests with: mandate restored';

/** Records the missing results of a restored database, and stops everything until an operator accepts them. */
export function createDatabaseRestoreGuard(database: Database, notices: Notifications) {
  database.setRestoreHandler(async (unchecked) => {
    await unchecked.write((tx) => saveDetectedLoss(unchecked, tx));
    await stopEverythingAfterRestore(unchecked, notices);
  });

  const readUnacceptedLostWorkflows = (): Promise<LostWorkflow[]> =>
    database.read((db) =>
      db
        .selectFrom('lost_workflows')
        .select(['id', 'runId', 'type', 'closedAt'])
        .where('acceptedAt', 'is', null)
        .orderBy('closedAt')
        .orderBy('id')
        .execute(),
    );

  return {
    ...createRestrictionQueue(database),

    /** Returns the secret that signs the copies of restrictions. */
    getSigningSecret: createAddresses(database).ensureSigningSecret,

    /**
     * Makes the last restriction of each subject again, unless the database has a later change. A lost restriction shows
     * that the database was restored, so everything is stopped in the same transaction.
     */
    restoreRestrictions: (copied: readonly RestrictionChange[]): Promise<void> =>
      database.write(async (tx) => {
        await database.lockLedger(tx);
        const inOrder = copied.toSorted((a, b) => Date.parse(a.changedAt) - Date.parse(b.changedAt));
        const last = new Map(inOrder.map((change) => [change.key, change]));
        const known = await readChangeTimes(tx, [...last.keys()]);
        const lost = inOrder.filter(
          (each) => last.get(each.key) === each && each.changedAt > (known.get(each.key) ?? ''),
        );
        for (const change of lost) await saveChange(tx, change, true);
        const restrictions = lost.map(({ restriction }) => restriction).filter(({ isLifted }) => isLifted !== true);
        if (restrictions.length === 0) return;
        const within = withinTransaction(withoutCopies(database), tx);
        await saveDetectedLoss(within, tx);
        await stopEverythingAfterRestore(within, notices);
        for (const restriction of restrictions) await restoreRestriction(within, tx, restriction, notices);
      }),

    /**
     * Returns the time until which the database contains all results of a namespace, by the clock of the Temporal server.
     * Undefined before the first comparison.
     */
    async getComparedUntil(namespace: string): Promise<string | undefined> {
      const row = await database.read((db) =>
        db.selectFrom('comparisons').select('comparedUntil').where('namespace', '=', namespace).executeTakeFirst(),
      );
      return row?.comparedUntil;
    },

    /** Returns which of these workflows are open in the database, and which are missing. */
    async classifyWorkflows(workflowIds: readonly string[]): Promise<{
      readonly open: ReadonlySet<string>;
      readonly missing: ReadonlySet<string>;
    }> {
      const open = new Set<string>();
      const missing = new Set(workflowIds);
      for (let start = 0; start < workflowIds.length; start += BATCH) {
        const batch = workflowIds.slice(start, start + BATCH);
        await database.read(async (db) => {
          const requests = await db
            .selectFrom('requests')
            .select(['workflowId', 'ended'])
            .where('id', 'in', batch.map(requestIdOf))
            .execute();
          const runs = await db
            .selectFrom('runs')
            .select(['workflowId', 'endedAt as ended'])
            .where('id', 'in', batch.map(runIdOf))
            .execute();
          for (const { workflowId, ended } of [...requests, ...runs]) {
            if (missing.delete(workflowId) && !ended) open.add(workflowId);
          }
        });
      }
      return { open, missing };
    },

    /**
     * Saves the result of a comparison. Stops everything and notifies operators while results are missing that no
     * operator has accepted.
     */
    async saveComparison({
      namespace,
      until,
      lost: found,
    }: {
      namespace: string;
      until: string | undefined;
      lost: readonly LostWorkflow[];
    }): Promise<void> {
      const isNew = await database.write(async (tx) => {
        if (until !== undefined) {
          await tx
            .insertInto('comparisons')
            .values({ namespace, comparedUntil: until })
            .onConflict((conflict) => conflict.column('namespace').doUpdateSet({ comparedUntil: until }))
            .execute();
        }
        let isAdded = false;
        // Statements have a limited number of parameters.
        for (let start = 0; start < found.length; start += BATCH) {
          const added = await tx
            .insertInto('lost_workflows')
            .values(found.slice(start, start + BATCH).map((each) => ({ ...each, acceptedAt: null })))
            .onConflict((conflict) => conflict.column('id').doNothing())
            .returning('id')
            .execute();
          isAdded ||= added.length > 0;
        }
        if (isAdded) await saveDetectedLoss(database, tx);
        return isAdded;
      });
      const isStopped =
        (await createGlobalStops(database).getGlobalStop())?.still.length === GlobalStopStep.options.length;
      if (isNew || (!isStopped && (await readUnacceptedLostWorkflows()).length > 0))
        await stopEverythingAfterRestore(database, notices);
    },

    /** Returns the workflows that no operator has accepted, in the order in which they ended. */
    listUnacceptedLostWorkflows: readUnacceptedLostWorkflows,

    async acceptLostWorkflow(id: string): Promise<void> {
      const acceptedAt = new Date().toISOString();
      await database.write((tx) => tx.updateTable('lost_workflows').set({ acceptedAt }).where('id', '=', id).execute());
    },

    /** Stops everything if the ledger lacks an entry that this process has seen. */
    guardLedger: (): Promise<void> => database.write((tx) => checkLastSeen(database, tx)),
  };
}

export async function stopEverythingAfterRestore(database: Database, notices: Notifications): Promise<void> {
  const reason = `the database was restored from an older state. ${SEE}`;
  const nowMs = Date.now();
  const orderId = `restored/${randomUUID()}`;
  await createGlobalStops(withoutCopies(database)).stopEverything({
    orderId,
    by: SET_BACK_BY,
    reason,
    time: new Date(nowMs).toISOString(),
  });
  const notice = {
    class: 'database_set_back',
    severity: 'critical',
    run: 'everything',
    agent: null,
    subject: 'database',
    message: `The database was restored from an older state, or a lagging standby took over. Everything is stopped. ${SEE}`,
    details: {},
  } as const;
  await database.write(async (tx) => {
    // A device may have been signed out in the lost time.
    await limitRememberedDevices(tx, 0);
    await notices.enqueue(tx, [notice], { key: orderId, nowMs });
  });
}
