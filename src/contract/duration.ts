import { z } from 'zod';

const UNITS = [
  [604_800, /^(?:w|weeks?)$/],
  [86_400, /^(?:d|days?)$/],
  [3_600, /^(?:h|hrs?|hours?)$/],
  [60, /^(?:m|mins?|minutes?)$/],
  [1, /^(?:s|secs?|seconds?)$/],
] as const;

const FORM = /^(?:\d{1,9}(?:\.\d{1,3})? ?[a-z]+ ?)+$/;

// Numbers without a unit are allowed, because the names of these settings end in `Seconds`.
const WRITTEN = /^(?:\d{1,10}|(?:\d{1,9}(?:\.\d{1,3})? ?[a-z]+ ?)+)$/;

/** Allowed forms, for messages. */
export const DURATION_EXAMPLES = 'a duration such as 90s, 30m, 12h or 7d';

/** Returns the whole seconds of a duration such as `90s`, `30 minutes` or `1h30m`, or undefined for other text. */
export function parseDurationToSeconds(text: string): number | undefined {
  if (!FORM.test(text)) return undefined;
  let total = 0;
  let smallest = Infinity;
  for (const [, count, name = ''] of text.matchAll(/([\d.]+) ?([a-z]+)/g)) {
    const [size = Infinity] = UNITS.find(([, names]) => names.test(name)) ?? [];
    // Each unit may occur once, the largest first. This also rejects unknown units.
    if (size >= smallest) return undefined;
    smallest = size;
    total += Number(count) * size;
  }
  return Number.isInteger(total) ? total : undefined;
}

/** Returns the schema of a setting in seconds, which may also be written as a duration. */
export function createSecondsSchema(min: number, max: number): z.ZodType<number, number | string> {
  const message = `the time must be a number of seconds or ${DURATION_EXAMPLES}, from ${formatWholeUnits(min)} to ${formatWholeUnits(max)}`;
  const count = z.int().min(min, { abort: true }).max(max, { abort: true });
  // Uses an overwrite, because JSON Schemas lose the defaults of a transform.
  const written = z
    .union([count, z.string().regex(WRITTEN, { abort: true })], message)
    .overwrite((value) => (typeof value === 'string' ? coerceSeconds(value) : value))
    .refine((value) => count.safeParse(value).success, message);
  return written as z.ZodType<unknown, number | string> as z.ZodType<number, number | string>;
}

/** Returns seconds, or the text unchanged if it is no duration. */
function coerceSeconds(text: string): number | string {
  return /^\d{1,10}$/.test(text) ? Number(text) : (parseDurationToSeconds(text) ?? text);
}

/** Formats seconds as whole days or hours if possible. */
function formatWholeUnits(seconds: number): string {
  if (seconds > 0 && seconds % 86_400 === 0) return `${seconds / 86_400}d`;
  return seconds > 0 && seconds % 3_600 === 0 ? `${seconds / 3_600}h` : `${seconds}s`;
}
