import { readConfig } from '../../config/config.ts';
import { isCalendarDay } from '../../contract/date.ts';
import type { DecisionCounts, PeriodReport } from '../../contract/period-report.ts';
import { CSV_START, toCsvLine } from '../../server/record/csv.ts';
import { findApiCaller } from '../access/api.ts';
import { withVisibleStore } from '../access/store.ts';
import { invalidOption, usageError } from '../errors.ts';
import { formatTable, printAnswer } from '../output.ts';
import { formatAge, formatDuration, formatLocalTime, parsePositiveDurationToMs } from '../times.ts';
import { toIdCell } from '../ids.ts';

export interface PeriodOptions {
  readonly since: string;
  readonly until?: string | undefined;
  readonly format: string;
  readonly json: boolean;
}

const COLUMNS = [
  'type',
  'person',
  'kind',
  'approved',
  'rejected',
  'expired',
  'approvedByTimeout',
  'medianSeconds',
  'longestSeconds',
  'id',
  'title',
  'since',
  'detail',
];

export async function printPeriodReport({ format, json, ...period }: PeriodOptions): Promise<void> {
  const { since, until } = parsePeriod(period);
  const report = await readReport(since, until);
  if (format === 'csv' && !json) process.stdout.write(toCsv(report));
  else printAnswer(json, report, () => toText(report));
}

export function parsePeriod(period: Pick<PeriodOptions, 'since' | 'until'>): Record<'since' | 'until', string> {
  const nowMs = Date.now();
  const since = parseTime('since', period.since, nowMs);
  const until = period.until === undefined ? new Date(nowMs).toISOString() : parseTime('until', period.until, nowMs);
  if (since < until) return { since, until };
  throw usageError(`--since ${period.since} is not before ${period.until ?? 'now'}. Choose an earlier start.`, {
    field: 'since',
  });
}

async function readReport(since: string, until: string): Promise<PeriodReport> {
  const callApi = await findApiCaller(readConfig(process.env));
  if (callApi === undefined) return withVisibleStore((store) => store.readPeriodReport(since, until));
  return callApi('periodReport', {}, { since, until });
}

/** A day begins at local midnight. */
export function parseTime(field: string, text: string, nowMs: number): string {
  if (isCalendarDay(text)) return new Date(`${text}T00:00:00`).toISOString();
  const agoMs = parsePositiveDurationToMs(text);
  if (agoMs !== undefined) return new Date(Math.max(nowMs - agoMs, 0)).toISOString();
  throw invalidOption(field, text, 'use a duration such as 30d, or a day such as 2026-01-31');
}

/** One table, so that a spreadsheet can filter it by its first column. */
export function toCsv({ people, kinds, open }: PeriodReport): string {
  const rows: Partial<Record<string, string | number>>[] = [
    ...people.map((row) => ({ type: 'person', ...row })),
    ...kinds.map((row) => ({ type: 'kind', ...row })),
    ...open.map((row) => ({ ...row })),
  ];
  return CSV_START + [COLUMNS, ...rows.map((row) => COLUMNS.map((name) => row[name] ?? ''))].map(toCsvLine).join('');
}

function toText({ since, until, people, kinds, open }: PeriodReport): string {
  const head = ['approved', 'rejected', { text: 'median time', short: 'median' }, 'longest'];
  const byTimeout = { text: 'approved by timeout', short: 'by timeout' };
  const cells = ({ approved, rejected, medianSeconds, longestSeconds }: DecisionCounts): string[] => [
    String(approved),
    String(rejected),
    ...[medianSeconds, longestSeconds].map((seconds) => (seconds === undefined ? '' : formatDuration(seconds * 1_000))),
  ];
  const byPerson = people.map((row) => [row.person, row.kind, ...cells(row)]);
  const byKind = kinds.map((row) => [row.kind, ...cells(row), String(row.expired), String(row.approvedByTimeout)]);
  const items = open.map(({ type, id, kind, title, since: began, detail }) => [
    type,
    toIdCell(id),
    kind,
    formatAge(began),
    title,
    detail,
  ]);
  return [
    `From ${formatLocalTime(since)} to ${formatLocalTime(until)}`,
    `Decisions by person\n${formatTable(['person', 'kind', ...head], byPerson, 'None.')}`,
    `Decisions and expiries by kind\n${formatTable(['kind', ...head, 'expired', byTimeout], byKind, 'None.')}`,
    `Open now\n${formatTable(['type', 'id', 'kind', 'age', 'title', 'detail'], items, 'Nothing.')}`,
  ].join('\n\n');
}
