import { Context } from '@temporalio/activity';
import type { ActivityInterceptors } from '@temporalio/worker';

// Most activities end long before their first heartbeat, and so send none.
const SLOW_AFTER_MS = 2_500;

/** An interceptor that sends the heartbeats of a workflow's activities, if they have a timeout for them. */
export function keepSlowWorkAlive({ info }: Context): ActivityInterceptors {
  if (!info.heartbeatTimeoutMs || info.workflowExecution === undefined) return {};
  return { inbound: { execute: (input, next) => runWithHeartbeats(SLOW_AFTER_MS, () => next(input)) } };
}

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
