import { log } from '@temporalio/activity';
import type { LedgerEntry } from '../../contract/ledger.ts';
import type { Notification } from '../../contract/notification.ts';
import { buildReport } from '../../policy/run/report.ts';
import { createReportTables } from '../../policy/run/report-tables.ts';
import type { Store } from '../../store/open.ts';
import { quoteIdForShell } from '../../values/plain-text.ts';

// The command in the message shows the rest.
const MAX_LINES = 50;

/** Adds the report to the notification that a run has ended, with one line for each stage, decision and effect. */
export async function attachRunReport(
  notification: Notification,
  { ledger }: Pick<Store, 'ledger'>,
): Promise<Notification> {
  const { class: its, run, details } = notification;
  const hasEnded = (its === 'run_ended' || its === 'run_failed') && details['status'] !== undefined;
  // A notification about several runs has no single report.
  if (!hasEnded || details['others'] !== undefined) return notification;
  const entries = await ledger.listEntries({ run });
  try {
    return { ...notification, details: { ...details, report: createReportLines(entries).slice(0, MAX_LINES) } };
  } catch (error) {
    // The notification must be sent even if the ledger of the run cannot be read.
    log.warn(
      `the notification about run ${run} has no report; print the report with: mandate report ${quoteIdForShell(run)}`,
      {
        run,
        error: String(error),
      },
    );
    return notification;
  }
}

function createReportLines(entries: readonly LedgerEntry[]): string[] {
  return createReportTables(buildReport(entries)).flatMap(({ title, rows }) =>
    rows.map((cells) => `${title}: ${cells.filter((cell) => cell !== '').join(', ')}`),
  );
}
