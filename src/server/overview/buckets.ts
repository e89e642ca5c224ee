import type { Period } from '../../store/agent/actions.ts';
import { SLOT_MS } from '../../store/overview/tallies.ts';
import type { Clock } from '../frame/clock.ts';
import { getDayStart } from '../record/period.tsx';

/** An hour or a day of a chart. */
export interface Bucket extends Period {
  /** For example `14:00` or `24 Dec`. */
  readonly label: string;
}

export interface Buckets {
  readonly unit: 'Hour' | 'Day';
  /** The same time as the query of a page. */
  readonly query: string;
  /** The last one contains the present. */
  readonly current: readonly Bucket[];
  /** The same time before them, which ends as far into its last hour or day as the present is. */
  readonly previous: Period;
}

const HOUR = 3_600_000;
const DAY = 24 * HOUR;

/** Splits the last days, including today, in the viewer's time zone. One day is split into 24 hours. */
export function splitPeriod(days: number, { nowMs, zone }: Clock): Buckets {
  const format = (options: Intl.DateTimeFormatOptions): Intl.DateTimeFormat =>
    new Intl.DateTimeFormat('en-GB', { ...options, ...(zone !== undefined && { timeZone: zone }) });
  const [day, month, year] = format({ day: '2-digit', month: '2-digit', year: 'numeric' }).format(nowMs).split('/');
  const todayMs = Date.parse(`${year}-${month}-${day}T00:00:00Z`);
  const startOf = (offset: number): number =>
    Date.parse(getDayStart(toIso(todayMs + offset * DAY).slice(0, 10), zone) ?? '');
  const isHourly = days === 1;
  const hourMs = nowMs - ((nowMs - startOf(0) + DAY) % HOUR);
  const starts = isHourly
    ? Array.from({ length: 25 }, (_, index) => hourMs + (index - 23) * HOUR)
    : Array.from({ length: days + 1 }, (_, index) => startOf(index + 1 - days));
  const labels = format(isHourly ? { timeStyle: 'short' } : { day: 'numeric', month: 'short' });
  const current = starts.slice(1).map((toMs, index) => {
    const fromMs = starts[index] ?? toMs;
    // Noon, because midnight does not exist on some days.
    return { from: toIso(fromMs), to: toIso(toMs), label: labels.format(fromMs + (isHourly ? 0 : DAY / 2)) };
  });
  const [firstMs = nowMs] = starts;
  const previous = { from: toIso(firstMs - days * DAY), to: toIso(Math.ceil(nowMs / SLOT_MS) * SLOT_MS - days * DAY) };
  // The first bar starts at a full hour, so "the last 24 hours" would list more than was counted.
  const query = `from=${isHourly ? toIso(firstMs) : toIso(todayMs + (1 - days) * DAY).slice(0, 10)}`;
  return { unit: isHourly ? 'Hour' : 'Day', query, current, previous };
}

function toIso(ms: number): string {
  return new Date(ms).toISOString();
}
