import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { RetryPolicy } from '../contract/dispatch/limits.ts';
import { summarizeIssues } from '../contract/issues.ts';
import { ATTEMPT_MS, DEFAULT_RETRY, retryDelayMs } from '../contract/retry.ts';
import { errorMessage } from '../contract/text.ts';
import type { CallAttempt, CallAttemptLog } from '../store/dispatch/calls.ts';
import { sanitizeError } from '../lib/without-secrets.ts';

interface AttemptOptions<T> {
  /** Name for the log, such as `notify ops` or `witness of webhook` for a lookup. */
  readonly name: string;
  /** Subject for the log: the id of a draft or notification. */
  readonly subject: string;
  /** Makes the call. Its signal fires at the end of the attempt, after which the result is ignored. */
  readonly call: (signal: AbortSignal, attemptNumber: number) => Promise<T>;
  readonly timeoutMs?: number;
  readonly log: Pick<CallAttemptLog, 'saveAttempt'>;
  readonly clock?: RetryClock;
  /** Fires when the result is no longer needed, for example if the activity is cancelled. */
  readonly signal?: AbortSignal;
}

/** Thrown after a timeout. The call may still be running, but its result is ignored. */
export class AttemptTimedOut extends Error {
  override readonly name = 'AttemptTimedOut';
}

// A slow database must not delay every call.
const LOG_PATIENCE_MS = 2_000;

/**
 * Makes one attempt of a repeatable call. The timeout applies even if the call ignores its signal. The attempt is
 * logged at its start, so that it is visible if the process dies. Logging errors never fail the call.
 */
export async function runLoggedAttempt<T>(options: AttemptOptions<T>, number: number): Promise<T> {
  const { clock = realClock } = options;
  const startedMs = clock.now();
  const end = logAttemptStart(options, number, startedMs);
  try {
    const value = await callWithTimeout(options, number, clock);
    await end({ outcome: 'ok', error: null, elapsedMs: clock.now() - startedMs });
    return value;
  } catch (error) {
    const errorText = sanitizeError(errorMessage(error));
    const outcome = error instanceof AttemptTimedOut ? 'timed_out' : 'failed';
    await end({ outcome, error: errorText, elapsedMs: clock.now() - startedMs });
    throw error;
  }
}

interface RetryOptions<T, F> extends AttemptOptions<T> {
  readonly policy?: Partial<RetryPolicy>;
  /** Returned in place of the last error, if the field is present. */
  readonly fallback?: F;
}

type ValueOrFallback<T, F> =
  { readonly kind: 'ok'; readonly value: T } | { readonly kind: 'fallback'; readonly value: F };

/**
 * Makes a repeatable call with up to three attempts by default. Never use it for effects. If all attempts fail,
 * returns the fallback, or throws the last error if there is none.
 *
 * @throws InvalidPolicy before the first attempt.
 */
export async function callWithRetries<T, F = never>(options: RetryOptions<T, F>): Promise<ValueOrFallback<T, F>> {
  const { clock = realClock, signal } = options;
  const policy = parseRetryPolicy(options.policy);
  for (let number = 1; ; number += 1) {
    try {
      return { kind: 'ok', value: await runLoggedAttempt(options, number) };
    } catch (error) {
      // The result is no longer needed, nor is the fallback.
      if (signal?.aborted === true) throw error;
      if (number === policy.attempts) {
        if (Object.hasOwn(options, 'fallback')) return { kind: 'fallback', value: options.fallback as F };
        throw error;
      }
      await clock.sleep(retryDelayMs(policy, number), signal);
    }
  }
}

/** Thrown for an invalid retry policy, before the first attempt. */
export class InvalidPolicy extends Error {
  override readonly name = 'InvalidPolicy';
}

/** Adds defaults to a retry policy. Throws {@link InvalidPolicy} if it is invalid. */
function parseRetryPolicy(settings: Partial<RetryPolicy> = {}): RetryPolicy {
  const parsed = RetryPolicy.safeParse({ ...DEFAULT_RETRY, ...settings });
  if (parsed.success) return parsed.data;
  throw new InvalidPolicy(`Invalid retry policy: ${summarizeIssues(parsed.error, settings)}`);
}

export interface RetryClock {
  now(): number;
  /** Rejects when the signal fires. */
  sleep(ms: number, signal?: AbortSignal): Promise<void>;
}

// Longer timers would fire immediately.
const LONGEST_TIMER_MS = 2 ** 31 - 1;

const realClock: RetryClock = {
  now: () => Date.now(),
  sleep: (ms, signal) => sleep(Math.min(ms, LONGEST_TIMER_MS), undefined, signal === undefined ? {} : { signal }),
};

type Ended = Pick<CallAttempt, 'outcome' | 'error' | 'elapsedMs'>;

/** Logs the start of an attempt and returns a function that logs its end. */
function logAttemptStart<T>(
  options: AttemptOptions<T>,
  number: number,
  startedMs: number,
): (ended: Ended) => Promise<void> {
  const { name, subject, log } = options;
  const begun = { id: randomUUID(), subject, name, number, time: new Date(startedMs).toISOString() };
  const writeAttempt = async (rest: Ended): Promise<void> => {
    await log.saveAttempt({ ...begun, ...rest });
  };
  const opened = writeAttempt({ outcome: 'begun', error: null, elapsedMs: 0 }).catch(() => undefined);
  return (ended) => waitBrieflyForLog(opened.then(() => writeAttempt(ended)));
}

/** Waits for a write to the attempt log, unless it's slow. Ignores its errors. */
export async function waitBrieflyForLog(written: Promise<void>): Promise<void> {
  const enough = new AbortController();
  await Promise.race([written.catch(() => undefined), realClock.sleep(LOG_PATIENCE_MS, enough.signal)]);
  enough.abort();
}

async function callWithTimeout<T>(
  { call, timeoutMs = ATTEMPT_MS, signal }: AttemptOptions<T>,
  number: number,
  clock: RetryClock,
): Promise<T> {
  const over = new AbortController();
  const rejectAfterTimeout = async (): Promise<never> => {
    await clock.sleep(timeoutMs, over.signal);
    throw new AttemptTimedOut(`No answer within ${timeoutMs / 1_000} s.`);
  };
  const unwanted = new Promise<never>((_resolve, reject) => {
    const rejectWithAbortReason = (): void =>
      reject(signal?.reason instanceof Error ? signal.reason : new Error('Cancelled.'));
    if (signal?.aborted === true) rejectWithAbortReason();
    signal?.addEventListener('abort', rejectWithAbortReason, { once: true, signal: over.signal });
  });
  try {
    const called = (async () => call(over.signal, number))();
    return await Promise.race([unwanted, rejectAfterTimeout(), called]);
  } finally {
    over.abort();
  }
}
