import type { Config } from '../../config/config.ts';
import type { Store } from '../../store/open.ts';
import { runInBackground, type BackgroundTask } from '../role-worker.ts';

// Servers on laptops often live for minutes, so the first turn comes early.
const LOOK_EVERY_MS = 60_000;
const PRUNE_EVERY_MS = 3_600_000;

/** Prunes a minute after the start, and then each hour. */
export function pruneHourly(
  part: 'rows' | 'files',
  store: Store,
  config: Config,
  onTrouble: (trouble: unknown) => void,
): BackgroundTask {
  let prunedAtMs = -Infinity;
  const pruneDue = async (signal: AbortSignal): Promise<void> => {
    const nowMs = Date.now();
    if (Math.abs(nowMs - prunedAtMs) < PRUNE_EVERY_MS) return;
    prunedAtMs = nowMs;
    const { prune } = await import('./prune.ts');
    const { errors } = await prune(store, config, { parts: [part], by: 'retention', isDryRun: false, nowMs, signal });
    if (errors.length > 0) throw new Error(errors.join('\n'));
  };
  return runInBackground(pruneDue, onTrouble, LOOK_EVERY_MS);
}
