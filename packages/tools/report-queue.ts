import type { Access } from './access.ts';
import { NoRouteError } from './errors.ts';
import { explain, OutageError } from './outage.ts';
import { DEFAULT_RETRY_MS, sendOnce } from './request.ts';
import { settlesWithin } from './shared/settles-within.ts';
import { unref } from './values.ts';
import { warn, warnOfCall } from './warnings.ts';

export interface Report {
  readonly access: Access;
  readonly path: string;
  /** The JSON to send. That of a watched call waits for its facts, and is missing if the call can't be described. */
  readonly text: string | Promise<string | undefined>;
  /** The same without the tool's result, in case that is refused or doesn't fit. */
  readonly bareText?: string | undefined;
  /** Names the report in warnings, such as `the outcome of action 7`. */
  readonly subject: string;
  readonly retrySeconds?: number | undefined;
}

interface Entry extends Omit<Report, 'text'> {
  readonly giveUpAt: number;
  readonly text: Promise<string | undefined>;
  bytes: number;
}

const MAX_REPORTS = 10_000;
const MAX_BYTES = 64 * 1_024 * 1_024;
const KEEP_MS = 3_600_000;
const FIRST_DELAY_MS = 500;
const LONGEST_DELAY_MS = 5_000;
// A program that ends waits this long for a server that stays silent.
const PATIENCE_MS = 4_000;

/** The reports for one server, which are sent one at a time. Resending them never keeps the process alive. */
export class ReportQueue {
  private readonly isOrdered: boolean;
  private readonly entries = new Set<Entry>();
  private bytes = 0;
  private answers = 0;
  /** Set from the first failure until the queue is empty. */
  private delayMs: number | undefined;
  private lastWarning = '';
  private timer: ReturnType<typeof setTimeout> | undefined;
  private backgroundTry: AbortController | undefined;
  private flushing: Promise<void> | undefined;
  private sending: Promise<void> | undefined;

  constructor({ isOrdered }: { readonly isOrdered: boolean }) {
    this.isOrdered = isOrdered;
  }

  /** Sends a new report. A program that ends waits for this first try. */
  send(report: Report): void {
    this.add(report);
    void this.sendWhileAnswered();
  }

  /** Takes a report that Mandate hasn't answered. */
  resend(report: Report): void {
    this.add(report);
    if (this.delayMs === undefined) this.scheduleRetry();
  }

  /** Sends the reports now, and waits for as long as Mandate keeps answering. */
  flush(): Promise<void> {
    if (this.delayMs === undefined) return this.startSending();
    return (this.flushing ??= this.restart().finally(() => (this.flushing = undefined)));
  }

  dropAll(reason: string): void {
    for (const entry of this.entries) this.drop(entry, reason);
  }

  private async restart(): Promise<void> {
    if (this.backgroundTry !== undefined) {
      // Its connection may be dead, although Mandate is back.
      this.backgroundTry.abort();
      await settlesWithin(this.startSending(), PATIENCE_MS);
    }
    await this.sendWhileAnswered();
  }

  private async sendWhileAnswered(): Promise<void> {
    const sending = this.startSending();
    if (this.delayMs === undefined) return sending;
    for (let answers = -1; answers < this.answers;) {
      answers = this.answers;
      if (await settlesWithin(sending, PATIENCE_MS)) return;
    }
  }

  private add(report: Report): void {
    const text = Promise.resolve(report.text).then((given) => given && this.reserveRoom(entry, given));
    const keepMs = Math.max(KEEP_MS, (report.retrySeconds ?? 0) * 1_000);
    const entry: Entry = { ...report, text, bytes: 0, giveUpAt: Date.now() + keepMs };
    if (this.entries.size < MAX_REPORTS) this.entries.add(entry);
    else this.drop(entry, `${MAX_REPORTS} reports are already waiting.`);
  }

  /** Returns the text that fits into the queue, if any. */
  private reserveRoom(entry: Entry, text: string): string | undefined {
    if (!this.entries.has(entry)) return undefined;
    const bytes = new TextEncoder().encode(text).length;
    if (this.bytes + bytes <= MAX_BYTES) {
      entry.bytes = bytes;
      this.bytes += bytes;
      return text;
    }
    const reason = `the waiting reports would exceed ${MAX_BYTES / 1_024 ** 2} MB.`;
    if (entry.bareText === undefined) this.drop(entry, reason);
    else warn(`${entry.subject} is kept without its result: ${reason}`);
    return entry.bareText;
  }

  private startSending(): Promise<void> {
    return (this.sending ??= Promise.resolve().then(() => this.sendAll()));
  }

  private async sendAll(): Promise<void> {
    for (const entry of this.entries) {
      try {
        await this.deliver(entry);
      } catch (error) {
        if (isUnanswered(error)) {
          this.keep(entry, error);
          break;
        }
        warnOfCall(describeLoss(entry.subject, explain(error)));
      }
      this.remove(entry);
      this.answers += 1;
    }
    this.sending = undefined;
    if (this.entries.size > 0) this.scheduleRetry();
    else this.delayMs = undefined;
  }

  private async deliver(entry: Entry): Promise<void> {
    const { access, path, bareText, retrySeconds = 0 } = entry;
    const text = await entry.text;
    if (text === undefined) return;
    const isBackground = this.delayMs !== undefined;
    const timeoutMs = Math.max(isBackground ? DEFAULT_RETRY_MS : PATIENCE_MS, retrySeconds * 1_000);
    if (isBackground) this.backgroundTry = new AbortController();
    const sending = { timeoutMs, isBackground, signal: this.backgroundTry?.signal };
    try {
      await sendOnce(access, path, text, sending);
    } catch (error) {
      if (isUnanswered(error) || bareText === undefined) throw error;
      await sendOnce(access, path, bareText, sending);
    } finally {
      this.backgroundTry = undefined;
    }
  }

  private keep(failed: Entry, error: unknown): void {
    if (this.delayMs === undefined) this.warn(describeResending(failed.subject, error));
    // One report that always fails must not hold up the others.
    if (!this.isOrdered && this.entries.delete(failed)) this.entries.add(failed);
    const now = Date.now();
    for (const entry of this.entries)
      if (now >= entry.giveUpAt) this.drop(entry, "Mandate hasn't answered for an hour.");
  }

  private scheduleRetry(): void {
    this.delayMs = this.delayMs === undefined ? FIRST_DELAY_MS : Math.min(2 * this.delayMs, LONGEST_DELAY_MS);
    clearTimeout(this.timer);
    this.timer = setTimeout(() => void this.startSending(), this.delayMs);
    unref(this.timer);
  }

  private drop(entry: Entry, reason: string): void {
    this.remove(entry);
    // A try may have arrived, although its answer didn't.
    this.warn(`${entry.subject} may not be recorded: ${reason}`);
  }

  /** One line stands for all the watched calls that an outage loses. */
  private warn(text: string): void {
    if (text !== this.lastWarning) warn(text);
    this.lastWarning = text;
  }

  private remove(entry: Entry): void {
    if (this.entries.delete(entry)) this.bytes -= entry.bytes;
  }
}

/** Some proxies answer 404 while Mandate is down. */
export function isUnanswered(error: unknown): boolean {
  return error instanceof OutageError || error instanceof NoRouteError;
}

export function describeResending(subject: string, error: unknown): string {
  return `${subject} is not confirmed yet, and is resent in the background: ${explain(error)}`;
}

export function describeLoss(subject: string, reason: string): string {
  return `${subject} is not recorded: ${reason}`;
}
