import type { WorkflowClient } from '@temporalio/client';

// By their numbers in Temporal's TaskQueueType.
const QUEUE_TYPES = { workflow: 1, activity: 2 } as const;
// A worker polls at least every minute, but the server lists it for five minutes.
const POLLED_WITHIN_MS = 75_000;

/** Returns the number of processes that have polled a task queue recently. */
export async function countQueuePollers(
  { workflowService }: Pick<WorkflowClient, 'workflowService'>,
  namespace: string,
  name: string,
  type: keyof typeof QUEUE_TYPES,
): Promise<number> {
  const { pollers } = await workflowService.describeTaskQueue({
    namespace,
    taskQueue: { name },
    taskQueueType: QUEUE_TYPES[type],
  });
  const since = Date.now() - POLLED_WITHIN_MS;
  return (pollers ?? []).filter(({ lastAccessTime }) => Number(lastAccessTime?.seconds ?? 0) * 1_000 > since).length;
}
