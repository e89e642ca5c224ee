import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { NativeConnection, Worker } from '@temporalio/worker';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { EncryptionPlugin } from '../../../packages/tools/encryption/index.ts';
import { readKeyId } from '../../../packages/tools/shared/encrypted.ts';
import { listWorkflows } from '../../../src/lib/read-workflows.ts';
import { openLeaveServer, waitForRequest, type LeaveServer } from '../../cli/start/leave-server.ts';
import { listBankCalls } from '../../integrations/mcp/runs/bank.ts';
import { until } from '../../support/until.ts';
import { BANK, BANK_FILES, end, pay, READ_JAPANESE } from './bank-job.ts';
import { startChatModel } from './chat-model.ts';

const model = await startChatModel();
const folder = mkdtempSync(join(tmpdir(), 'encrypted-job-'));
const WORKFLOWS = { builtInAgent: {}, oncall: { workflow: 'oncall' } };
const jobs = Object.entries(WORKFLOWS).map(([type, fields]) => {
  // Enough for the turn to continue as new.
  const reads = Array.from({ length: 15 }, () => [READ_JAPANESE]);
  const job = model.addJob([...reads, [pay(type)], 'It is due.', end('finish', 'Paid.')]);
  const pipeline = { name: job.name, objective: `Do ${job.name}.`, actions: ['bank/pay'], reads: ['bank'] };
  return { type, job, pipeline: { ...pipeline, approvers: ['ben'], ...fields } };
});

let server: LeaveServer;
let stopWorker: () => Promise<void>;
beforeAll(async () => {
  const config = {
    model: model.settings,
    mcp: { bank: BANK },
    workflows: [{ name: 'oncall', taskQueue: 'ops' }],
    pipelines: jobs.map(({ job: { name } }) => ({ name, file: `${name}.json` })),
  };
  const pipelines = Object.fromEntries(jobs.map(({ pipeline }) => [`${pipeline.name}.json`, JSON.stringify(pipeline)]));
  const files: Record<string, string> = { ...BANK_FILES, ...pipelines, 'mandate.yaml': JSON.stringify(config) };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  server = await openLeaveServer({ env: { MANDATE_CONFIG: join(folder, 'mandate.yaml') } });
  const connection = await NativeConnection.connect({ address: server.address });
  const worker = await Worker.create({
    connection,
    taskQueue: 'ops',
    workflowsPath: fileURLToPath(new URL('fixtures/workflows.ts', import.meta.url)),
    plugins: [new EncryptionPlugin(await server.printKeys())],
    // A busy machine must not look like a deadlock.
    debugMode: true,
  });
  const running = worker.run();
  stopWorker = async () => {
    worker.shutdown();
    await running;
    await connection.close();
  };
});
afterAll(async () => {
  await stopWorker();
  await server.remove();
  model.close();
  rmSync(folder, { recursive: true });
});

it.concurrent.each(jobs)('$type does a long job on a server that requires encryption', async ({ type, job }) => {
  const run = await server.startRun(job.name);
  await until('the explanation', () => job.steps.length <= 1, 240);
  expect(job.requests.at(-1)?.messages.at(-1)?.content).toContain('planned');
  const request = await waitForRequest(run);
  const { verdict: _verdict, ...decision } = server.prove(request);
  await run.signal('approve', { ...decision, requestId: request.requestId });

  expect(await run.result()).toMatchObject({ status: 'completed' });
  expect(listBankCalls(folder, `pay ${type}`)).toHaveLength(1);
  const { workflow } = server.keyless;
  const query = `WorkflowType = "${type}" AND ExecutionStatus = "ContinuedAsNew"`;
  const { workflowId, runId } = await until('a turn that has continued', async () => {
    for await (const each of listWorkflows(workflow, query)) return each;
    return undefined;
  });
  const start = { namespace: 'default', execution: { workflowId, runId }, maximumPageSize: 10 };
  const { history } = await workflow.workflowService.getWorkflowExecutionHistory(start);
  const sent =
    history?.events?.flatMap((event) => event.activityTaskScheduledEventAttributes?.input?.payloads ?? []) ?? [];
  expect(new Set(sent.map((payload) => readKeyId(payload) !== undefined))).toEqual(new Set([true]));
});
