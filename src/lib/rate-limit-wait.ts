import { setTimeout as sleep } from 'node:timers/promises';

// For a server that doesn't say how long to wait.
const GUESSED_SECONDS = [1, 2, 4];
// A timer may fire a little early, and the server's clock may be slower.
const MARGIN_MS = 50;

export interface TurnedAway {
  readonly retryAfterSeconds?: number | undefined;
  /** Set for the status 429. */
  readonly isRateLimit?: true | undefined;
}

/** The waits of one read that a server turns away for now. Together, they end by `endMs`. */
export class RateLimitWait {
  private readonly endMs: number;
  private guesses = 0;

  constructor(endMs: number) {
    this.endMs = endMs;
  }

  /** Returns whether to try again. It returns false at once if waiting can't help in time. */
  async wait({ retryAfterSeconds, isRateLimit }: TurnedAway, signal?: AbortSignal): Promise<boolean> {
    const seconds = retryAfterSeconds ?? (isRateLimit ? GUESSED_SECONDS[this.guesses++] : undefined);
    if (seconds === undefined || !fitsWait(seconds, this.endMs)) return false;
    await sleep(toWaitMs(seconds), undefined, signal && { signal });
    return true;
  }
}

/** Returns whether a server has asked for a break, with the status 429 or with Retry-After. */
export function isBreak({ retryAfterSeconds, isRateLimit }: TurnedAway): boolean {
  return retryAfterSeconds !== undefined || isRateLimit === true;
}

export function fitsWait(seconds: number, endMs: number): boolean {
  return Date.now() + toWaitMs(seconds) < endMs;
}

function toWaitMs(seconds: number): number {
  return Math.max(seconds, 1) * 1_000 + MARGIN_MS;
}
