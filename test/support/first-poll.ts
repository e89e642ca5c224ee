import type { Client } from '@temporalio/client';
import { until } from './until.ts';

// The value for activities in Temporal's TaskQueueType.
const ACTIVITY_QUEUE = 2;

/** Waits until a worker has asked for work since a time. Before that, a client would report that no worker runs. */
export async function waitForPoll({ workflowService, options }: Client, queue: string, sinceMs: number): Promise<void> {
  const request = { namespace: options.namespace, taskQueue: { name: queue }, taskQueueType: ACTIVITY_QUEUE };
  await until(`a worker of the queue ${queue}`, async () => {
    const { pollers } = await workflowService.describeTaskQueue(request);
    return pollers.some(
      ({ lastAccessTime: time }) => Number(time?.seconds) * 1_000 + (time?.nanos ?? 0) / 1e6 >= sinceMs,
    );
  });
}
