import { waitAtMost } from '../../lib/wait.ts';
import { auditDatabase, type Audit } from './audit.ts';
import type { ReportStore } from './compare-report.ts';

export interface VerificationProgress {
  /** Identifies the verification. */
  readonly startedAt: string;
  readonly checked: number;
  readonly total: number;
  /** The report's rows that have been compared. They come after the entries. */
  readonly rows?: number;
  /** Set once everything is checked, or an entry is broken. */
  readonly result?: { readonly found: Audit; readonly endedAt: string };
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

/** Creates a verifier of the whole ledger and the report. Concurrent callers share one verification. */
export function createLedgerVerifier(store: ReportStore): LedgerVerifier {
  let progress: VerificationProgress = { startedAt: '', checked: 0, total: 0 };
  let running: Promise<void> | undefined;
  let latest: Promise<void> | undefined;

  async function runVerification(): Promise<void> {
    progress = { startedAt: new Date().toISOString(), checked: 0, total: 0 };
    progress = { ...progress, total: (await store.ledger.getLastEntry())?.position ?? 0 };
    const onProgress = (part: 'entries' | 'rows', count: number): void => {
      progress = part === 'entries' ? { ...progress, checked: count } : { ...progress, rows: count };
    };
    const found = await auditDatabase(store, { onProgress });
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
      await waitAtMost(running, ANSWER_WITHIN_MS, undefined);
      return progress;
    },
  };
}
