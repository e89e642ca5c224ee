import { z } from 'zod';
import { DURATION_EXAMPLES, parseDurationToSeconds } from '../values/duration.ts';

// Numbers without a unit are allowed, because the names of these settings end in `Seconds`.
const WRITTEN = /^(?:\d{1,10}|(?:\d{1,9}(?:\.\d{1,3})? ?[a-z]+ ?)+)$/;

/** Returns the schema of a setting in seconds, which may also be written as a duration. */
export function createSecondsSchema(min: number, max: number): z.ZodType<number, number | string> {
  const message = `the time must be a number of seconds or ${DURATION_EXAMPLES}, from ${formatWholeUnits(min)} to ${formatWholeUnits(max)}`;
  const refusal = { error: message, abort: true };
  const count = z.int(message).min(min, refusal).max(max, refusal);
  // Uses an overwrite, because JSON Schemas lose the defaults of a transform.
  const written = z
    .union([count, z.string().regex(WRITTEN, refusal)], message)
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
