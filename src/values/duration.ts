const UNITS = [
  [604_800, /^(?:w|weeks?)$/],
  [86_400, /^(?:d|days?)$/],
  [3_600, /^(?:h|hrs?|hours?)$/],
  [60, /^(?:m|mins?|minutes?)$/],
  [1, /^(?:s|secs?|seconds?)$/],
] as const;

const FORM = /^(?:\d{1,9}(?:\.\d{1,3})? ?[a-z]+ ?)+$/;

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
