import { Context } from '@temporalio/activity';

/** Runs `work` and sends heartbeats, which also deliver cancellations. `details` are passed to the next attempt. */
export async function runWithHeartbeats<T>(
  everyMs: number,
  work: (signal: AbortSignal) => Promise<T>,
  details?: () => unknown,
): Promise<T> {
  const context = Context.current();
  const timer = setInterval(() => context.heartbeat(details?.()), everyMs);
  try {
    return await work(context.cancellationSignal);
  } finally {
    clearInterval(timer);
  }
}
