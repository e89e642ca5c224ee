import type { Json } from './json.ts';

const ISO = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?)(Z|[+-]\d\d:?\d\d)?)?$/;

// Smaller numbers, such as 20300603, are no Unix times. As seconds, larger ones would be after the year 5000.
const [MIN_SECONDS, MAX_SECONDS] = [1e8, 1e11];

const DATE = { day: 'numeric', month: 'short', year: 'numeric' } as const;
const TIME = { ...DATE, hour: '2-digit', minute: '2-digit', hourCycle: 'h23' } as const;

/** A date as a tool takes it. */
export interface DateValue {
  /** The moment. Without a zone, that at which a clock in UTC shows the same. */
  readonly ms: number;
  readonly hasTime: boolean;
  /** Without an offset, a text is in a zone that only the tool knows, so it is not converted. */
  readonly isZoned: boolean;
  /** As it is written, such as `Z` or `+02:00`. */
  readonly offset?: string | undefined;
}

/** Reads an ISO 8601 text or a Unix time, and returns undefined for other values. */
export function readDateValue(value: Json | undefined): DateValue | undefined {
  if (typeof value === 'number') {
    if (value < MIN_SECONDS || value >= MAX_SECONDS * 1_000) return undefined;
    return { ms: value < MAX_SECONDS ? value * 1_000 : value, hasTime: true, isZoned: true };
  }
  const [, day, time, offset] = (typeof value === 'string' ? ISO.exec(value) : null) ?? [];
  // JavaScript would read 31 February as 3 March.
  if (day === undefined || new Date(day).getUTCDate() !== Number(day.slice(-2))) return undefined;
  const ms = Date.parse(`${day}T${time ?? '00:00'}${offset ?? 'Z'}`);
  return Number.isNaN(ms) ? undefined : { ms, hasTime: time !== undefined, isZoned: offset !== undefined, offset };
}

/** Returns `3 Jun 2030, 14:05 CEST` for an ISO 8601 text or a Unix time, and undefined for other values. */
export function formatDateValue(value: Json, timeZone: string | undefined): string | undefined {
  const date = readDateValue(value);
  if (date === undefined) return undefined;
  const options: Intl.DateTimeFormatOptions = date.isZoned
    ? { ...TIME, timeZone, timeZoneName: 'short' }
    : { ...(date.hasTime ? TIME : DATE), timeZone: 'UTC' };
  return new Date(date.ms).toLocaleString('en-GB', options).replaceAll(/\s/g, ' ');
}
