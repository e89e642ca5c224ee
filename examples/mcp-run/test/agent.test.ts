import { cp, mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { bundleWorkflowCode, DefaultLogger, NativeConnection, Worker, type WorkflowBundle } from '@temporalio/worker';
import { startTestMandate, type TestMandate } from 'mandate/testing';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import * as activities from '../src/model.ts';

let mandate: TestMandate;
let connection: NativeConnection;
let workflowBundle: WorkflowBundle;
let folder: string;

beforeAll(async () => {
  // The MCP server starts beside the configuration, so a copy of that keeps it away from your own invoices.
  folder = await mkdtemp(path.join(os.tmpdir(), 'invoices-'));
  for (const file of ['mandate.yaml', 'mandate.rules.yaml', 'mandate.mcp.json', 'pipeline.yaml'])
    await cp(file, path.join(folder, file));
  await mkdir(locate('.'));
  mandate = await startTestMandate({ config: path.join(folder, 'mandate.yaml'), people: ['lea'], timeoutSeconds: 90 });
  connection = await NativeConnection.connect({ address: mandate.address });
  const workflowsPath = path.resolve('src/workflows.ts');
  workflowBundle = await bundleWorkflowCode({ workflowsPath, logger: new DefaultLogger('WARN') });
});

beforeEach(async () => {
  for (const name of await readdir(locate('.'))) await rm(locate(name), { recursive: true });
  for (const name of ['inbox', 'acme']) await mkdir(locate(name));
  await writeFile(locate('inbox/A-1042.txt'), 'Supplier: Acme\n');
  await writeFile(locate('inbox/G-2207.txt'), 'Supplier: Globex\n');
});

afterAll(async () => {
  await connection?.close();
  await mandate?.close();
  await rm(folder, { recursive: true });
});

it('files the invoices, with a second plan after a step has failed', () =>
  withWorker(async () => {
    const run = await mandate.start({ pipeline: 'pipeline.yaml', requester: 'lea', runId: 'approved' });
    const plan = await run.waitForRequest({ kind: 'plan' });
    expect(await listInvoices()).toEqual(['inbox/A-1042.txt', 'inbox/G-2207.txt']);
    await plan.approve('lea');

    const secondPlan = await run.waitForRequest({ kind: 'plan' });
    expect(await listInvoices()).toEqual(['acme/A-1042.txt', 'inbox/G-2207.txt']);
    await secondPlan.approve('lea');

    expect(await run.result()).toMatchObject({ status: 'completed' });
    expect(await listInvoices()).toEqual(['acme/A-1042.txt', 'globex/G-2207.txt']);

    // `npm run record` saves this run for the replay test.
    if (process.env.MODE === 'record') {
      await rm('test/histories', { recursive: true, force: true });
      await run.saveHistories('test/histories');
    }
  }));

it('moves nothing if the plan is rejected', () =>
  withWorker(async () => {
    const run = await mandate.start({ pipeline: 'pipeline.yaml', requester: 'lea', runId: 'rejected' });
    const plan = await run.waitForRequest({ kind: 'plan' });

    await plan.reject({ by: 'lea', reason: 'not today' });

    expect(await run.result()).toMatchObject({ approvals: [{ status: 'rejected' }] });
    expect(await listInvoices()).toEqual(['inbox/A-1042.txt', 'inbox/G-2207.txt']);
  }));

it("keeps the plan after a change that doesn't concern its steps", () =>
  withWorker(async () => {
    await mkdir(locate('globex'));
    const run = await mandate.start({ pipeline: 'pipeline.yaml', requester: 'lea', runId: 'kept' });
    const plan = await run.waitForRequest({ kind: 'plan' });

    await writeFile(locate('inbox/G-2207.txt'), 'Supplier: Globex\nTotal: 95.00 EUR\n');
    await plan.approve('lea');

    expect(await run.result()).toMatchObject({ status: 'completed', approvals: [{ status: 'approved' }] });
    expect(await listInvoices()).toEqual(['acme/A-1042.txt', 'globex/G-2207.txt']);
  }));

it('withdraws the plan and makes another if a supplier has changed', () =>
  withWorker(async () => {
    const run = await mandate.start({ pipeline: 'pipeline.yaml', requester: 'lea', runId: 'withdrawn' });
    const plan = await run.waitForRequest({ kind: 'plan' });

    await writeFile(locate('inbox/G-2207.txt'), 'Supplier: Acme\n');
    await plan.approve('lea');

    const secondPlan = await run.waitForRequest({ kind: 'plan' });
    expect(await listInvoices()).toEqual(['inbox/A-1042.txt', 'inbox/G-2207.txt']);
    await secondPlan.approve('lea');

    expect(await run.result()).toMatchObject({ status: 'completed' });
    expect(await listInvoices()).toEqual(['acme/A-1042.txt', 'acme/G-2207.txt']);
  }));

/** Runs the agent's worker until `work` is done. */
async function withWorker<T>(work: () => Promise<T>): Promise<T> {
  const worker = await Worker.create({ connection, taskQueue: 'agent', workflowBundle, activities });
  return worker.runUntil(work);
}

function locate(file: string): string {
  return path.join(folder, 'invoices', file);
}

async function listInvoices(): Promise<string[]> {
  const names = await readdir(locate('.'), { recursive: true });
  return names.filter((name) => name.endsWith('.txt')).toSorted();
}
