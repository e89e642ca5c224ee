import { Context } from '@temporalio/activity';
import { createFailure } from '../../failures.ts';
import type { StoredRequest } from '../../store/approval/requests.ts';

/** An activity call, identified by its workflow and its place in the history. */
export interface ActivityCall {
  readonly workflowId: string;
  /** The same for every attempt of this call. */
  readonly call: string;
  /** The worker's time, or the server's if that is ahead. Timers and messages use the server's time. */
  readonly nowMs: number;
}

/**
 * Returns the current call. Throws InvalidInput if no workflow made the call, because only workflows may change data.
 */
export function requireCallFromWorkflow(): ActivityCall {
  const { workflowExecution, activityId, activityType, currentAttemptScheduledTimestampMs } = Context.current().info;
  if (workflowExecution === undefined) {
    throw createFailure(
      'InvalidInput',
      `Only Mandate's own workflows can call the activity ${activityType}. Start a run instead, with: mandate run PIPELINE`,
    );
  }
  const { workflowId, runId } = workflowExecution;
  const nowMs = Math.max(Date.now(), currentAttemptScheduledTimestampMs);
  return { workflowId, call: `${runId}/${activityId}`, nowMs };
}

/** Throws if another workflow changes a request, even one whose id ends the same way. */
export function requireOwnWorkflow({ state }: StoredRequest, { workflowId }: ActivityCall): void {
  if (state.workflowId === workflowId) return;
  throw createFailure(
    'InvalidInput',
    `Workflow ${workflowId} cannot change request ${state.requestId}. Use the workflow of this request: ${state.workflowId}`,
  );
}
