import { DURATION_EXAMPLES, parseDurationToSeconds } from '../../values/duration.ts';
import { readDateValue } from '../../values/date-text.ts';
import { checkTimeZone, toWallClock } from './time-functions.ts';

// CEL reads only times with an offset, and durations up to hours. Tools also send plain dates and Unix times.

const NAMED_ZONE = /^([\d:.TZ +-]{10,40})(?:\[([\w/+-]+)\]| (UTC|\w+\/[\w/+-]+))$/;
const ABBREVIATED_ZONE = /^(.{10,40}) ([A-Z]{3,5})$/;
// Each language abbreviates only the zones of its own region.
const ABBREVIATING = ['en-US', 'en-GB', 'en-AU', 'en-IN', 'ja'];
// Without one of these zones, JavaScript reads a text in the machine's own. It skips whatever is in parentheses.
const STATED_ZONE = /^[^(]*\d(?: ?[AP]M)? ?(?:Z|UTC?|GMT|[ECMP][SD]T)\b|^[^(]*\d:\d\d(?:\.\d+)?(?: ?[AP]M)? ?[+-]\d\d/i;
const UNIX_TEXT = /^\d{9,13}(?:\.\d+)?$/;
const CEL_DURATION = /^[-+]?(?:\d{1,12}(?:\.\d{1,9})?(?:ns|us|ms|s|m|h)){1,6}$/;
const TIME_EXAMPLES = '2030-12-24 or 2030-12-24T18:00:00+01:00';
const DAY_MS = 86_400_000;

/** The function `timestamp`. A date or a time without an offset is read in `zone`, and a date otherwise in UTC. */
export function toTime(value: unknown, zone?: string): Date {
  if (value instanceof Date) return value;
  if (typeof value === 'bigint' || typeof value === 'number') return readUnixTime(value);
  const text = typeof value === 'string' ? value : '';
  const time = readTimeText(text, zone) ?? (zone === undefined ? undefined : readAbbreviated(text, zone));
  if (time !== undefined) return time;
  // CEL passes a text of this length to JavaScript, which also knows the dates of HTTP and mail.
  const isOtherForm = zone === undefined && text.length >= 20 && text.length <= 30 && /\d{4}/.test(text);
  if (isOtherForm && STATED_ZONE.test(text) && !Number.isNaN(Date.parse(text))) return new Date(text);
  throw new Error(
    readDateValue(ABBREVIATED_ZONE.exec(text)?.[1] ?? text) === undefined
      ? `timestamp() needs a date such as ${TIME_EXAMPLES}, or a Unix time`
      : `the time needs its zone; name that, as in timestamp(input.due, 'Europe/Berlin')`,
  );
}

/** Returns why a time that a condition writes out means nothing, or something else on each machine. */
export function checkTimeText(text: string, zone: string | undefined): string | undefined {
  const fault = zone === undefined ? undefined : checkTimeZone(zone);
  if (fault !== undefined || readTimeText(text, zone) !== undefined) return fault;
  return `${JSON.stringify(text)} isn't a valid time; use a format such as ${TIME_EXAMPLES}`;
}

function readTimeText(given: string, defaultZone: string | undefined): Date | undefined {
  if (UNIX_TEXT.test(given)) return readUnixTime(Number(given));
  const [, text = given, inBrackets, behind] = NAMED_ZONE.exec(given) ?? [];
  const zone = inBrackets ?? behind ?? defaultZone;
  const date = readDateValue(text);
  if (date === undefined) return undefined;
  if (date.isZoned) return new Date(date.ms);
  if (zone !== undefined) return fromWallClock(date.ms, zone);
  return date.hasTime ? undefined : new Date(date.ms);
}

/** `CST` is a time in Chicago or in China, so such a text counts only if the named zone has this abbreviation. */
function readAbbreviated(given: string, timeZone: string): Date | undefined {
  const [, text = '', abbreviation] = ABBREVIATED_ZONE.exec(given) ?? [];
  const time = readTimeText(text, timeZone);
  const fits = (locale: string): boolean =>
    time?.toLocaleTimeString(locale, { timeZone, timeZoneName: 'short' }).endsWith(` ${abbreviation}`) === true;
  return ABBREVIATING.some(fits) ? time : undefined;
}

function readUnixTime(value: number | bigint): Date {
  // CEL reads each integer as seconds. In a tool's data, a small number such as 20301224 is no Unix time.
  const seconds = typeof value === 'bigint' || value === 0 ? Number(value) : Number.NaN;
  const time = new Date(readDateValue(Number(value))?.ms ?? seconds * 1_000);
  if (Number.isNaN(time.getTime())) throw new Error('timestamp() needs a Unix time in seconds or milliseconds');
  return time;
}

/** Returns when the clocks of a zone show a time. If they show it twice or never, the offset before their change counts. */
function fromWallClock(clockMs: number, zone: string): Date {
  const show = (ms: number): number => toWallClock(new Date(ms), zone).getTime();
  const [early, late] = [clockMs - DAY_MS, clockMs + DAY_MS].map((ms) => clockMs - (show(ms) - ms)) as [number, number];
  return new Date(show(early) !== clockMs && show(late) === clockMs ? late : early);
}

/** Returns a duration such as `30d` or `2 weeks` as CEL spells it. */
export function toCelDuration(text: string): string {
  if (checkDurationText(text) !== undefined) throw new Error(`duration() needs ${DURATION_EXAMPLES}`);
  const seconds = parseDurationToSeconds(text);
  return seconds === undefined ? text : `${seconds}s`;
}

export function checkDurationText(text: string): string | undefined {
  return parseDurationToSeconds(text) !== undefined || CEL_DURATION.test(text)
    ? undefined
    : `${JSON.stringify(text)} isn't a valid duration; use ${DURATION_EXAMPLES}`;
}
