import type { InboxRow } from '../../contract/approval/inbox-row.ts';
import { truncate } from '../../contract/truncate.ts';
import { missingVotesText } from '../../policy/approval/request-text.ts';
import { escapeControls } from '../../policy/plain-text.ts';
import { shortenId } from '../ids.ts';
import { formatTable } from '../output.ts';
import { formatAge, formatDuration } from '../times.ts';

const GAP = 2;
const MAX_PLACE = 18;
const MIN_TITLE = 24;

/** Formats open requests with one line each. Titles are cut to fit the width. */
export function formatInbox(rows: readonly InboxRow[], width: number): string {
  const fixed = [
    { head: 'request', cells: rows.map(({ requestId }) => shortenId(requestId)) },
    { head: 'from', cells: rows.map((row) => shorten(row.repository ?? row.runId ?? '', MAX_PLACE)) },
    { head: 'needs', cells: rows.map((row) => missingVotesText(row).replace(/^1 more$/, '')) },
    { head: 'age', cells: rows.map(({ createdAt }) => keepLargestUnit(formatAge(createdAt))) },
    { head: 'due', cells: rows.map(describeDeadline) },
  ].filter(({ cells }) => cells.some((cell) => cell !== ''));
  const used = fixed.reduce((sum, { head, cells }) => sum + Math.max(...[head, ...cells].map(measure)) + GAP, 0);
  const titles = rows.map(({ priority, title }) =>
    shorten(priority === 'P0' ? `${priority} ${title}` : title, Math.max(MIN_TITLE, width - used)),
  );
  const columns = fixed.toSpliced(1, 0, { head: 'title', cells: titles });
  const lines = rows.map((_, index) => columns.map(({ cells }) => cells[index] ?? ''));
  return formatTable(
    columns.map(({ head }) => head),
    lines,
    '',
  );
}

export function formatTimeLeft(waitsUntil: string): string {
  return `${formatDuration(Date.parse(waitsUntil) - Date.now())} left`;
}

function describeDeadline({ deadline, waitsUntil, overdue }: InboxRow): string {
  if (waitsUntil !== undefined) return 'WAITING NOW';
  if (overdue) return 'OVERDUE';
  return deadline === '' ? '' : `in ${keepLargestUnit(formatDuration(Date.parse(deadline) - Date.now()))}`;
}

function keepLargestUnit(duration: string): string {
  return duration.split(' ', 2).join(' ');
}

function measure(text: string): number {
  return escapeControls(text).length;
}

function shorten(text: string, width: number): string {
  const shown = escapeControls(text);
  return shown.length > width ? `${truncate(shown, width - 1)}…` : shown;
}
