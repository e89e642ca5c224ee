import { setTimeout as sleep } from 'node:timers/promises';
import { guardAgainstLoss, type Comparison } from '../activities/recovery/compare.ts';
import { runInBackground, type BackgroundTask } from './role-worker.ts';

const AGAIN_MS = 1_000;
const LOOK_EVERY_MS = 5_000;

/**
 * Retries the comparison of the database with Temporal until it succeeds. A restored database must not start anything.
 */
export async function fenceRestoredDatabase(
  comparison: Comparison,
  onTrouble: (trouble: unknown) => void,
  stopping: AbortSignal,
): Promise<void> {
  while (!stopping.aborted) {
    try {
      return await guardAgainstLoss(comparison);
    } catch (error) {
      onTrouble(error);
      await sleep(AGAIN_MS, undefined, { signal: stopping }).catch(() => undefined);
    }
  }
}

/** Checks the end of the ledger regularly, so that a process that writes nothing also detects a restored database. */
export function stopEverythingOnLedgerLoss(
  { store }: Comparison,
  onTrouble: (trouble: unknown) => void,
): BackgroundTask {
  return runInBackground(() => store.recovery.guardLedger(), onTrouble, LOOK_EVERY_MS);
}
