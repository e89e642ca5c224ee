import { z } from 'zod';
import { clampHoldSeconds, parseRetryAfterSeconds } from './retry-after.ts';

export interface ProviderAnswer {
  readonly status: number;
  readonly header: (name: string) => string | undefined;
  /** The parsed body, or undefined if it is not JSON. */
  readonly data: unknown;
  /** The provider's error message, or the beginning of the body, without the credential. */
  readonly said: string;
}

// GitHub's documentation asks for "at least one minute" if a response names no time.
const UNTOLD_HOLD_SECONDS = 60;

/** Returns how many seconds a provider asked to wait, or undefined if it did not ask. */
export function readHoldSeconds({ status, header, said }: ProviderAnswer, now: number): number | undefined {
  if (status !== 403 && status !== 429) return undefined;
  const retryAfter = parseRetryAfterSeconds(header('retry-after'), now);
  if (retryAfter !== undefined) return retryAfter;
  if (header('x-ratelimit-remaining') === '0') {
    const reset = parseTimestamp(header('x-ratelimit-reset'));
    if (reset !== undefined) return clampHoldSeconds((reset - now) / 1_000);
  }
  return status === 429 || /secondary rate limit|abuse detection/i.test(said) ? UNTOLD_HOLD_SECONDS : undefined;
}

/** Parses seconds since 1970 (GitHub) or an ISO 8601 date (Mastodon). Returns milliseconds since 1970. */
function parseTimestamp(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const instant = /^\d+$/.test(text) ? Number(text) * 1_000 : Date.parse(text);
  return Number.isNaN(instant) ? undefined : instant;
}

/** Removes the credential from a provider's text, which may repeat it. */
export function redactToken(text: string, token: string): string {
  return text.replaceAll(token, '[removed]');
}

/** Returns a web address from a provider, or undefined if it is invalid or contains the token. */
export function parseSafeUrl(url: unknown, tokenToExclude: string): string | undefined {
  const read = z
    .url({ protocol: /^https?$/ })
    .max(2_000)
    .safeParse(url);
  return read.success && !read.data.includes(tokenToExclude) ? read.data : undefined;
}
