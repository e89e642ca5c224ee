import { quoteInvalidValue } from './plain-text.ts';
import { normalizeTyped, type Typed } from './typed-number.ts';
import { MINUTE_MS } from './wall-time.ts';

export interface TypedDay {
  readonly day: number;
  /** From 1 to 12. */
  readonly month: number;
  /** Two or four digits. */
  readonly year?: string | undefined;
}

export interface TypedTime {
  /** The hours and minutes since midnight. */
  readonly minutesMs: number;
  readonly secondsMs: number | undefined;
  readonly zone: string | undefined;
}

/** The parts of a date that a person has typed. */
export interface DateWords {
  /** A number counts the days from today. */
  readonly day: TypedDay | number | undefined;
  /** 0 is Sunday. */
  readonly weekday: number | undefined;
  readonly time: TypedTime | undefined;
}

const MONTHS = [
  'january januar jänner',
  'february februar feber',
  'march märz maerz marz mrz',
  'april',
  'may mai',
  'june juni',
  'july juli',
  'august',
  'september',
  'october oktober',
  'november',
  'december dezember',
];
const WEEKDAYS = [
  'sunday sonntag',
  'monday montag',
  'tuesday dienstag',
  'wednesday mittwoch',
  'thursday donnerstag',
  'friday freitag',
  'saturday samstag sonnabend',
];
const DAYS_FROM_TODAY = new Map([
  ['yesterday', -1],
  ['gestern', -1],
  ['today', 0],
  ['heute', 0],
  ['tomorrow', 1],
  ['morgen', 1],
  ['übermorgen', 2],
]);

const CLOCK = String.raw`(\d\d?)(?::(\d\d)(?::(\d\d(?:\.\d+)?))?|\.(\d\d)(?= ?(?:uhr|[ap]\.?m))|(?= ?(?:uhr|[ap]\.?m\b)))`;
const ZONE = String.raw`(?:utc|gmt)?[+-]\d[\d:]*|[a-z]{1,5}`;
const TIME = new RegExp(String.raw`(?:^|[ ,]|(?<=\d)t)${CLOCK} ?(?:uhr|([ap])\.?m\.?)? ?(${ZONE})?$`);
const MAX_LENGTH = 100;

/** Splits an English or German date, such as `Jan 12, 2027, 2:05 pm` or `12.1. um 14 Uhr`, into its parts. */
export function readDateWords(typed: string): Typed<DateWords> {
  const given = normalizeTyped(typed);
  if (given === '') return { problem: 'The field is empty. Type a date such as 12 Jan 2027.' };
  const unreadable = { problem: `${quoteInvalidValue(given)} is not a date. Type it like 12 Jan 2027 or 12.1.2027.` };
  if (given.length > MAX_LENGTH) return unreadable;
  const text = given.toLowerCase();
  const clock = TIME.exec(text);
  const time = clock === null ? undefined : readTime(clock);
  if (clock !== null && time === undefined)
    return { problem: `${quoteInvalidValue(given)} has no valid time. Type it like 14:05 or 2:05 pm.` };

  // In `10:00-11:00`, the second time is no offset from UTC.
  if (time?.zone?.startsWith('-') === true && !/^\d{4}-\d\d-\d\d[t ]\d\d:\d\d:|^\d{4}-\d\d-\d\dt/.test(text))
    return { problem: `${quoteInvalidValue(given)} looks like a period. Type one time, such as 14:05 or 14:05 UTC-5.` };

  const words = text
    .slice(0, clock?.index)
    .split(/[ ,]+/)
    .filter((word) => !/^(?:|at|on|the|of|am|um|den|der)$/.test(word));
  const weekday = findName(WEEKDAYS, words[0]?.replace(/\.$/, '') ?? '', 2);
  const date = words.slice(weekday === undefined ? 0 : 1).join(' ');
  if (date === '' && time !== undefined && weekday === undefined) return { value: { day: undefined, weekday, time } };
  const day = DAYS_FROM_TODAY.get(date) ?? readDay(date);
  if (typeof day === 'string') return { problem: day };
  return day === undefined ? unreadable : { value: { day, weekday, time } };
}

function readTime([, hours, colonMinutes, seconds, dotMinutes, half, zone]: RegExpExecArray): TypedTime | undefined {
  const minute = Number(colonMinutes ?? dotMinutes ?? 0);
  let hour = Number(hours);
  if (hour > 23 || minute > 59 || Number(seconds ?? 0) >= 60) return undefined;
  if (half !== undefined) {
    if (hour < 1 || hour > 12) return undefined;
    hour = (hour % 12) + (half === 'p' ? 12 : 0);
  }
  const secondsMs = seconds === undefined ? undefined : Math.round(Number(seconds.slice(0, 6)) * 1_000);
  return { minutesMs: (hour * 60 + minute) * MINUTE_MS, secondsMs, zone };
}

/** Returns a message for an ambiguous day, and undefined for a text that is none. */
function readDay(text: string): TypedDay | string | undefined {
  const iso = /^(\d{4})([./-])(\d\d?)\2(\d\d?)$/.exec(text);
  if (iso) return { year: iso[1], month: Number(iso[3]), day: Number(iso[4]) };
  const german = /^(\d\d?)\. ?(\d\d?)(?:\. ?(\d\d|\d{4})?)?$/.exec(text);
  if (german) return { day: Number(german[1]), month: Number(german[2]), year: german[3] };
  const slashed = /^(\d\d?)([/-])(\d\d?)(?:\2(\d\d|\d{4}))?$/.exec(text);
  if (slashed) return orderDayAndMonth(text, Number(slashed[1]), Number(slashed[3]), slashed[4]);

  const named =
    /^(?<day>\d\d?)(?:st|nd|rd|th|\.)?[ /-]?(?<name>\p{L}+)\.?(?:[ /-]?(?<year>\d\d|\d{4}))?$/u.exec(text) ??
    /^(?<name>\p{L}+)\.?[ /-]?(?<day>\d\d?)(?:st|nd|rd|th|\.)?(?:[ /-](?<year>\d\d|\d{4}))?$/u.exec(text);
  const { day, name = '', year } = named?.groups ?? {};
  const index = findName(MONTHS, name, 3);
  return index === undefined ? undefined : { day: Number(day), month: index + 1, year };
}

/** Americans write the month first, and the British the day. */
function orderDayAndMonth(text: string, first: number, second: number, year: string | undefined): TypedDay | string {
  if (first > 12 || first === second || first === 0 || second === 0) return { day: first, month: second, year };
  if (second > 12) return { day: second, month: first, year };
  const write = (day: number, month: number): string => {
    const name = new Date(Date.UTC(2000, month - 1)).toLocaleString('en', { month: 'short', timeZone: 'UTC' });
    return `${day} ${name} ${year ?? ''}`.trim();
  };
  return `${text} is ambiguous. Type ${write(first, second)} or ${write(second, first)}.`;
}

function findName(names: readonly string[], word: string, minLength: number): number | undefined {
  const index = names.findIndex((each) => each.split(' ').some((name) => name.startsWith(word)));
  return word.length < minLength || index === -1 ? undefined : index;
}
