// One day. A provider that names a longer time has made a mistake.
const MAX_HOLD_SECONDS = 86_400;

/**
 * Parses a `Retry-After` header (RFC 9110), which contains seconds or a date. Returns seconds, or undefined if it is
 * invalid.
 */
export function parseRetryAfterSeconds(text: string | undefined, now: number): number | undefined {
  if (text === undefined) return undefined;
  if (/^\d+$/.test(text)) return clampHoldSeconds(Number(text));
  const date = Date.parse(text);
  return Number.isNaN(date) ? undefined : clampHoldSeconds((date - now) / 1_000);
}

export function clampHoldSeconds(seconds: number): number {
  return Math.min(Math.max(Math.ceil(seconds), 1), MAX_HOLD_SECONDS);
}
