import { formatDateValue, readDateValue, type DateValue } from './date-text.ts';
import type { Typed } from './typed-number.ts';
import { DAY_MS, findZoneOffset, listMoments, MINUTE_MS, parseOffset } from './wall-time.ts';

// A picker takes 27 for the year 27.
const EARLIEST_MS = Date.parse('1000-01-01');
const WRONG_YEAR = { problem: 'The tool cannot take a date in that year. Check the year.' };

/**
 * Returns the value of an `<input>` of the type `date` or `datetime-local`. It's empty outside of the years 1 to 9999,
 * as for 9999-12-31T23:59Z in Berlin, because a browser would change such a value, and that would count as an edit.
 */
export function toPickerText(date: DateValue, zone: string | undefined): string {
  const iso = new Date(toWallTime(date, zone)).toISOString();
  if (!/^(?!0000)\d{4}-/.test(iso)) return '';
  return iso.slice(0, date.hasTime ? 'yyyy-mm-ddThh:mm'.length : 'yyyy-mm-dd'.length);
}

/** Reads the value of a date picker, and returns it in the format of the value that it replaces. */
export function parsePickedDate(
  text: string,
  before: number | string,
  zone: string | undefined,
): Typed<number | string> {
  const old = readDateValue(before);
  const picked = readDateValue(text);
  if (old === undefined || picked === undefined || picked.isZoned || picked.hasTime !== old.hasTime)
    return { problem: old?.hasTime ? 'Choose a date and a time.' : 'Choose a date.' };
  if (picked.ms < EARLIEST_MS) return WRONG_YEAR;

  const oldWallMs = toWallTime(old, zone);
  const wallMs = keepSeconds(picked.ms, oldWallMs);
  if (wallMs === oldWallMs) return { value: before };
  const ms = old.isZoned ? findMoment(wallMs, old.ms, zone) : wallMs;
  if (ms === undefined)
    return { problem: `The clocks skip ${formatDateValue(text, zone)}, when summer time starts. Choose another time.` };

  const value = writeLike(before, old, ms, zone);
  // A Unix time before 1973 would be taken for another unit.
  const isReadable = Math.abs((readDateValue(value)?.ms ?? Infinity) - ms) < 1_000;
  return isReadable ? { value } : WRONG_YEAR;
}

function toWallTime({ ms, isZoned }: DateValue, zone: string | undefined): number {
  return isZoned ? ms + findZoneOffset(ms, zone) : ms;
}

/** The picker shows no seconds, so a deadline at 23:59:59 keeps them when it moves to another day. */
function keepSeconds(pickedMs: number, oldMs: number): number {
  const oldMinuteMs = Math.floor(oldMs / MINUTE_MS) * MINUTE_MS;
  const isSameTimeOfDay = (pickedMs - oldMinuteMs) % DAY_MS === 0;
  return isSameTimeOfDay ? pickedMs + (oldMs - oldMinuteMs) : pickedMs;
}

/** When summer time ends, the clocks show an hour twice. The time then keeps the offset of the one that it replaces. */
function findMoment(wallMs: number, oldMs: number, zone: string | undefined): number | undefined {
  const moments = listMoments(wallMs, zone);
  const withOldOffset = wallMs - findZoneOffset(oldMs, zone);
  return moments.includes(withOldOffset) ? withOldOffset : moments[0];
}

function writeLike(before: number | string, old: DateValue, ms: number, zone: string | undefined): number | string {
  if (typeof before === 'number') return before === old.ms ? ms : Math.floor(ms / 1_000);
  const offset = old.offset === undefined ? '' : followSummerTime(old.offset, old.ms, ms, zone);
  const iso = new Date(ms + (parseOffset(offset) ?? 0)).toISOString();
  if (!old.hasTime) return iso.slice(0, 10);
  const oldTime = before.slice(11, before.length - offset.length);
  const length = Math.max(oldTime.length, ms % MINUTE_MS === 0 ? 0 : 'hh:mm:ss'.length);
  return `${iso.slice(0, 10)}${before[10]}${iso.slice(11, -1).padEnd(length, '0').slice(0, length)}${offset}`;
}

/** If the agent wrote the approver's local time, the tool gets their local time again, with the offset of the new day. */
function followSummerTime(offset: string, oldMs: number, ms: number, zone: string | undefined): string {
  const oldOffset = parseOffset(offset);
  if (oldOffset === 0 || oldOffset !== findZoneOffset(oldMs, zone)) return offset;
  const next = findZoneOffset(ms, zone);
  const clock = new Date(Math.abs(next)).toISOString().slice(11, 16);
  return `${next < 0 ? '-' : '+'}${offset.includes(':') ? clock : clock.replace(':', '')}`;
}
