import { TASK_QUEUES } from '../contract/ids.ts';
import type { Services } from './registration.ts';

// The value for activities in Temporal's TaskQueueType.
const ACTIVITY_QUEUE = 2;
// A worker polls at least every minute, but the server lists it for five minutes.
const POLLED_WITHIN_MS = 75_000;

/** Returns the number of processes that have asked for the work of a role recently. */
export async function countPollers(
  { workflowService }: Services,
  namespace: string,
  role: keyof typeof TASK_QUEUES,
): Promise<number> {
  const { pollers } = await workflowService.describeTaskQueue({
    namespace,
    taskQueue: { name: TASK_QUEUES[role] },
    taskQueueType: ACTIVITY_QUEUE,
  });
  const since = Date.now() - POLLED_WITHIN_MS;
  return (pollers ?? []).filter(({ lastAccessTime }) => Number(lastAccessTime?.seconds ?? 0) * 1_000 > since).length;
}
