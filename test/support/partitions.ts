import type { Client } from '@temporalio/client';
import { until } from './until.ts';

// The value of TASK_QUEUE_TYPE_ACTIVITY in Temporal's API.
const ACTIVITY_QUEUE = 2;

/** Starts standalone activities, and returns their IDs. */
export async function queueActivities(client: Client, taskQueue: string, count: number): Promise<string[]> {
  const ids = Array.from({ length: count }, (_, index) => `${taskQueue}-${index}`);
  for (const id of ids) await client.activity.start('any', { id, taskQueue, scheduleToCloseTimeout: '1 hour' });
  return ids;
}

/** Waits until a queue holds `total` activity tasks, and returns how many are in each of its four partitions. */
export function countQueuedTasks(client: Client, taskQueue: string, total: number): Promise<number[]> {
  const partitions = [taskQueue, ...[1, 2, 3].map((number) => `/_sys/${taskQueue}/${number}`)];
  const countIn = async (name: string): Promise<number> => {
    const { taskQueueStatus } = await client.workflowService.describeTaskQueue({
      namespace: client.options.namespace,
      taskQueue: { name },
      taskQueueType: ACTIVITY_QUEUE,
      includeTaskQueueStatus: true,
    });
    return Number(taskQueueStatus?.backlogCountHint ?? 0);
  };
  return until('the queued tasks', async () => {
    const counts = await Promise.all(partitions.map(countIn));
    return counts.reduce((sum, count) => sum + count) >= total && counts;
  });
}
