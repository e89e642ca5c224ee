export const TIME_TYPE = 'google.protobuf.Timestamp';

/** The parts of a time that a condition can read, each with an optional time zone. */
export const TIME_FUNCTIONS: readonly string[] = [
  'getFullYear',
  'getMonth',
  'getDate',
  'getDayOfMonth',
  'getDayOfWeek',
  'getHours',
  'getMinutes',
];

/** CEL counts these parts from 0, so a condition with the last number that people count would never hold. */
const COUNTED_FROM_ZERO = new Map<string, readonly [beyond: number, meaning: string]>([
  ['getDayOfWeek', [7, 'Sunday is 0, and Saturday 6']],
  ['getMonth', [12, 'January is 0, and December 11']],
]);

/** Returns why a part of a time never has a value. */
export function checkTimeValue(name: string, value: number): string | undefined {
  const [beyond = Infinity, meaning] = COUNTED_FROM_ZERO.get(name) ?? [];
  return value >= beyond ? `${name} is never ${value}; ${meaning}` : undefined;
}

const FORMATS = new Map<string, Intl.DateTimeFormat>();
const MAX_FORMATS = 100;

function findFormat(timeZone: string): Intl.DateTimeFormat | undefined {
  try {
    const format = FORMATS.get(timeZone) ?? new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' });
    if (FORMATS.size < MAX_FORMATS) FORMATS.set(timeZone, format);
    return format;
  } catch {
    return undefined;
  }
}

export function checkTimeZone(zone: string): string | undefined {
  return findFormat(zone) === undefined
    ? `the time zone ${JSON.stringify(zone)} is unknown; write a name such as Europe/Berlin or UTC`
    : undefined;
}

/**
 * Returns the time that shows in UTC what a clock in the zone shows. The CEL library goes through this machine's own
 * zone, and is an hour off when that one changes to summer time.
 */
export function toWallClock(time: Date, zone: string): Date {
  const text = findFormat(zone)?.format(time);
  if (text === undefined) throw new Error(checkTimeZone(zone));
  const [, sign, hours = 0, minutes = 0] = /GMT([-+−])(\d+):(\d+)/.exec(text) ?? [];
  return new Date(time.getTime() + (sign === '+' ? 1 : -1) * (Number(hours) * 60 + Number(minutes)) * 60_000);
}
