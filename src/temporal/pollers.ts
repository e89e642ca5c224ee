import { TASK_QUEUES } from '../contract/ids.ts';
import { countQueuePollers } from '../lib/pollers.ts';
import type { Services } from './registration.ts';

/** Returns the number of processes that have asked for the work of a role recently. */
export function countPollers(services: Services, namespace: string, role: keyof typeof TASK_QUEUES): Promise<number> {
  return countQueuePollers(services, namespace, TASK_QUEUES[role], 'activity');
}
