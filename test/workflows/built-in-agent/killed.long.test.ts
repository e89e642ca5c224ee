import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { readExactPlan } from '../../../src/contract/agent/exact-plan.ts';
import { listBankCalls } from '../../integrations/mcp/runs/bank.ts';
import { startChildWorker } from '../../support/start-child-worker.ts';
import { until } from '../../support/until.ts';
import { World } from '../workflow-agent/world.ts';
import { BANK, BANK_FILES, look, pay, planPayments } from './bank-job.ts';
import { startChatModel } from './chat-model.ts';

const model = await startChatModel();
const world = new World();
beforeAll(() =>
  world.open({ roles: ['executor'], config: { model: model.settings, mcp: { bank: BANK } }, files: BANK_FILES }),
);
afterAll(async () => {
  await world.close();
  model.close();
});

it("only repeats the model call during which Mandate was killed, and doesn't count the lost attempt", async () => {
  const { mandate } = world;
  const env = { MANDATE_CONFIG: world.configFile };
  const child = await startChildWorker(mandate, { roles: ['worker', 'models'], env });
  onTestFinished(() => child.kill());
  const hang = () => new Promise<never>(() => undefined);
  const job = model.addJob([[look({ to: 'ana' })], [pay('ana')], hang, [pay('ben')], 'They are due.']);
  const agent = { workflow: 'built-in', objective: `Do ${job.name}.` };
  const run = await world.start({ agent, stage: planPayments() });
  await until('the third call', () => job.requests.length === 3);

  await child.kill();
  await mandate.work(['worker', 'models']);
  await until('the last reply', () => job.steps.length === 0, 120);

  const { action } = await world.client.request(await run.request());
  expect(readExactPlan(action)?.steps.map((step) => step.action.payload['to'])).toEqual(['ana', 'ben']);
  expect(job.requests[3]).toEqual(job.requests[2]);
  expect(listBankCalls(world.folder)).toEqual(['balance ana 0']);
  expect(job.billed).toHaveLength(4);
  const { usage } = (await mandate.store.agents.get(run.agentId)) ?? {};
  expect(usage?.tokens).toBe(job.billed.reduce((sum, tokens) => sum + tokens));
});
