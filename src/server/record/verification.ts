import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import { LedgerProofs } from '../../activities/approval/ledger-proofs.ts';
import type { LedgerEntry } from '../../contract/ledger.ts';
import { verifyLedger, type Verification } from '../../policy/verify-ledger.ts';
import type { Store } from '../../store/open.ts';

export interface VerificationProgress {
  /** Identifies the verification. */
  readonly startedAt: string;
  readonly checked: number;
  readonly total: number;
  /** Set once all entries are checked, or one is broken. */
  readonly result?: { readonly found: Verification; readonly endedAt: string };
}

export interface LedgerVerifier {
  /**
   * Starts a verification, or joins the running one, and waits briefly for its result. With the `startedAt` of the
   * latest one, returns its progress instead of starting another.
   */
  poll(startedAt?: string): Promise<VerificationProgress>;
}

// After this delay the page shows the progress instead of the result.
const ANSWER_WITHIN_MS = 2_000;
// Pauses after this many entries, so that other requests are served.
const PAUSE_AFTER_ENTRIES = 50;

/** Creates a verifier of the whole ledger. Concurrent callers share one verification. */
export function createLedgerVerifier({ ledger }: Pick<Store, 'ledger'>): LedgerVerifier {
  let progress: VerificationProgress = { startedAt: '', checked: 0, total: 0 };
  let running: Promise<void> | undefined;
  let latest: Promise<void> | undefined;

  async function* streamEntries(): AsyncGenerator<LedgerEntry, void> {
    for await (const entry of ledger.streamEntries()) {
      yield entry;
      progress = { ...progress, checked: progress.checked + 1 };
      if (progress.checked % PAUSE_AFTER_ENTRIES === 0) await setImmediate();
    }
  }

  async function runVerification(): Promise<void> {
    progress = { startedAt: new Date().toISOString(), checked: 0, total: 0 };
    progress = { ...progress, total: (await ledger.getLastEntry())?.position ?? 0 };
    const proofs = new LedgerProofs();
    const found = await verifyLedger(streamEntries(), {
      check: (entry) => proofs.checkEntry(entry),
    });
    progress = { ...progress, result: { found, endedAt: new Date().toISOString() } };
  }

  return {
    async poll(startedAt) {
      if (running === undefined && latest !== undefined && startedAt === progress.startedAt) {
        // Throws the error of a failed verification, so that the page does not wait for its result.
        await latest;
        return progress;
      }
      running ??= runVerification().finally(() => (running = undefined));
      latest = running;
      const waiting = new AbortController();
      const moment = sleep(ANSWER_WITHIN_MS, undefined, { signal: waiting.signal }).catch(() => undefined);
      await Promise.race([running, moment]);
      waiting.abort();
      return progress;
    },
  };
}
