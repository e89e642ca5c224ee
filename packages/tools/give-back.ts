import { readAccess } from './access.ts';
import type { Asking } from './call.ts';
import { stringify } from './json.ts';
import { isUnanswered, type Report } from './report-queue.ts';
import { resend } from './reports.ts';
import { sendOnce } from './request.ts';

// An attempt whose answer was lost may hold a claim. Unless Mandate learns that the tool never started, the outcome
// becomes unknown.

/** Waits for a first try, because the process may end right after the call. */
export async function giveBack(asking: Asking): Promise<void> {
  const report = toReport(asking);
  await sendOnce(report.access, report.path, report.text, { timeoutMs: 1_000 }).catch((error: unknown) => {
    if (isUnanswered(error)) resend(report);
  });
}

export function giveBackLater(asking: Asking): void {
  resend(toReport(asking));
}

function toReport({ options, call, described, attempt }: Asking): Report & { readonly text: string } {
  const text = stringify({ ...described, attempt, unstarted: true });
  const subject = `the report that ${call.tool} never started (session ${String(described['session'])})`;
  return { access: readAccess(options), path: '', text, subject };
}
