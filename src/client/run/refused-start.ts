import type { Client } from '@temporalio/client';
import type { FailureType } from '../../failures.ts';
import { getGrpcCode, GRPC } from '../../lib/grpc-status.ts';
import { describeWorkflow } from '../../lib/read-workflows.ts';
import { MandateError } from '../error.ts';

const REFUSALS: readonly unknown[] = ['InvalidInput', 'NotAllowed', 'Unavailable', 'Frozen'] satisfies FailureType[];

// A refused start has about ten.
const MAX_EVENTS = 100;

/** Returns whether a failure of this type means that a worker has refused to open a run. */
export function isRefusal(type: unknown): boolean {
  return REFUSALS.includes(type);
}

/**
 * Returns whether a check has refused a start only for the moment, although Temporal has accepted an earlier one with
 * this ID. That one runs if the obstacle is gone when a worker takes it, so its repetition mustn't be refused.
 */
export async function repeatsQueuedStart(refusal: unknown, client: Client, workflowId: string): Promise<boolean> {
  const isTemporary = refusal instanceof MandateError && ['Unavailable', 'Frozen'].includes(refusal.type);
  return isTemporary && (await describeWorkflow(client.workflow, workflowId))?.status.name === 'RUNNING';
}

/** Returns whether the latest workflow with this ID failed because a worker refused to open its run. */
export async function wasStartRefused(client: Client, workflowId: string): Promise<boolean> {
  const query = { namespace: client.options.namespace, execution: { workflowId }, maximumPageSize: MAX_EVENTS };
  const response = await client.workflowService.getWorkflowExecutionHistory(query).catch((error: unknown) => {
    if (getGrpcCode(error) !== GRPC.NOT_FOUND) throw error;
  });
  const events = response?.history?.events ?? [];
  // A run that has continued as new is refused if the database has lost it, but it may have acted.
  if (events[0]?.workflowExecutionStartedEventAttributes?.continuedExecutionRunId) return false;
  if (!events.at(-1)?.workflowExecutionFailedEventAttributes) return false;
  const opening = events.find(
    (event) => event.activityTaskCompletedEventAttributes ?? event.activityTaskFailedEventAttributes,
  );
  return isRefusal(opening?.activityTaskFailedEventAttributes?.failure?.applicationFailureInfo?.type);
}
