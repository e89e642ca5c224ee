import type { OutageFacts } from './facts.ts';

/** How many calls have put each guarantee to the test. */
export interface OutageSummary {
  readonly calls: number;
  /** Calls with `later` that were answered "Not confirmed", weren't made again, and ran after their approval. */
  readonly ranUnconfirmed: number;
  /** Calls that were answered "Not done", and stayed unused after their approval. */
  readonly approvedNotDone: number;
  /** Calls whose permission was lost on its way, and whose claim was given back. */
  readonly givenBack: number;
  /** Calls that found the web server down, and were answered "Not done". */
  readonly refused: number;
  /** Calls that were answered "Not done", and ran when they were made again. */
  readonly ranAsRepeat: number;
  /** Tools that ended while the web server was down for longer than `retrySeconds`, and whose outcome is recorded. */
  readonly reportedLate: number;
  readonly watchedReportedLate: number;
}

export function summarizeOutages(calls: readonly OutageFacts[]): OutageSummary {
  const lost = calls.filter(({ sort }) => sort.meets === 'lost answers');
  const unconfirmed = lost.filter(({ firstAnswer }) => firstAnswer === 'Not confirmed');
  const notDone = calls.filter(({ firstAnswer }) => firstAnswer === 'Not done');
  const late = calls.filter(isReportedLate);
  return {
    calls: calls.length,
    ranUnconfirmed: unconfirmed.filter(({ executions }) => executions[0]?.by === 'poller').length,
    approvedNotDone: notDone.filter(({ sort, recorded }) => sort.needsApproval && recorded.includes('approved')).length,
    givenBack: lost.filter(({ recorded }) => recorded.includes('interrupted')).length,
    refused: notDone.filter(({ sort }) => sort.meets === 'outage at start').length,
    ranAsRepeat: notDone.filter(({ executions }) => executions[0]?.by === 'repeat').length,
    reportedLate: late.filter(({ sort }) => sort.mode !== 'watch').length,
    watchedReportedLate: late.filter(({ sort }) => sort.mode === 'watch').length,
  };
}

function isReportedLate({ sort, executions, recorded }: OutageFacts): boolean {
  if (sort.meets !== 'outage at end') return false;
  return executions.some(({ by, outcome }) => by === 'first call' && recorded.includes(outcome));
}
