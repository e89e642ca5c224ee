// Asks an executor to carry out an approved action, and finds out what happened if it doesn't answer.
//
// A failed or timed-out `carryOut` says nothing about the effect: the executor may have died before its claim, or right
// after the payment. So the workflow never repeats it on its own. It calls `lookUp` on any executor, which starts
// nothing and reads the row:
//
// - `approved`: there is no claim, so nothing has started. The next step is `carry out` again, after a delay.
// - `executing`: the effect may have happened. The kind's own lookup may find it, and otherwise the outcome is unknown.
// - A final status: the outcome was recorded, and only the answer was lost.
//
// The first case would be wrong after a restore, which can turn `executing` back into `approved`. That's why the
// executor sends the claim's version to Temporal in a heartbeat before it starts the effect. The activity's failure or
// timeout carries that version back here, and `lookUp` then refuses a row that lacks the claim. Until then, the
// workflow only waits for that activity, so it can't start another.
//
// An MCP action can only run on the executor that holds its session. Any other one starts nothing, and answers with
// that executor's task queue.

import { proxyActivities } from '@temporalio/workflow';
import type { ExecutorActivities } from '../../activities/index.ts';
import type { EffectStep, RequestProgress } from '../../contract/approval/request-progress.ts';
import type { ErrorCause } from '../../contract/dispatch/error-cause.ts';
import { TASK_QUEUES } from '../../contract/ids.ts';
import { HANDOVER_MS, lookUp } from '../shared/activities.ts';
import { describeFailure, hasNeverStarted, reportedCause, reportedVersion } from '../shared/failures.ts';

/** An attempt that failed, and whose outcome no executor could look up. */
interface LostAttempt {
  readonly lost: string;
  readonly errorCause?: ErrorCause | undefined;
  readonly seen: number;
  readonly hasClaimed: boolean;
}

/** Executes an approved action in one attempt. If that reports no outcome, it is looked up and never retried. */
export async function dispatchOnce(step: EffectStep, version: number): Promise<RequestProgress | LostAttempt> {
  let seen = version;
  let error = 'The outcome of the action is unknown.';
  let errorCause: ErrorCause | undefined;
  if (step.do === 'carry out') {
    try {
      return await carryOutInSession(step, seen);
    } catch (failed) {
      error = describeFailure(failed);
      if (hasNeverStarted(failed)) return { lost: error, seen, hasClaimed: false };
      errorCause = reportedCause(failed);
      seen = Math.max(seen, reportedVersion(failed) ?? seen);
    }
  }
  // Only an attempt that has claimed its draft reports a later version.
  const hasClaimed = step.do === 'look up' || seen > version;
  try {
    return await lookUp({ seen, error, errorCause, hasClaimed }, step.withinMs);
  } catch {
    return { lost: error, errorCause, seen, hasClaimed };
  }
}

async function carryOutInSession(step: EffectStep, seen: number): Promise<RequestProgress> {
  const progress = await carryOut(step, seen, TASK_QUEUES.executor, step.expiresAtMs - Date.now());
  if (progress.taskQueue === undefined) return progress;
  try {
    return await carryOut(step, seen, progress.taskQueue, HANDOVER_MS);
  } catch (failed) {
    if (hasNeverStarted(failed)) return progress;
    throw failed;
  }
}

/** These options prevent retries by the server. The activity's claim also holds after a reset of the workflow. */
function carryOut(
  { timeoutSeconds }: EffectStep,
  seen: number,
  taskQueue: string,
  startWithinMs: number,
): Promise<RequestProgress> {
  return proxyActivities<ExecutorActivities>({
    taskQueue,
    retry: {
      maximumAttempts: 1,
      nonRetryableErrorTypes: ['TemporalTimeout:StartToClose', 'TemporalTimeout:Heartbeat'],
    },
    // If it expires, the effect has never started.
    scheduleToStartTimeout: Math.max(startWithinMs, 1),
    // The effect itself may take timeoutSeconds. The rest is for checks before it and for recording its outcome.
    startToCloseTimeout: (timeoutSeconds + 30) * 1_000,
    // Heartbeats are sent every 5 seconds, so a dead executor is noticed long before a long effect times out.
    heartbeatTimeout: '20 seconds',
    allowEagerDispatch: false,
    cancellationType: 'ABANDON',
    summary: 'execute the action, at most once',
  }).carryOut({ seen });
}
