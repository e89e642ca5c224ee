import { readAccess } from './access.ts';
import { share } from './copies.ts';
import { toJson } from './json.ts';
import type { GovernOptions } from './options.ts';
import { explain } from './outage.ts';
import { describeLoss, ReportQueue, type Report } from './report-queue.ts';
import { MAX_BODY_BYTES } from './request.ts';
import { tryTo, type Fields } from './values.ts';
import { warnOnce } from './warnings.ts';

const WATCHED_CALL = 'a watched call';

const queues = new Map<string, ReportQueue>();
// Each copy of this package has its own reports, and `flushReports` sends those of all.
const senders = share('reportSenders', new Set<() => Promise<void>>());

/**
 * Sends the reports of watched calls, and the outcomes that Mandate hasn't confirmed. Only needed before `process.exit`,
 * or before a serverless function returns.
 */
export async function flushReports(): Promise<void> {
  await Promise.all([...senders].map((send) => send()));
}

/** `body` is missing if the call can't be described. */
export function reportWatched(options: GovernOptions, body: Promise<Fields | undefined>): void {
  try {
    const access = readAccess(options);
    const text = body.then((fields) => fields && toJson(fields, MAX_BODY_BYTES)).catch(warnUnrecorded);
    const { retrySeconds } = options;
    getQueue(access.url, 'watched').send({ access, path: '/watched', text, subject: WATCHED_CALL, retrySeconds });
  } catch (error) {
    warnUnrecorded(error);
  }
}

/** Keeps sending an outcome, or the news that a tool never started, until Mandate answers. */
export function resend(report: Report): void {
  getQueue(report.access.url, 'outcomes').resend(report);
}

export function warnUnrecorded(reason: unknown): undefined {
  warnOnce(describeLoss(WATCHED_CALL, explain(reason)));
}

/** Watched calls have their own queue, so that they can't crowd out outcomes. Their order decides which are repeats. */
function getQueue(url: string, kind: 'watched' | 'outcomes'): ReportQueue {
  const known = queues.get(`${kind} ${url}`);
  if (known !== undefined) return known;
  // Not every runtime has this event.
  if (queues.size === 0) tryTo(() => process.once('exit', warnOfUnsent));
  const queue = new ReportQueue({ isOrdered: kind === 'watched' });
  queues.set(`${kind} ${url}`, queue);
  senders.add(() => queue.flush());
  return queue;
}

function warnOfUnsent(): void {
  for (const queue of queues.values()) queue.dropAll('the process ended before Mandate answered.');
}
