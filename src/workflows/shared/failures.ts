import { ActivityFailure, ApplicationFailure, TimeoutFailure } from '@temporalio/common';
import type { AgentEndReason } from '../../contract/agent/next.ts';
import type { ErrorCause } from '../../contract/dispatch/error-cause.ts';

export const RUN_CANCELLED: AgentEndReason = { error: 'The run of this agent was cancelled.' };

/** Rethrows the cause of an activity's failure, so that callers of the workflow can read its type. */
export async function unwrapFailure<T>(work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof ActivityFailure && error.cause instanceof ApplicationFailure) throw error.cause;
    throw error;
  }
}

export function describeFailure(error: unknown): string {
  // Only the execution of an action has a schedule-to-start timeout.
  if (hasNeverStarted(error))
    return 'No executor started the action in time. Start an executor with: mandate worker --roles executor';
  const cause = error instanceof ActivityFailure ? error.cause : error;
  if (!(cause instanceof TimeoutFailure)) return cause instanceof Error ? cause.message : String(cause);
  if (cause.timeoutType === 'HEARTBEAT') return "Mandate's worker stopped responding. Check that Mandate is running.";
  // An executor sends heartbeats, so it was still running.
  if (error instanceof ActivityFailure && error.activityType === 'carryOut')
    return "The action didn't report a result within its timeout.";
  return "A worker didn't finish its task in time. Check that it's running, and read its log.";
}

/** Returns true only if the server knows that no worker has started the activity. */
export function hasNeverStarted(error: unknown): boolean {
  return timeoutOf(error)?.timeoutType === 'SCHEDULE_TO_START';
}

/** Returns the last version of the request that a failed attempt has reported. */
export function reportedVersion(error: unknown): number | undefined {
  const cause = error instanceof ActivityFailure ? error.cause : undefined;
  const details = cause instanceof ApplicationFailure ? cause.details?.[0] : undefined;
  const reported = cause instanceof TimeoutFailure ? cause.lastHeartbeatDetails : details;
  return typeof reported === 'number' ? reported : undefined;
}

/** Returns why a failed attempt has left its outcome unknown, if there's a code for that. */
export function reportedCause(error: unknown): ErrorCause | undefined {
  const cause = error instanceof ActivityFailure ? error.cause : undefined;
  if (isWorkerLost(cause) || isWorkerLost(error)) return { code: 'worker_lost' };
  if (cause instanceof ApplicationFailure) return cause.details?.[1] as ErrorCause | undefined;
  return timeoutOf(error)?.timeoutType === 'START_TO_CLOSE' ? { code: 'timed_out' } : undefined;
}

// Failures of a worker that was stopped or killed. The second type is from the SDK.
const LOST_TYPES: readonly unknown[] = ['AgentFailed', 'WorkerShutdown'];

export function isWorkerLost(failed: unknown): boolean {
  if (failed instanceof ApplicationFailure) return LOST_TYPES.includes(failed.type);
  return timeoutOf(failed)?.timeoutType === 'HEARTBEAT';
}

export function toEndReason(failed: unknown): AgentEndReason {
  const error = describeFailure(failed);
  const last = lastHeartbeat(failed) as { readonly isWaiting?: boolean } | undefined;
  return last === undefined ? { error } : { error, fellSilent: last.isWaiting !== true };
}

/** Returns the details of the last heartbeat if an agent's machine fell silent. */
function lastHeartbeat(failed: unknown): unknown {
  if (failed instanceof ApplicationFailure) return failed.type === 'AgentFailed' ? failed.details?.[0] : undefined;
  // Activities that earlier versions scheduled have a heartbeat timeout.
  const timeout = timeoutOf(failed);
  return timeout?.timeoutType === 'HEARTBEAT' ? (timeout.lastHeartbeatDetails ?? {}) : undefined;
}

function timeoutOf(error: unknown): TimeoutFailure | undefined {
  return error instanceof ActivityFailure && error.cause instanceof TimeoutFailure ? error.cause : undefined;
}
