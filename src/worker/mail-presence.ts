import { once } from 'node:events';
import type { Client } from '@temporalio/client';
import { Worker, type NativeConnection } from '@temporalio/worker';
import { MAIL_QUEUE } from '../contract/ids.ts';
import { countQueuePollers } from '../lib/pollers.ts';

/** Polls an empty task queue until it's stopped. The role `mail` has no database in which to say that it's running. */
export async function announceMailReader(
  connection: NativeConnection,
  namespace: string,
  stopping: AbortSignal,
): Promise<void> {
  const stopped = once(stopping, 'abort');
  const worker = await Worker.create({
    connection,
    namespace,
    taskQueue: MAIL_QUEUE,
    // A worker without activities doesn't poll.
    activities: { idle: () => Promise.resolve() },
    maxConcurrentActivityTaskPolls: 1,
  });
  await worker.runUntil(stopped);
}

/** Returns false if Temporal can't tell, because an email without a reply code still leads to its request. */
export async function isMailReaderRunning({ workflow, options }: Client): Promise<boolean> {
  const readers = await countQueuePollers(workflow, options.namespace, MAIL_QUEUE, 'activity').catch(() => 0);
  return readers > 0;
}
