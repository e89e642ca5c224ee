import type { Json } from '../contract/json.ts';

const ISO = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?)(Z|[+-]\d\d:?\d\d)?)?$/;

// Smaller numbers, such as 20300603, are no Unix times. As seconds, larger ones would be after the year 5000.
const [MIN_SECONDS, MAX_SECONDS] = [1e8, 1e11];

const DATE = { day: 'numeric', month: 'short', year: 'numeric' } as const;
const TIME = { ...DATE, hour: '2-digit', minute: '2-digit', hourCycle: 'h23' } as const;

/** Returns `3 Jun 2030, 14:05 CEST` for an ISO 8601 text or a Unix time, and undefined for other values. */
export function formatDateValue(value: Json, timeZone: string | undefined): string | undefined {
  const zoned = { ...TIME, timeZone, timeZoneName: 'short' } as const;
  if (typeof value === 'number') {
    if (value < MIN_SECONDS || value >= MAX_SECONDS * 1_000) return undefined;
    return format(value < MAX_SECONDS ? value * 1_000 : value, zoned);
  }
  const [, day, time, offset] = (typeof value === 'string' ? ISO.exec(value) : null) ?? [];
  // JavaScript would read 31 February as 3 March.
  if (day === undefined || new Date(day).getUTCDate() !== Number(day.slice(-2))) return undefined;
  if (offset !== undefined) return format(Date.parse(`${day}T${time}${offset}`), zoned);
  // Without an offset, the value is in a zone that only the tool knows, so it is not converted.
  return format(Date.parse(`${day}T${time ?? '00:00'}Z`), { ...(time === undefined ? DATE : TIME), timeZone: 'UTC' });
}

function format(ms: number, options: Intl.DateTimeFormatOptions): string | undefined {
  return Number.isNaN(ms) ? undefined : new Date(ms).toLocaleString('en-GB', options).replaceAll(/\s/g, ' ');
}
