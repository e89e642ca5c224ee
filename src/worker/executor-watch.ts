import type { LedgerEntry } from '../contract/ledger.ts';
import type { Store } from '../store/open.ts';

interface WatchOptions {
  readonly store: Pick<Store, 'executors' | 'ledger' | 'requests'>;
  /** Returns milliseconds since any fixed time. Default: since the start of the process. */
  readonly now?: () => number;
}

// Long enough to replace a process.
const MISSING_AFTER_MS = 120_000;
const RUN = 'executors';

/**
 * Returns a check that records when approved actions have had no executor for two minutes, and when an executor is
 * back. Several processes can check: each change is one entry, which notifies operators.
 */
export function watchExecutors({ store, now = () => performance.now() }: WatchOptions): () => Promise<void> {
  let waitingSince: number | undefined;
  return async () => {
    const alive = await store.executors.listAlive(new Date().toISOString());
    const [missing, returned] = [
      await findLastEntry('executor.missing', store),
      await findLastEntry('executor.returned', store),
    ];
    const isReported = (missing?.position ?? 0) > (returned?.position ?? 0);
    if (alive.length > 0) {
      waitingSince = undefined;
      if (isReported) await recordExecutorChange('executor.returned', missing, store, { count: alive.length });
      return;
    }
    const approved = await store.requests.listStates({ openStatus: 'approved', limit: MAX_READ });
    // Tool calls wait for their callers.
    const waiting = approved.filter(({ draft }) => draft?.call === undefined).slice(0, MOST_COUNTED);
    waitingSince = waiting.length === 0 ? undefined : (waitingSince ?? now());
    if (isReported || waitingSince === undefined || now() - waitingSince < MISSING_AFTER_MS) return;
    await recordExecutorChange('executor.missing', returned, store, {
      waiting: waiting.map(({ requestId }) => requestId),
    });
  };
}

const MAX_READ = 500;
const MOST_COUNTED = 20;

async function findLastEntry(
  type: LedgerEntry['type'],
  { ledger }: WatchOptions['store'],
): Promise<LedgerEntry | undefined> {
  return (await ledger.listEntries({ type, beforePosition: Number.MAX_SAFE_INTEGER, limit: 1 }))[0];
}

/** `before` is the last opposite change. Only the first process adds an entry after it. */
async function recordExecutorChange(
  type: 'executor.missing' | 'executor.returned',
  before: LedgerEntry | undefined,
  { ledger }: WatchOptions['store'],
  body: LedgerEntry['body'],
): Promise<void> {
  const entryId = `${RUN}/${type}/${before?.position ?? 0}`;
  await ledger.append([{ entryId, run: RUN, agent: null, type, time: new Date().toISOString(), body }]);
}
