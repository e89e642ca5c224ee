import { DAYS_OF_WEEK, MONTHS, type CalendarSpec, type ScheduleSpec } from '@temporalio/client';
import { Cron } from 'croner';
import { findClosestName } from '../../values/closest-name.ts';
import { createFault } from '../../contract/issues.ts';
import { ownValue } from '../../values/own-value.ts';
import { createInvalidInputError } from '../error.ts';
import { listClockChanges } from './clock-changes.ts';

const NICKNAMES: Readonly<Partial<Record<string, string>>> = {
  '@hourly': '0 * * * *',
  '@daily': '0 0 * * *',
  '@midnight': '0 0 * * *',
  '@weekly': '0 0 * * 0',
  '@monthly': '0 0 1 * *',
  '@yearly': '0 0 1 1 *',
  '@annually': '0 0 1 1 *',
};

const FIELDS = ['minute', 'hour', 'day of month', 'month', 'day of week'];

/** Converts a crontab line to Temporal's format. Throws `InvalidInput` if it is invalid or never matches. */
export function parseScheduleTimes(cron: string, timeZone = 'UTC', now = new Date()): ScheduleSpec {
  const zone = parseTimeZone(timeZone);
  // `@every` is an extension by Temporal, which drops its text. A calendar in the past keeps the text.
  if (cron.startsWith('@every ')) return { cronExpressions: [cron], calendars: [{ year: 2000, comment: cron }] };
  const fields = parseCronFields(cron);
  const runs = parseCron(fields, cron, zone);
  if (runs.nextRun(now) === null)
    throw createCronError(`the crontab line ${JSON.stringify(cron)} never matches; correct the day or the month`);
  return {
    calendars: toCalendarSpecs(fields).map((calendar) => ({ ...calendar, comment: cron })),
    ...createClockChangeCorrections(fields, runs, zone, now),
    timezone: zone,
  };
}

function createCronError(message: string): Error {
  return createInvalidInputError([createFault(['cron'], message)]);
}

function parseCronFields(cron: string): readonly string[] {
  const zone = /^\s*(?:CRON_)?TZ=(\S+)\s+(.*)$/.exec(cron);
  if (zone !== null) {
    throw createCronError(`a crontab line must not set the time zone; write "${zone[2]}" and --time-zone ${zone[1]}`);
  }
  const fields = (ownValue(NICKNAMES, cron.trim().toLowerCase()) ?? cron).trim().split(/\s+/);
  if (fields.length !== FIELDS.length) {
    const message = `a crontab line must have 5 fields (${FIELDS.join(', ')}), given ${JSON.stringify(cron)}`;
    throw createCronError(
      fields.length === 6 ? `${message}; write "${fields.slice(1).join(' ')}" without the seconds` : message,
    );
  }
  // Other cron implementations also allow L, W, # and ?.
  const names = new RegExp([...MONTHS, ...DAYS_OF_WEEK].map((name) => name.slice(0, 3)).join('|'), 'gi');
  const other = fields.findIndex((field) => !/^[\d*,/-]+$/.test(field.replaceAll(names, '0')));
  if (other === -1) return fields;
  throw createCronError(
    `the ${FIELDS[other]} in a crontab line must be numbers, names, *, lists, ranges or steps, given "${fields[other]}"`,
  );
}

function parseCron(fields: readonly string[], cron: string, timezone: string): Cron {
  try {
    return new Cron(fields.join(' '), {
      timezone,
      mode: '5-part',
      sloppyRanges: true,
      // As in crontab(5): either day matches, unless one of the fields starts with a star.
      domAndDow: !matchesEitherDay(fields),
      fixedTimeRule: 'no-wildcard',
    });
  } catch (cause) {
    const why = (cause as Error).message.replace(/^\w+: /, '');
    throw createCronError(
      `a crontab line must have times such as "0 3 * * SUN", given ${JSON.stringify(cron)}: ${why}`,
    );
  }
}

function matchesEitherDay([, , dayOfMonth = '*', , dayOfWeek = '*']: readonly string[]): boolean {
  return !dayOfMonth.startsWith('*') && !dayOfWeek.startsWith('*');
}

/** For each value of a field, a time in January 2000, which has 31 days and starts on a Saturday. */
const VALUES: readonly (readonly [number, (value: number) => number])[] = [
  [60, (minute) => Date.UTC(2000, 0, 1, 0, minute)],
  [24, (hour) => Date.UTC(2000, 0, 1, hour)],
  [31, (day) => Date.UTC(2000, 0, 1 + day)],
  [12, (month) => Date.UTC(2000, month, 1)],
  [7, (weekday) => Date.UTC(2000, 0, 2 + weekday)],
];

function toCalendarSpecs(fields: readonly string[]): CalendarSpec[] {
  const [minute = [], hour = [], day = [], month = [], weekday = []] = VALUES.map(([count, timeOf], index) => {
    const alone = parseCron(
      FIELDS.map((_, other) => (other === index ? (fields[index] ?? '*') : '*')),
      fields.join(' '),
      'UTC',
    );
    return Array.from({ length: count }, (_, value) => value).filter((value) => alone.match(new Date(timeOf(value))));
  });
  const common = { minute, hour, month: month.map((index) => MONTHS[index] ?? 'JANUARY') };
  const dayOfMonth = day.map((index) => index + 1);
  const dayOfWeek = weekday.map((index) => DAYS_OF_WEEK[index] ?? 'SUNDAY');
  // Temporal requires both days to match.
  if (matchesEitherDay(fields))
    return [
      { ...common, dayOfMonth },
      { ...common, dayOfWeek },
    ];
  return [{ ...common, dayOfMonth, dayOfWeek }];
}

// Time zones change their rules, so later corrections would be guesses. Saving a schedule again renews them.
const CORRECTED_YEARS = 10;

/**
 * Corrects runs at clock changes. Temporal skips a local time that does not exist in spring, and runs twice at one
 * that exists twice in autumn. As in cron, the first moves to the end of the gap, and the second runs once.
 */
function createClockChangeCorrections(
  fields: readonly string[],
  runs: Cron,
  zone: string,
  now: Date,
): Pick<ScheduleSpec, 'skip' | 'intervals'> {
  const matches = parseCron(fields, fields.join(' '), 'UTC');
  const skip: CalendarSpec[] = [];
  const instants = new Set<number>();
  const isScheduledAt = (instant: number): boolean => runs.nextRun(new Date(instant - 1_000))?.getTime() === instant;
  for (const { at, before, after } of listClockChanges(zone, now, CORRECTED_YEARS)) {
    const isGap = after > before;
    // Hourly runs need no fixed time of day, and a run that is due right after the gap anyway must not run twice.
    if (isGap && (!isScheduledAt(at) || matches.match(new Date(at + after)))) continue;
    const [from, to] = [at + Math.min(before, after), at + Math.max(before, after)];
    for (let local = from; local < to; local += 60_000) {
      if (!matches.match(new Date(local)) || (!isGap && isScheduledAt(local - after))) continue;
      skip.push(toSingleTimeSpec(local));
      // `skip` removes both times, to the second.
      instants.add(isGap ? at : local - before + 1_000);
    }
  }
  // Temporal supports single times only as intervals counted from 1970, so the next one is decades away.
  return { skip, intervals: [...instants].map((every) => ({ every })) };
}

function toSingleTimeSpec(local: number): CalendarSpec {
  const time = new Date(local);
  return {
    year: time.getUTCFullYear(),
    month: MONTHS[time.getUTCMonth()] ?? 'JANUARY',
    dayOfMonth: time.getUTCDate(),
    hour: time.getUTCHours(),
    minute: time.getUTCMinutes(),
  };
}

// Node accepts PST and IST too, but Temporal only the abbreviations that are in the time zone database.
const ABBREVIATION = /^(?!EST|MST|HST|CET|MET|EET|WET|PRC|ROC|ROK)[A-Z]{3}$/i;

function parseTimeZone(input: string): string {
  try {
    const known = new Intl.DateTimeFormat('en-US', { timeZone: input }).resolvedOptions().timeZone;
    if (ABBREVIATION.test(input) && known.includes('/')) {
      const message = `the time zone must be a name such as Europe/Berlin, given ${JSON.stringify(input)}; an abbreviation can mean several places`;
      throw createInvalidInputError([createFault(['timeZone'], message)]);
    }
    // Temporal requires the canonical spelling, but also accepts older names.
    if (!/^[+-]/.test(input))
      return known.toLowerCase() === input.toLowerCase() || !/[A-Z]/.test(input) ? known : input;
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
  }
  const zones = Intl.supportedValuesOf('timeZone');
  const place = input.toLowerCase().replaceAll(' ', '_');
  const meant = zones.find((zone) => zone.toLowerCase().endsWith(`/${place}`)) ?? findClosestName(input, zones);
  const advice =
    meant === undefined
      ? 'find the name in https://en.wikipedia.org/wiki/List_of_tz_database_time_zones'
      : `did you mean ${meant}?`;
  throw createInvalidInputError([
    createFault(
      ['timeZone'],
      `the time zone must be a name such as Europe/Berlin, given ${JSON.stringify(input)}; ${advice}`,
    ),
  ]);
}
