import { canonicalize } from '../../contract/canonical.ts';
import type { ReportDifference, UncheckedColumn, UncheckedReason } from '../../contract/verification.ts';
import { isRedacted, REDACTED, redactSecrets, redactSecretsIn } from '../../values/secrets.ts';
import { truncate } from '../../values/truncate.ts';

/** When something happened. Up to 0.4.0, entries only have the time at which they were written. */
export interface RecordedTime {
  readonly exact: string | undefined;
  readonly written: string;
  /** When the request's first entry was written. */
  readonly opened: string;
}

// An entry is usually written this soon after its event.
const PROMPT_MS = 5_000;
// Covers wrong clocks, and a laptop that falls asleep before it saves a call.
const SLACK_MS = 86_400_000;
const MAX_SHOWN = 200;

/** Collects what the comparison of one row finds. */
export class RowCheck {
  readonly differences: ReportDifference[] = [];
  readonly unchecked: UncheckedColumn[] = [];
  private readonly requestId: string;

  constructor(requestId: string) {
    this.requestId = requestId;
  }

  /** With an `excuse`, the ledger may not have the current value, so another one is unchecked instead of wrong. */
  expectSame(column: string, reported: unknown, recorded: unknown, excuse?: UncheckedReason): void {
    if (reported === recorded) return;
    const [report, ledger] = [toComparable(reported), toComparable(recorded)];
    if (report === ledger) return;
    // The report and the ledger may have been redacted by different versions.
    const [redactedReport, redactedLedger] = [redactSecretsIn(reported), redactSecretsIn(recorded)];
    if (toComparable(redactedReport) === toComparable(redactedLedger)) return;
    // The ledger keeps a text that has the shape of an ID, while the report redacts it.
    if (typeof recorded === 'string' && redactSecrets(recorded) === reported) return;
    if (isRedacted(recorded) && fitsRedacted(report, ledger)) return this.skip(column, 'redacted');
    this.addDifference(column, redactedReport, redactedLedger, excuse);
  }

  expectTime(column: string, reported: string, time: RecordedTime, excuse?: UncheckedReason): void {
    if (time.exact !== undefined) return this.expectSame(column, reported, time.exact, excuse);
    const [reportedMs, writtenMs] = [Date.parse(reported), Date.parse(time.written)];
    if (Math.abs(reportedMs - writtenMs) <= PROMPT_MS) return;
    // A decision or a deadline is only recorded once a worker runs again, which can be days later.
    const isPossible = reportedMs >= Date.parse(time.opened) - SLACK_MS && reportedMs <= writtenMs + SLACK_MS;
    this.addDifference(column, reported, time.written, excuse ?? (isPossible ? 'earlier_version' : undefined));
  }

  addDifference(column: string, reported: unknown, recorded: unknown, excuse?: UncheckedReason): void {
    if (excuse !== undefined) return this.skip(column, excuse);
    this.differences.push({ requestId: this.requestId, column, report: show(reported), ledger: show(recorded) });
  }

  skip(column: string, reason: UncheckedReason): void {
    if (!this.unchecked.some((each) => each.column === column)) this.unchecked.push({ column, reason });
  }
}

/** The ledger replaces lone surrogates, which signals may contain. */
function toComparable(value: unknown): string {
  const wellFormed = JSON.stringify(value ?? null, (_name, each: unknown) =>
    typeof each === 'string' ? each.replaceAll(/\p{Surrogate}/gu, '\ufffd') : each,
  );
  return canonicalize(JSON.parse(wellFormed));
}

/** Returns whether a text has all the parts that redaction has left of another, in the same order. */
function fitsRedacted(text: string, redacted: string): boolean {
  // A redacted number has become a string.
  const [first = '', ...others] = redacted.replaceAll(`"${REDACTED}"`, REDACTED).split(REDACTED);
  if (!text.startsWith(first) || !text.endsWith(others.at(-1) ?? '')) return false;
  let end = first.length;
  for (const part of others) {
    const start = text.indexOf(part, end);
    if (start === -1) return false;
    end = start + part.length;
  }
  return true;
}

function show(value: unknown): string {
  if (value === undefined || value === '') return 'nothing';
  const text = typeof value === 'string' ? value : JSON.stringify(value);
  return text.length > MAX_SHOWN ? `${truncate(text, MAX_SHOWN)}…` : text;
}
