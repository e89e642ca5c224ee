import type { RetryPolicy } from './dispatch/limits.ts';

export const DEFAULT_RETRY: RetryPolicy = { attempts: 3, initialSeconds: 1, factor: 2, maxSeconds: 30 };
export const ATTEMPT_MS = 60_000;

/** Returns the delay after a failed attempt in milliseconds. Attempts are counted from 1. */
export function retryDelayMs({ initialSeconds, factor, maxSeconds }: RetryPolicy, attempt: number): number {
  // Avoids 0 * Infinity, which is NaN.
  if (initialSeconds === 0) return 0;
  return Math.round(Math.min(initialSeconds * factor ** (attempt - 1), maxSeconds) * 1_000);
}
