import pRetry, { type Options } from 'p-retry';

interface RetrySchedule extends Pick<
  Options,
  'retries' | 'factor' | 'minTimeout' | 'maxTimeout' | 'randomize' | 'signal'
> {
  /** Attempts are counted from 1. */
  readonly shouldRetry?: (error: unknown, attempt: number) => boolean;
}

/** Hides an error from p-retry, which gives up after most `TypeError`s and replaces values that aren't errors. */
class FailedAttempt extends Error {}

/** Repeats work, by default without a limit. Throws its last error unchanged, or the reason of the signal. */
export async function retry<Result>(
  work: (attempt: number) => Promise<Result>,
  { shouldRetry = () => true, ...schedule }: RetrySchedule,
): Promise<Result> {
  let finished: { readonly result: Result } | undefined;
  const runAttempt = async (attempt: number): Promise<Result> => {
    try {
      finished = { result: await work(attempt) };
      return finished.result;
    } catch (cause) {
      throw new FailedAttempt('An attempt failed.', { cause });
    }
  };
  try {
    return await pRetry(runAttempt, {
      retries: Infinity,
      shouldRetry: ({ error, attemptNumber }) =>
        error instanceof FailedAttempt && shouldRetry(error.cause, attemptNumber),
      ...schedule,
    });
  } catch (error) {
    // p-retry also checks the signal after a success, but finished work must not be reported as failed.
    if (finished !== undefined) return finished.result;
    throw error instanceof FailedAttempt ? error.cause : error;
  }
}
