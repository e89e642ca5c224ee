import { DURATION_EXAMPLES, parseDurationToSeconds } from '../values/duration.ts';
import { invalidOption } from './errors.ts';

/** Returns the seconds of an option's duration, which must be more than zero. */
export function parseDurationOption(option: string, text: string): number {
  const seconds = parseDurationToSeconds(text) ?? 0;
  if (seconds > 0) return seconds;
  throw invalidOption(option, text, `use ${DURATION_EXAMPLES}`);
}
