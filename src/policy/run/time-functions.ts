import { findZoneOffset, isZone } from '../../values/wall-time.ts';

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

export function checkTimeZone(zone: string): string | undefined {
  return isZone(zone)
    ? undefined
    : `the time zone ${JSON.stringify(zone)} is unknown; write a name such as Europe/Berlin or UTC`;
}

/**
 * Returns the time that shows in UTC what a clock in the zone shows. The CEL library goes through this machine's own
 * zone, and is an hour off when that one changes to summer time.
 */
export function toWallClock(time: Date, zone: string): Date {
  if (!isZone(zone)) throw new Error(checkTimeZone(zone));
  return new Date(time.getTime() + findZoneOffset(time.getTime(), zone));
}
