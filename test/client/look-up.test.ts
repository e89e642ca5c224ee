import type { Client } from '@temporalio/client';
import { expect, it, vi } from 'vitest';
import { waitForRequestView } from '../../src/client/approval/look-up-request.ts';
import { registerDirectReads } from '../../src/client/read-from-worker.ts';
import { waitForRunView } from '../../src/client/run/read-run.ts';
import type { ReadActivities, RequestView } from '../../src/contract/read-activities.ts';
import type { RunView } from '../../src/contract/run/run.ts';

/** A client for a request or run whose workflow has this status. The database returns one view after the other. */
function createClient(views: readonly (RequestView | RunView | null)[], name = 'COMPLETED'): Client {
  const describe = async (): Promise<object> => ({ status: { name }, taskQueue: 'mandate' });
  const describeWorkflowExecution = async ({ execution }: { execution: { workflowId: string } }): Promise<object> => ({
    pendingActivities: [],
    workflowExecutionInfo: {
      status: 2,
      type: { name: execution.workflowId === 'run/run-1' ? 'governedRun' : 'other' },
    },
  });
  const workflow = { getHandle: () => ({ describe }), options: {}, workflowService: { describeWorkflowExecution } };
  const client = { workflow } as unknown as Client;
  const left = [...views];
  registerDirectReads(client, {
    readRequest: async () => left.shift() ?? null,
    readRun: async () => left.shift() ?? null,
  } as unknown as ReadActivities);
  return client;
}

it('finds a request that was opened and ended during the look-up', async () => {
  const view = { outcome: { status: 'rejected' } } as unknown as RequestView;

  expect(await waitForRequestView(createClient([null, view]), 'r1')).toBe(view);
});

it('reports a request that ended without being opened', async () => {
  await expect(waitForRequestView(createClient([]), 'r1')).rejects.toMatchObject({ type: 'UnknownRequest' });
});

it('says that no worker has opened a request yet, so that clients of the API continue to wait', async () => {
  vi.useFakeTimers({ toFake: ['Date'] });
  try {
    const looking = waitForRequestView(createClient([], 'RUNNING'), 'r1');
    vi.setSystemTime(Date.now() + 31_000);
    await expect(looking).rejects.toMatchObject({ type: 'NoWorker', message: expect.stringContaining('not open yet') });
  } finally {
    vi.useRealTimers();
  }
});

it('finds a run that was opened and ended during the look-up', async () => {
  vi.useFakeTimers({ toFake: ['Date'] });
  try {
    const view = { runId: 'run-1', status: 'completed' } as unknown as RunView;
    const looking = waitForRunView(createClient([null, view]), 'run-1');
    vi.setSystemTime(Date.now() + 300);
    expect(await looking).toBe(view);
  } finally {
    vi.useRealTimers();
  }
});
