import { post, RETRY_MS } from './connection.ts';
import { share } from './copies.ts';
import type { GovernOptions } from './options.ts';
import { explain } from './outage.ts';
import { field, unref, type Fields } from './values.ts';
import { warnOnce } from './warnings.ts';

interface Report {
  readonly options: GovernOptions;
  /** Missing if the call cannot be described. */
  readonly body: Promise<Fields | undefined>;
  readonly giveUpAt: number;
}

const MAX_REPORTS = 10_000;
// A program that ends waits this long for a server that stays silent.
const REPORT_SECONDS = 4;
const reports: Report[] = [];
// Each copy of this package has its own reports, and `flushReports` sends those of all.
const senders = share('reportSenders', new Set<() => Promise<void>>());
let sending: Promise<void> | undefined;
let retry: ReturnType<typeof setTimeout> | undefined;

export function addReport(options: GovernOptions, body: Report['body']): void {
  if (reports.length >= MAX_REPORTS) return warnUnrecorded(`${MAX_REPORTS} reports are waiting.`);
  reports.push({ options, body, giveUpAt: Date.now() + (options.retrySeconds ?? 20) * 1_000 });
  senders.add(startSending);
  void startSending();
}

/** Sends the reports of watched calls. Only needed before `process.exit`, or before a serverless function returns. */
export async function flushReports(): Promise<void> {
  await Promise.all([...senders].map((send) => send()));
}

function startSending(): Promise<void> {
  return (sending ??= Promise.resolve().then(sendReports));
}

/** Sends the reports in their order, which decides what counts as a repeat. A retry keeps no program running. */
async function sendReports(): Promise<void> {
  for (let report = reports[0]; report !== undefined; report = reports[0]) {
    const { options, giveUpAt } = report;
    let isAway = false;
    try {
      const body = await report.body;
      const seconds = Math.max(REPORT_SECONDS, options.retrySeconds ?? 0);
      if (body !== undefined) await post({ ...options, retrySeconds: 0 }, '/watched', body, { seconds });
    } catch (error) {
      isAway = field(error, 'status') === 'unreachable';
      warnUnrecorded(error);
    }
    if (!isAway || Date.now() >= giveUpAt) reports.shift();
    if (!isAway) continue;
    clearTimeout(retry);
    if (reports.length > 0) unref((retry = setTimeout(() => void startSending(), RETRY_MS)));
    break;
  }
  sending = undefined;
}

export function warnUnrecorded(reason: unknown): void {
  warnOnce(`a watched call is not recorded: ${explain(reason)}`);
}
