import type { Client } from '@temporalio/client';
import type { FailureType } from '../../failures.ts';
import { getGrpcCode, GRPC } from '../../lib/grpc-status.ts';

// Not `Frozen`, because the ledger records that refusal under the run's ID.
const REFUSALS: readonly unknown[] = ['InvalidInput', 'NotAllowed', 'Unavailable'] satisfies FailureType[];

// A refused start has about ten.
const MAX_EVENTS = 100;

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
  return REFUSALS.includes(opening?.activityTaskFailedEventAttributes?.failure?.applicationFailureInfo?.type);
}
