import { formatDateValue, readDateValue, type DateValue } from './date-text.ts';
import { readDateWords, type DateWords, type TypedDay, type TypedTime } from './date-words.ts';
import type { Typed } from './typed-number.ts';
import { DAY_MS, findZoneOffset, listMoments, MINUTE_MS, nameZone, parseOffset } from './wall-time.ts';

/** Where and when a person types. */
export interface TypingPlace {
  readonly zone: string | undefined;
  readonly nowMs: number;
}

/**
 * Reads a date such as `12. Januar` or `Jan 12, 2027, 2 pm`, and returns it in the format of the value that it replaces.
 * What the person leaves out, such as the time, stays as it was.
 */
export function parseTypedDate(typed: string, before: number | string, place: TypingPlace): Typed<number | string> {
  const old = readDateValue(before);
  if (old === undefined) return { value: typed };
  const words = readDateWords(typed);
  if ('problem' in words) return words;
  const { time } = words.value;
  if (time !== undefined && !old.hasTime)
    return { problem: 'The tool takes only a day. Type the date without a time.' };
  if (time?.zone !== undefined && !old.isZoned)
    return { problem: `The tool takes no time zone. Type the time without ${time.zone.toUpperCase()}.` };

  const oldWallMs = old.ms + (old.isZoned ? findZoneOffset(old.ms, place.zone) : 0);
  const day = findDay(words.value, startOfDay(oldWallMs), place);
  if ('problem' in day) return day;
  const wallMs = day.value + findTimeOfDay(time, oldWallMs - startOfDay(oldWallMs));
  if (wallMs === oldWallMs && time?.zone === undefined) return { value: before };
  const moment = old.isZoned ? findMoment(wallMs, time?.zone, place.zone) : { value: wallMs };
  if ('problem' in moment) return moment;
  if (moment.value === old.ms) return { value: before };

  const value = writeLike(before, old, moment.value, place.zone);
  // A Unix time before 1973 would be taken for another unit.
  const isReadable = Math.abs((readDateValue(value)?.ms ?? Infinity) - moment.value) < 1_000;
  return isReadable ? { value } : { problem: 'The tool cannot take a date in that year. Check the year.' };
}

function startOfDay(wallMs: number): number {
  return Math.floor(wallMs / DAY_MS) * DAY_MS;
}

/** The page shows no seconds, so a deadline at 23:59:59 keeps them when it moves to another day. */
function findTimeOfDay(time: TypedTime | undefined, oldMs: number): number {
  if (time === undefined) return oldMs;
  if (time.secondsMs !== undefined) return time.minutesMs + time.secondsMs;
  return time.minutesMs === oldMs - (oldMs % MINUTE_MS) ? oldMs : time.minutesMs;
}

function findDay({ day, weekday }: DateWords, oldDayMs: number, { zone, nowMs }: TypingPlace): Typed<number> {
  if (day === undefined) return { value: oldDayMs };
  const todayMs = startOfDay(nowMs + findZoneOffset(nowMs, zone));
  const found = typeof day === 'number' ? { value: todayMs + day * DAY_MS } : completeYear(day, oldDayMs, todayMs);
  if ('problem' in found || weekday === undefined || new Date(found.value).getUTCDay() === weekday) return found;
  const name = new Date(found.value).toLocaleString('en', { weekday: 'long', timeZone: 'UTC' });
  return { problem: `${formatDay(found.value)} is a ${name}. Correct the date or the weekday.` };
}

/**
 * Takes a missing year from the old date. A date in the future stays there: in December, 12 Jan means next year. Asks if
 * another year would be closer to the old date.
 */
function completeYear({ day, month, year }: TypedDay, oldDayMs: number, todayMs: number): Typed<number> {
  const oldYear = new Date(oldDayMs).getUTCFullYear();
  const inYear = (each: number): number => Date.UTC(each, month - 1, day);
  let ms: number;
  if (year === undefined) {
    const isPossible = (each: number): boolean => oldDayMs < todayMs || each >= todayMs;
    const [earlier, same, later] = [inYear(oldYear - 1), inYear(oldYear), inYear(oldYear + 1)];
    ms = isPossible(same) ? same : later;
    const distance = Math.abs(ms - oldDayMs);
    const closer = [earlier, later].find((each) => isPossible(each) && Math.abs(each - oldDayMs) < distance);
    if (closer !== undefined && isDay(ms, day, month) && isDay(closer, day, month))
      return { problem: `The year is ambiguous. Type ${formatDay(closer)} or ${formatDay(ms)}.` };
  } else {
    const century = year.length === 2 ? Math.round((oldYear - Number(year)) / 100) * 100 : 0;
    if (century + Number(year) < 1_000) return { problem: `${year} is not a year. Type one such as ${oldYear}.` };
    ms = inYear(century + Number(year));
  }
  if (isDay(ms, day, month)) return { value: ms };
  if (month < 1 || month > 12) return { problem: `There is no month ${month}. Type the date like 12 Jan 2027.` };
  const monthMs = Date.UTC(new Date(ms - (day - 1) * DAY_MS).getUTCFullYear(), month - 1);
  return { problem: `${formatDay(monthMs).slice('1 '.length)} has no day ${day}. Check the date.` };
}

/** JavaScript would read 31 February as 3 March. */
function isDay(ms: number, day: number, month: number): boolean {
  return new Date(ms).getUTCDate() === day && new Date(ms).getUTCMonth() === month - 1;
}

function formatDay(wallMs: number): string {
  return formatDateValue(new Date(wallMs).toISOString().slice(0, 10), 'UTC') ?? '';
}

const ZONE_LOCALES = ['en-GB', 'en-US', 'en-IN', 'de'];

function findMoment(wallMs: number, typedZone: string | undefined, zone: string | undefined): Typed<number> {
  const offset = typedZone === undefined ? undefined : parseOffset(typedZone);
  if (offset !== undefined) return { value: wallMs - offset };
  const time = new Date(wallMs).toISOString().slice(11, 16);
  const moments = listMoments(wallMs, zone);
  if (moments.length === 0)
    return { problem: `The clocks skip ${time} on ${formatDay(wallMs)}, when summer time starts. Type another time.` };
  const isNamed = (ms: number): boolean =>
    ZONE_LOCALES.some((locale) => nameZone(ms, zone, locale).toLowerCase() === typedZone);
  const [moment, other] = typedZone === undefined ? moments : moments.filter(isNamed);
  if (moment !== undefined && other === undefined) return { value: moment };
  const choices = moments.map((ms) => `${time} ${nameZone(ms, zone)}`).join(' or ');
  const cause =
    typedZone === undefined
      ? `The clocks show ${time} twice on ${formatDay(wallMs)}`
      : `${typedZone.toUpperCase()} is not your time zone on ${formatDay(wallMs)}`;
  return { problem: `${cause}. Type ${choices}.` };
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

/** If the agent wrote the approver's local time, the tool gets her local time again, with the offset of the new day. */
function followSummerTime(offset: string, oldMs: number, ms: number, zone: string | undefined): string {
  const oldOffset = parseOffset(offset);
  if (oldOffset === 0 || oldOffset !== findZoneOffset(oldMs, zone)) return offset;
  const next = findZoneOffset(ms, zone);
  const clock = new Date(Math.abs(next)).toISOString().slice(11, 16);
  return `${next < 0 ? '-' : '+'}${offset.includes(':') ? clock : clock.replace(':', '')}`;
}
