import { setMaxListeners } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client, Connection } from '@temporalio/client';
import Sqlite from 'libsql';
import { expect, inject, it, onTestFinished } from 'vitest';
import { CALLS_QUEUE } from '../../src/contract/ids.ts';
import type { TemporalServerOptions } from '../../src/dev/temporal-server.ts';
import { countQueuedTasks, queueActivities } from '../support/partitions.ts';
import { startTemporalServer } from '../support/temporal-server.ts';
import { until } from '../support/until.ts';

const TASKS = 24;
const EARLIER_SETTINGS = [
  'matching.numTaskqueueWritePartitions=4',
  // Shortens the wait for `countTransfers`.
  'history.transferProcessorUpdateAckInterval="100ms"',
];

async function startServer(options: Partial<TemporalServerOptions> = {}) {
  const server = await startTemporalServer({ binary: inject('temporalBinary'), uiPort: null, ...options });
  onTestFinished(() => server.stop());
  const connection = await Connection.connect({ address: server.address });
  onTestFinished(() => connection.close());
  return { server, connection, client: new Client({ connection }) };
}

/** Counts the tasks that a restarted server would queue a second time, which would hide the loss of the first copy. */
function countTransfers(dataFile: string): number {
  const database = new Sqlite(dataFile, { timeout: 5_000 });
  try {
    return database.prepare('select 1 from transfer_tasks').all().length;
  } finally {
    database.close();
  }
}

// Temporal only starts forwarding in a loop after a minute, so this checks the cause.
it('queues the copies of calls in the first partition, which has nowhere to forward them', async () => {
  const { client } = await startServer();

  await queueActivities(client, CALLS_QUEUE, TASKS);

  expect(await countQueuedTasks(client, CALLS_QUEUE, TASKS)).toEqual([TASKS, 0, 0, 0]);
});

it('delivers every task that an earlier release queued in other partitions', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'mandate-partitions-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const dataFile = join(folder, 'temporal.db');
  const earlier = await startServer({ dataFile, settings: EARLIER_SETTINGS });
  const queued = await queueActivities(earlier.client, 'work', TASKS);
  const [inFirstPartition] = await countQueuedTasks(earlier.client, 'work', TASKS);
  expect(inFirstPartition).toBeLessThan(TASKS);
  await until('the end of all transfers', () => countTransfers(dataFile) === 0);
  await earlier.server.stop();

  const { connection } = await startServer({ dataFile });
  const delivered: string[] = [];
  const done = new AbortController();
  setMaxListeners(0, done.signal);
  const poll = async (): Promise<void> => {
    for (;;) {
      const request = { namespace: 'default', taskQueue: { name: 'work' } };
      const { activityId } = await connection.withDeadline(Date.now() + 60_000, () =>
        connection.workflowService.pollActivityTaskQueue(request),
      );
      if (activityId) delivered.push(activityId);
    }
  };
  const polls = [1, 2].map(() => connection.withAbortSignal(done.signal, poll));
  await Promise.race([...polls, until('all tasks', () => delivered.length >= TASKS)]).finally(() => done.abort());

  expect(delivered.toSorted()).toEqual(queued.toSorted());
});
