import { randomUUID } from 'node:crypto';
import { sql, type Transaction } from 'kysely';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { holdDraft } from '../../policy/dispatch/draft-state.ts';
import { warnApprovers } from '../../policy/dispatch/gap.ts';
import { limitRememberedDevices } from '../approval/login-sessions.ts';
import { saveRequestKeys } from '../approval/request-keys.ts';
import { toRequestColumns } from '../approval/requests.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { saveRestoredLoss } from '../gaps.ts';
import { SET_BACK_BY } from '../recovery.ts';
import { createGlobalStops } from '../run/global-stop.ts';
import { replaceSightings } from '../sightings.ts';
import { PAGE, readPages } from './pages.ts';

interface HeldWork {
  readonly runs: number;
  readonly actions: number;
}

/**
 * Prepares a backup for its restore: stops everything, records the lost time, and marks the open runs and the actions that had not started,
 * because they may have gone on after `backupAt`. Returns their numbers.
 */
export async function holdOpenWork(
  database: Database,
  backupAt: string,
  by: string,
  hasTemporalSurvived = false,
): Promise<HeldWork> {
  const held = await database.write((tx) => markOpenWork(database, tx, backupAt, hasTemporalSurvived));
  await createGlobalStops(database).stopEverything({
    orderId: `restored/${randomUUID()}`,
    by: SET_BACK_BY,
    reason: `${by} restored the backup of ${backupAt}`,
    time: new Date().toISOString(),
  });
  return held;
}

/** Does the same without the stop. */
export async function markOpenWork(
  database: Database,
  tx: Transaction<Tables>,
  backupAt: string,
  hasTemporalSurvived = false,
): Promise<HeldWork> {
  await database.lockLedger(tx);
  // The restore is now on record, so the data may continue in other tables, and with another Temporal.
  await replaceSightings(tx, 'ledger', []);
  await replaceSightings(tx, 'namespace', []);
  await tx.deleteFrom('executors').execute();
  // A device may have been signed out after the backup, and Temporal's copy of that may be lost too.
  await limitRememberedDevices(tx, 0);
  await saveRestoredLoss(database, tx, backupAt, hasTemporalSurvived);
  const runs = await tx
    .updateTable('runs')
    .set({ restoredFrom: sql`coalesce(restored_from, ${backupAt})` })
    .where('endedAt', 'is', null)
    .executeTakeFirst();
  let actions = 0;
  const open = tx
    .selectFrom('requests')
    .select(['id', 'state'])
    .where(sql<boolean>`ended = 0`)
    .orderBy('id')
    .limit(PAGE);
  for await (const page of readPages<{ id: string; state: string }>((last) =>
    open.where('id', '>', last?.id ?? '').execute(),
  )) {
    for (const { id, state: text } of page) {
      const before = JSON.parse(text) as RequestState;
      if (before.draft?.status !== 'pending' && before.draft?.status !== 'approved') continue;
      const cause = {
        code: 'restored',
        text: `The backup of ${backupAt} was restored. This action may have happened after it.`,
        backupAt,
      } as const;
      const question = before.draft.status === 'pending' && before.question && warnApprovers(before.question, cause);
      // The version stays, because workflows recognize a database that is older than Temporal by it.
      const state = { ...before, ...(question && { question }), draft: holdDraft(before.draft, backupAt) };
      await tx
        .updateTable('requests')
        .set({ state: JSON.stringify(state), ...toRequestColumns(state) })
        .where('id', '=', id)
        .execute();
      await saveRequestKeys(tx, state, before);
      actions += 1;
    }
  }
  return { runs: Number(runs.numUpdatedRows), actions };
}
