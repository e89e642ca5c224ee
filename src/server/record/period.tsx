import { isCalendarDay } from '../../contract/date.ts';
import { quoteInvalidValue } from '../../values/plain-text.ts';
import { DAY_MS, findZoneOffset } from '../../values/wall-time.ts';
import type { Period } from '../../store/agent/actions.ts';
import type { Clock } from '../frame/clock.ts';
import type { Html } from '../frame/icon.tsx';
import { Notice } from '../frame/message.tsx';

/** The period that a page shows. Without `from` or `to`, it has no start or no end. */
export interface ShownPeriod {
  /** ISO 8601, UTC. */
  readonly from?: string;
  readonly to?: string;
  /** Follows "Actions" or "Entries", for example `in the last 7 days`. */
  readonly text: string;
  /** The same period as parameters for links and forms. */
  readonly query: Readonly<Record<'period' | 'from' | 'to', string>>;
  /** Says which parameter was invalid and is ignored. */
  readonly problem?: string | undefined;
}

const LENGTHS = { '24h': DAY_MS, '7d': 7 * DAY_MS, '30d': 30 * DAY_MS } as const;
type Length = keyof typeof LENGTHS;

export const PERIOD_LABELS: Readonly<Record<Length, string>> = { '24h': '24 hours', '7d': '7 days', '30d': '30 days' };

/**
 * Returns the period in a page's query. Dates take precedence over a length, and are days in the viewer's time zone.
 */
export function parsePeriodQuery(
  { period = '', from = '', to = '' }: Readonly<Partial<Record<string, string | undefined>>>,
  clock: Clock,
  defaultLength: Length | '' = '',
): ShownPeriod {
  const { nowMs, zone } = clock;
  if (isInstant(from) && to === '')
    return { from, text: `since ${clock.formatDateTime(from)}`, query: { period: '', from, to } };
  const problem = findProblem(period, from, to);
  const [first, last] = [getDayStart(from, zone), getDayStart(nextDay(to), zone)];
  if (first !== undefined || last !== undefined) {
    const dates = { from: first === undefined ? '' : from, to: last === undefined ? '' : to };
    return {
      ...(first !== undefined && { from: first }),
      ...(last !== undefined && { to: last }),
      text: [dates.from && `from ${dates.from}`, dates.to && `to ${dates.to}`].filter(Boolean).join(' '),
      query: { period: '', ...dates },
      problem,
    };
  }
  const length = Object.hasOwn(LENGTHS, period) ? (period as Length) : period === 'all' ? '' : defaultLength;
  const query = { period: length, from: '', to: '' };
  if (length === '') return { text: '', query, problem };
  return {
    from: new Date(nowMs - LENGTHS[length]).toISOString(),
    text: `in the last ${PERIOD_LABELS[length]}`,
    query,
    problem,
  };
}

/** The overview's links start where its chart does. */
function isInstant(text: string): boolean {
  return new Date(text).toJSON() === text;
}

function findProblem(period: string, from: string, to: string): string | undefined {
  const date = [from, to].find((each) => each !== '' && !isCalendarDay(each));
  if (date !== undefined) return `The date ${quoteInvalidValue(date)} does not exist. Enter a day such as 2026-12-24.`;
  const periods = [...Object.keys(LENGTHS), 'all'];
  if (period === '' || periods.includes(period)) return undefined;
  return `The period ${quoteInvalidValue(period)} is unknown. Use one of: ${periods.join(', ')}.`;
}

/** Returns a period with values for the missing start or end. */
export function toPeriodWithBounds({ from = '', to = '9999' }: ShownPeriod): Period {
  return { from, to };
}

interface PickerProps {
  readonly action: string;
  readonly shown: ShownPeriod;
  /** Other parameters of the page, which links keep. */
  readonly others?: Readonly<Record<string, string>>;
  /** Whether to offer all times too. */
  readonly hasAll?: boolean;
}

/** Shows links for the usual periods. */
export function PeriodTabs({ action, shown, others = {}, hasAll = false }: PickerProps): Html {
  const { period, from, to } = shown.query;
  const isCurrentPeriod = (length: string): boolean => from === '' && to === '' && period === length;
  const createPeriodUrl = (length: string): string => {
    const given = Object.entries({ ...others, period: length }).filter(([, value]) => value !== '');
    return `${action}?${new URLSearchParams(given).toString()}`;
  };
  return (
    <>
      {shown.problem !== undefined && <Notice isBad>{`${shown.problem} This filter was ignored.`}</Notice>}
      <nav class="tabs" aria-label="Period">
        {hasAll && (
          <a href={createPeriodUrl('all')} aria-current={isCurrentPeriod('') ? 'page' : undefined}>
            All time
          </a>
        )}
        {Object.entries(PERIOD_LABELS).map(([length, label]) => (
          <a href={createPeriodUrl(length)} aria-current={isCurrentPeriod(length) ? 'page' : undefined}>
            {label}
          </a>
        ))}
      </nav>
    </>
  );
}

export function DateFields({ shown: { query } }: Pick<PickerProps, 'shown'>): Html {
  return (
    <>
      <label>
        From <input type="date" name="from" value={query.from} />
      </label>
      <label>
        To <input type="date" name="to" value={query.to} />
      </label>
    </>
  );
}

function nextDay(date: string): string {
  return isCalendarDay(date) ? new Date(Date.parse(`${date}T00:00:00Z`) + DAY_MS).toISOString().slice(0, 10) : '';
}

/** Returns the start of a day such as `2026-12-24` in a time zone, or undefined for other text. */
export function getDayStart(date: string, zone: string | undefined): string | undefined {
  if (!isCalendarDay(date)) return undefined;
  const utcMs = Date.parse(`${date}T00:00:00Z`);
  // The offset may change between midnight in UTC and midnight in the zone.
  const guess = utcMs - findZoneOffset(utcMs, zone);
  return new Date(utcMs - findZoneOffset(guess, zone)).toISOString();
}
