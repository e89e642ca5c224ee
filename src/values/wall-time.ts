// A wall time is what a clock in some zone shows, stored as the milliseconds at which a clock in UTC shows the same.

export const MINUTE_MS = 60_000;
export const DAY_MS = 86_400_000;

// Creating a formatter is slow.
const FORMATS = new Map<string | undefined, Intl.DateTimeFormat>();
const MAX_FORMATS = 100;

/** Returns how many milliseconds the clocks of a zone are ahead of UTC at a moment. */
export function findZoneOffset(ms: number, timeZone: string | undefined): number {
  const format = FORMATS.get(timeZone) ?? new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' });
  if (FORMATS.size < MAX_FORMATS) FORMATS.set(timeZone, format);
  const name = format.formatToParts(ms).find(({ type }) => type === 'timeZoneName')?.value ?? '';
  return parseOffset(name) ?? 0;
}

export function isZone(name: string): boolean {
  try {
    findZoneOffset(0, name);
    return true;
  } catch {
    return false;
  }
}

/** Reads `Z`, `UTC`, `+02:00`, `-0430` or `GMT+2`. */
export function parseOffset(text: string): number | undefined {
  if (/^(?:z|utc|gmt)$/i.test(text)) return 0;
  const [, sign, hours = '', minutes = '0', seconds = '0'] =
    /^(?:utc|gmt)?([+−-])([01]?\d)(?::?([0-5]\d))?(?::(\d\d))?$/i.exec(text) ?? [];
  if (sign === undefined) return undefined;
  const ms = (Number(hours) * 60 + Number(minutes)) * MINUTE_MS + Number(seconds) * 1_000;
  return sign === '+' ? ms : -ms;
}

/** Returns the moments at which a zone's clocks show a time: none if they skip it in spring, and two in autumn. */
export function listMoments(wallMs: number, timeZone: string | undefined): number[] {
  const nearby = new Set([wallMs - DAY_MS, wallMs + DAY_MS].map((ms) => findZoneOffset(ms, timeZone)));
  return [...nearby].map((offset) => wallMs - offset).filter((ms) => ms + findZoneOffset(ms, timeZone) === wallMs);
}
