import type { WorkflowClient } from '@temporalio/client';
import { toDate } from './read-workflows.ts';

type Service = Pick<WorkflowClient, 'workflowService'>;

// By their numbers in Temporal's TaskQueueType.
const QUEUE_TYPES = { workflow: 1, activity: 2 } as const;
// A worker polls at least every minute, but the server lists it for five minutes.
const POLLED_WITHIN_MS = 75_000;
// WORKER_STATUS_SHUTTING_DOWN and _SHUTDOWN
const STOPPED: ReadonlySet<number> = new Set([2, 3]);

interface Poller {
  readonly identity: string;
  readonly polledMs: number;
}

/** Returns the number of processes that have polled a task queue recently. */
export async function countQueuePollers(...queue: Parameters<typeof listRecentPollers>): Promise<number> {
  return (await listRecentPollers(...queue)).length;
}

/** Returns whether a worker has polled for activities recently, and hasn't announced its shutdown since. */
export async function hasActivityWorker(service: Service, namespace: string, name: string): Promise<boolean> {
  const pollers = await listRecentPollers(service, namespace, name, 'activity');
  if (pollers.length === 0) return false;
  const query = `TaskQueue = ${JSON.stringify(name)}`;
  // Not every server keeps a list of workers.
  const listed = await service.workflowService.listWorkers({ namespace, query }).catch(() => undefined);
  const shutdowns = (listed?.workersInfo ?? [])
    .flatMap(({ workerHeartbeat }) => workerHeartbeat ?? [])
    .filter(({ status }) => STOPPED.has(Number(status)));
  // A restarted container has the same identity as before.
  const hasStopped = ({ identity, polledMs }: Poller): boolean =>
    shutdowns.some((each) => each.workerIdentity === identity && toDate(each.heartbeatTime).getTime() >= polledMs);
  return !pollers.every(hasStopped);
}

async function listRecentPollers(
  { workflowService }: Service,
  namespace: string,
  name: string,
  type: keyof typeof QUEUE_TYPES,
): Promise<Poller[]> {
  const { pollers } = await workflowService.describeTaskQueue({
    namespace,
    taskQueue: { name },
    taskQueueType: QUEUE_TYPES[type],
  });
  return (pollers ?? [])
    .map(({ identity, lastAccessTime }) => ({
      identity: identity ?? '',
      polledMs: toDate(lastAccessTime).getTime(),
    }))
    .filter(({ polledMs }) => polledMs > Date.now() - POLLED_WITHIN_MS);
}
