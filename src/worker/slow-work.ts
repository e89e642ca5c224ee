import type { Context } from '@temporalio/activity';
import type { ActivityInterceptors } from '@temporalio/worker';
import { runWithHeartbeats } from '../activities/heartbeats.ts';

// Most activities end long before their first heartbeat, and so send none.
const SLOW_AFTER_MS = 2_500;

/** An interceptor that sends the heartbeats of a workflow's activities, if they have a timeout for them. */
export function keepSlowWorkAlive({ info }: Context): ActivityInterceptors {
  if (!info.heartbeatTimeoutMs || info.workflowExecution === undefined) return {};
  return { inbound: { execute: (input, next) => runWithHeartbeats(SLOW_AFTER_MS, () => next(input)) } };
}
