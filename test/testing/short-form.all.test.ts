import { randomUUID } from 'node:crypto';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { NativeConnection, Worker } from '@temporalio/worker';
import { afterAll, beforeAll, expect, inject, it, onTestFinished } from 'vitest';
import { createMandate, definePipeline } from '../../src/client.ts';
import type { GovernedRunWorkflow } from '../../src/contract/workflow-types.ts';
import type { TestMandate, TestRun } from '../../src/testing.ts';
import { startWithWorkflows } from '../../src/testing/start.ts';
import { anInvoice, createPayablesBank, PAYABLES_RULES } from '../support/payables.ts';
import { SHORT_PIPELINE } from '../support/pipelines.ts';
import { until } from '../support/until.ts';
import { scheduleId } from '../../src/contract/ids.ts';
import { openStore } from '../../src/store/open.ts';

const bank = createPayablesBank();
const pipeline = definePipeline({ ...SHORT_PIPELINE, workflow: 'planner', inputs: { actions: { type: 'string' } } });
const toInputs = (amount: number) => ({ actions: JSON.stringify([anInvoice({ amount }).action]) });

let mandate: TestMandate;
let connection: NativeConnection;
let worker: Worker;
let working: Promise<void>;

beforeAll(async () => {
  mandate = await startWithWorkflows(
    {
      config: { workflows: [{ name: 'planner', taskQueue: 'books' }] },
      kinds: { pay_invoice: bank.kind },
      rules: { kinds: 'all', text: PAYABLES_RULES },
      people: ['lea', 'gus'],
      requireProofs: true,
      timeoutSeconds: 120,
    },
    { codePath: inject('workflowBundle') },
  );
  connection = await NativeConnection.connect({ address: mandate.address });
  const workflowsPath = fileURLToPath(new URL('fixtures/agents.ts', import.meta.url));
  worker = await Worker.create({ connection, taskQueue: 'books', workflowsPath });
  working = worker.run();
});
afterAll(async () => {
  worker.shutdown();
  await working;
  await connection.close();
  await mandate.close();
});

const signIn = () => createMandate(mandate.client, { token: mandate.getToken('gus') });

async function approvePlan(run: TestRun) {
  await (await run.waitForRequest()).approve('lea');
  return run.result();
}

it("runs in a test's Mandate, under the rules for all kinds", async () => {
  const run = await mandate.start({ pipeline, inputs: toInputs(11) });

  expect(await approvePlan(run)).toMatchObject({ status: 'completed' });
  expect(bank.paid).toContain(11);

  const store = await openStore({ file: path.join(mandate.dataFolder, 'mandate.db') });
  onTestFinished(() => store.close());
  const stored = (await store.runs.get(run.runId))!;
  expect(stored.request.pipeline.stages).toMatchObject([{ actions: [{ followsRules: true }] }]);
});

it('is signed as it was written, and a repeated start returns the same report', async () => {
  const request = { pipeline, inputs: toInputs(21), requester: 'gus' };
  const { workflowId } = await signIn().start(request);
  const report = await approvePlan(mandate.getRun(workflowId));
  const { events } = await mandate.client.workflow.getHandle(workflowId).fetchHistory();
  const sent = events?.[0]?.workflowExecutionStartedEventAttributes?.input?.payloads?.[0]?.data;
  const args = [JSON.parse(Buffer.from(sent!).toString())];

  const repeated = await mandate.client.workflow.execute('governedRun', { workflowId, taskQueue: 'mandate', args });

  expect(repeated).toMatchObject({ status: 'completed', startedAt: report.startedAt });
  expect(bank.paid.filter((amount) => amount === 21)).toHaveLength(1);
});

it('continues a failed run', async () => {
  const first = await mandate.start({ pipeline, inputs: toInputs(31) });
  await (await first.waitForRequest()).reject({ by: 'lea', reason: 'Not yet' });
  await first.result();

  const { workflowId } = await signIn().start({ of: first.runId, from: 'clerk', requester: 'gus' });

  expect(await mandate.getRun(workflowId).waitForRequest()).toMatchObject({ status: 'pending' });
});

it('runs on a schedule', async () => {
  const library = signIn();
  await library.schedules.set({ pipeline, inputs: toInputs(41), requester: 'gus' }, { name: 'pay', cron: '0 3 1 1 *' });
  await mandate.client.schedule.getHandle(scheduleId('pay')).trigger();
  await until('the run', async () => (await library.schedules.show('pay')).lastRun !== undefined);

  await approvePlan(mandate.getRun(`run/${(await library.schedules.show('pay')).lastRun}`));

  expect(bank.paid).toContain(41);
});

it('refuses the irreversible step of a plain client without a proof', async () => {
  const report = await mandate.client.workflow.execute<GovernedRunWorkflow>('governedRun', {
    workflowId: randomUUID(),
    taskQueue: 'mandate',
    args: [{ pipeline, inputs: toInputs(51), requester: 'gus' }],
  });

  expect(report).toMatchObject({ status: 'failed', approvals: [], effects: [] });
  expect(report.stages[0]?.error).toContain('mandate prove start');
});

it.each([
  [{ approvers: ['nobody'] }, 'pipeline.approvers'],
  [{ actions: ['pay_invoice', 'refund'] }, 'pipeline.actions[1]'],
  [{ approval: { channels: ['pager'] } }, 'pipeline.approval.channels'],
])("reports a worker's refusal of %j where it was written", async (changed, place) => {
  const starting = mandate.start({ pipeline: { ...pipeline, ...changed }, inputs: toInputs(1) });

  await expect(starting).rejects.toMatchObject({ faults: [{ path: place }] });
});
