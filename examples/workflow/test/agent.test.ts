import { readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { bundleWorkflowCode, DefaultLogger, NativeConnection, Worker, type WorkflowBundle } from '@temporalio/worker';
import { startTestMandate, type TestMandate } from 'mandate/testing';
import { afterAll, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import * as activities from '../src/activities.ts';

const ADDED_AND_POSTED = ['web-4711: added 2', expect.stringContaining('checkout: posted')];

const callModel = vi.fn<typeof activities.callModel>(activities.callModel);
let mandate: TestMandate;
let connection: NativeConnection;
let workflowBundle: WorkflowBundle;
let cloudLog: string;

beforeAll(async () => {
  mandate = await startTestMandate({ config: 'mandate.yaml', people: ['lea'], timeoutSeconds: 90 });
  connection = await NativeConnection.connect({ address: mandate.address });
  const workflowsPath = path.resolve('src/workflows.ts');
  workflowBundle = await bundleWorkflowCode({ workflowsPath, logger: new DefaultLogger('WARN') });
  cloudLog = path.join(mandate.dataFolder, 'cloud.log');
  vi.stubEnv('CLOUD_LOG', cloudLog);
});

beforeEach(() => writeFile(cloudLog, ''));

afterAll(async () => {
  await connection?.close();
  await mandate?.close();
});

it('acts after an approval by signal', () =>
  withWorker(async () => {
    const { run, request } = await runUntilActionWaits('approved');
    expect(await readCloudLog()).toEqual([]);

    const handle = mandate.client.workflow.getHandle(run.workflowId);
    await handle.signal('approve', { by: 'lea', requestId: request.requestId });

    expect(await run.result()).toMatchObject({ status: 'completed' });
    expect(await readCloudLog()).toEqual(ADDED_AND_POSTED);

    // `npm run record` saves this run for the replay test.
    if (process.env.MODE === 'record') {
      await rm('test/histories', { recursive: true, force: true });
      await run.saveHistories('test/histories');
    }
  }));

it("doesn't act if nobody decides within an hour", () =>
  withWorker(async () => {
    const { run, request } = await runUntilActionWaits('expired');

    await request.skipTime('1h');

    expect(await run.result()).toMatchObject({ effects: [{ status: 'expired' }] });
    expect(await readCloudLog()).toEqual([]);
  }));

it('continues the conversation on a new worker', async () => {
  const { run, request } = await withWorker(() => runUntilActionWaits('restarted'));
  callModel.mockClear();

  await request.approve('lea'); // while no worker is running
  const report = await withWorker(() => run.result());

  expect(report).toMatchObject({ status: 'completed' });
  expect(await readCloudLog()).toEqual(ADDED_AND_POSTED);
  // The model only takes its two remaining steps.
  expect(callModel).toHaveBeenCalledTimes(2);
});

async function runUntilActionWaits(runId: string) {
  const inputs = { alert: 'Checkout is slow.' };
  const run = await mandate.start({ pipeline: 'pipeline.yaml', inputs, requester: 'lea', runId });
  const plan = await run.waitForRequest({ kind: 'plan' });
  await plan.approve('lea');
  return { run, request: await run.waitForRequest({ kind: 'add_servers' }) };
}

/** Runs the agent's worker until `work` is done. */
async function withWorker<T>(work: () => Promise<T>): Promise<T> {
  const options = { connection, taskQueue: 'oncall', workflowBundle, activities: { ...activities, callModel } };
  const worker = await Worker.create(options);
  return worker.runUntil(work);
}

async function readCloudLog(): Promise<string[]> {
  const text = await readFile(cloudLog, 'utf8');
  return text.split('\n').filter(Boolean);
}
