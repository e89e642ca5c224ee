import { randomUUID } from 'node:crypto';
import pTimeout from 'p-timeout';
import { RetryPolicy } from '../contract/dispatch/limits.ts';
import { summarizeIssues } from '../contract/issues.ts';
import { ATTEMPT_MS, DEFAULT_RETRY } from '../contract/retry.ts';
import { errorMessage } from '../contract/text.ts';
import type { CallAttempt, CallAttemptLog } from '../store/dispatch/calls.ts';
import { retry } from '../lib/retry.ts';
import { waitAtMost } from '../lib/wait.ts';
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
  const startedMs = Date.now();
  const end = logAttemptStart(options, number, startedMs);
  try {
    const value = await callWithTimeout(options, number);
    await end({ outcome: 'ok', error: null, elapsedMs: Date.now() - startedMs });
    return value;
  } catch (error) {
    const errorText = sanitizeError(errorMessage(error));
    const outcome = error instanceof AttemptTimedOut ? 'timed_out' : 'failed';
    await end({ outcome, error: errorText, elapsedMs: Date.now() - startedMs });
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
  const { signal } = options;
  const { attempts, initialSeconds, factor, maxSeconds } = parseRetryPolicy(options.policy);
  const schedule = {
    retries: attempts - 1,
    factor,
    minTimeout: initialSeconds * 1_000,
    maxTimeout: maxSeconds * 1_000,
  };
  try {
    return { kind: 'ok', value: await retry((number) => runLoggedAttempt(options, number), { ...schedule, signal }) };
  } catch (error) {
    // After a cancellation, the fallback isn't needed either.
    if (signal?.aborted === true || !Object.hasOwn(options, 'fallback')) throw error;
    return { kind: 'fallback', value: options.fallback as F };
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
  await waitAtMost(written, LOG_PATIENCE_MS, undefined).catch(() => undefined);
}

async function callWithTimeout<T>(
  { call, timeoutMs = ATTEMPT_MS, signal }: AttemptOptions<T>,
  number: number,
): Promise<T> {
  const over = new AbortController();
  const message = new AttemptTimedOut(`No answer within ${timeoutMs / 1_000} s.`);
  try {
    return await pTimeout(call(over.signal, number), { milliseconds: timeoutMs, message, ...(signal && { signal }) });
  } finally {
    over.abort();
  }
}
