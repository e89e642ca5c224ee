import pTimeout from 'p-timeout';

/** Returns `fallback` if the work takes longer than `ms`, which may be negative after a deadline. The work continues. */
export function waitAtMost<Result, const Fallback>(
  work: Promise<Result>,
  ms: number,
  fallback: Fallback,
): Promise<Result | Fallback> {
  return pTimeout(work, { milliseconds: Math.max(ms, 1), fallback: () => fallback });
}

/** Rejects with the signal's reason, even if the work ignores the signal. The work continues. */
export function waitUnlessAborted<Result>(work: Promise<Result>, signal: AbortSignal): Promise<Result> {
  return pTimeout(work, { milliseconds: Infinity, signal });
}
