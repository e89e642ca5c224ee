import { randomUUID } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { bundleWorkflowCode, DefaultLogger } from '@temporalio/worker';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { createReadActivities } from '../../../src/activities/read-activities.ts';
import { reportText } from '../../../src/cli/run/report-text.ts';
import { changeTurn } from '../../../src/policy/agent/workflow-turn.ts';
import { until } from '../../support/until.ts';
import { World, type Run, type Setup } from '../workflow-agent/world.ts';
import { ChatServer } from './chat-server.ts';

const chat = new ChatServer();
const world = new World();
beforeAll(async () => {
  await chat.listen();
  const model = { url: chat.url, name: 'small' };
  // A reply has ten tokens, and so costs a dollar.
  const models = { priced: { ...model, price: { input: 0, output: 100_000 } } };
  const workflows = ['team', 'repeater', 'stubborn', 'tired'].map((name) => ({ name, taskQueue: world.taskQueue }));
  await world.open({ config: { model, models, workflows }, roles: ['worker', 'executor', 'models'] });
  const workflowsPath = fileURLToPath(new URL('fixtures/team.ts', import.meta.url));
  await world.startWorker({
    workflowBundle: await bundleWorkflowCode({ workflowsPath, logger: new DefaultLogger('ERROR') }),
  });
});
afterAll(async () => {
  chat.close();
  await world.close();
});

function start(agent: Setup['agent']): Promise<Run> {
  const runId = randomUUID();
  return world.start({ runId, agent: { workflow: 'built-in', objective: `Look after ${runId}.`, ...agent } });
}

const keepGoing = async (run: Run) => (await chat.next(run.id)).call('look_around', {});
const readReservations = async (run: Run) =>
  (await world.mandate.store.agents.get(run.agentId))?.workflowTurn?.reservations ?? [];

it('shows the cost while a turn works, and writes it to the ledger once', async () => {
  const run = await start({ model: 'priced' });
  await keepGoing(run);
  const second = await chat.next(run.id);

  expect(await createReadActivities(world.mandate).readRun({ runId: run.id })).toMatchObject({
    cost: { usd: 1 },
    activity: { work: { usage: { usd: 1 } } },
  });
  second.call('finish', { text: 'All is well.' });
  const report = await world.client.result(run.id);

  expect(report).toMatchObject({ status: 'completed', cost: { usd: 2, models: [{ model: 'small', calls: 2 }] } });
  expect(reportText(report)).toMatch(/small +2 +[\d,]+ +0 +0 +20 +about \$2\.00/);
  expect((await run.entries('agent.event')).filter(({ event }) => event === 'usage')).toMatchObject([{ usd: 2 }]);
});

it('stops a model that loops one call after maxUsd', async () => {
  const run = await start({ model: 'priced', budget: { maxUsd: 2.5 } });

  for (let call = 0; call < 3; call++) await keepGoing(run);
  const { status, error } = await run.result();

  expect(status).toBe('failed');
  expect(error).toContain('has used about $3.00');
  expect(chat.list(run.id)).toHaveLength(3);
});

it('stops a model without a price at maxTokens, and leaves its cost unknown', async () => {
  const run = await start({ budget: { maxTokens: 10 } });

  await keepGoing(run);
  const { status, stages, cost } = await world.client.result(run.id);

  expect([status, stages[0]?.error]).toEqual(['failed', expect.stringContaining('Raise budget.maxTokens')]);
  expect(cost).toEqual({ tokens: expect.any(Number), unpricedTokens: cost?.tokens, models: [expect.anything()] });
  expect(chat.list(run.id)).toHaveLength(1);
});

it('refuses maxUsd for a model without a price before the run starts', async () => {
  await expect(start({ budget: { maxUsd: 1 } })).rejects.toThrow("doesn't know the price of small");
});

it('fails at the next call if the model has lost the price that maxUsd needs', async () => {
  const run = await start({});
  const first = await chat.next(run.id);
  await world.mandate.store.agents.update(run.agentId, (changing) => {
    changing.agent = structuredClone(changing.agent);
    Object.assign(changing.agent.spec.stage.agent.budget, { maxUsd: 1 });
  });

  first.call('look_around', {});

  expect((await run.result()).error).toContain("can't keep to budget.maxUsd");
});

it('ends the turn of a workflow that ignores its spent budget', async () => {
  const run = await start({ workflow: 'stubborn', model: 'default', budget: { maxTokens: 10 } });

  await keepGoing(run);

  expect((await run.result()).error).toContain('Raise budget.maxTokens');
});

it('ends a turn that a restored database has never heard of', async () => {
  const run = await start({ workflow: 'stubborn', model: 'default' });
  const first = await chat.next(run.id);
  await world.mandate.store.agents.update(run.agentId, (changing) => {
    changing.agent = changeTurn(changing.agent, { number: 0 });
  });

  first.call('look_around', {});

  expect((await run.result()).error).toContain('a backup was restored');
  expect(chat.list(run.id)).toHaveLength(1);
});

it('stops a model after 3,000 steps, even if its budget has room', async () => {
  const run = await start({ workflow: 'tired', model: 'default' });

  await keepGoing(run);

  expect((await run.result()).error).toContain('within 3000 steps');
});

it("doesn't pay again for a reply whose transcript can't be written at first", async () => {
  const run = await start({ model: 'priced' });
  const first = await chat.next(run.id);
  const failing = vi.spyOn(world.mandate.store.transcripts, 'append').mockRejectedValueOnce(new Error('Restarting.'));
  onTestFinished(() => failing.mockRestore());

  first.call('finish', { text: 'All is well.' });

  expect(await world.client.result(run.id)).toMatchObject({ status: 'completed', cost: { usd: 1 } });
});

it('lets sub-agents call at once while the budget has room', async () => {
  const run = await start({ workflow: 'team', model: 'default' });

  const requests = [await chat.next(run.id), await chat.next(run.id), await chat.next(run.id)];
  for (const request of requests) request.call('finish', { text: 'All is well.' });

  expect(await world.client.result(run.id)).toMatchObject({ status: 'completed', cost: { models: [{ calls: 3 }] } });
});

it('makes sub-agents wait near the limit at the same time, and fails a workflow that catches the error', async () => {
  const updates = vi.spyOn(world.mandate.store.agents, 'update');
  const run = await start({ workflow: 'team', model: 'priced', budget: { maxUsd: 0.5 } });
  const first = await chat.next(run.id);
  const before = updates.mock.calls.length;
  await until('the others to ask again', () => updates.mock.calls.length > before + 1);
  updates.mockRestore();

  first.call('finish', { text: 'All is well.' });
  const { status, stages, cost } = await world.client.result(run.id);

  expect([status, stages[0]?.error]).toEqual(['failed', expect.stringContaining('Raise budget.maxUsd')]);
  expect(cost?.usd).toBe(1);
  expect(chat.list(run.id)).toHaveLength(1);
});

it('counts a call that has the same activity ID as an earlier one', async () => {
  const run = await start({ workflow: 'repeater', model: 'priced' });

  for (let call = 0; call < 2; call++) await keepGoing(run);

  expect(await world.client.result(run.id)).toMatchObject({ cost: { usd: 2 } });
});

it('takes a retry for the same call', async () => {
  const run = await start({ model: 'priced' });
  const first = await chat.next(run.id);
  const [reserved] = await readReservations(run);

  first.fail(503, 'Try again.');
  const second = await chat.next(run.id);

  expect(await readReservations(run)).toMatchObject([{ eventKey: reserved?.eventKey, attempt: 2 }]);
  second.call('finish', { text: 'All is well.' });
  expect(await world.client.result(run.id)).toMatchObject({ cost: { usd: 1 } });
});

it('holds a sub-agent during a pause that began while it waited for room', async () => {
  const { agents, pauses } = world.mandate.store;
  const scope = { scope: 'agent', agent: 'oncall' } as const;
  const order = { by: 'olga', time: new Date().toISOString(), reason: 'a drill' };
  const updates = vi.spyOn(agents, 'update');
  const run = await start({ workflow: 'team', model: 'priced', budget: { maxUsd: 5 } });
  const first = await chat.next(run.id);
  const before = updates.mock.calls.length;
  await until('the others to ask again', () => updates.mock.calls.length > before + 1);
  updates.mockRestore();
  const listStalls = async () => (await run.entries('agent.event')).filter(({ event }) => event === 'stalled');

  await pauses.pause(scope, order);
  onTestFinished(async () => void (await pauses.resume(scope, order)));
  await until('the hold', async () => (await listStalls())[0]);
  first.call('finish', { text: 'All is well.' });
  await until('the release', async () => (await readReservations(run)).length === 0);

  expect(await listStalls()).toMatchObject([{ code: 'read_paused' }]);
  expect(chat.list(run.id)).toHaveLength(1);
  await world.client.operate(run.id, { order: 'cancel', by: 'olga' });
});

it.each([
  ['nested too deeply', `{"a":${'['.repeat(1_500)}${']'.repeat(1_500)}}`],
  ['half a character', '{"a":"\\ud83d"}'],
])('pays only once for a reply whose arguments are %s, and continues', async (_, input) => {
  const run = await start({ model: 'priced' });

  (await chat.next(run.id)).call('look_around', input);
  (await chat.next(run.id)).call('finish', { text: 'All is well.' });

  expect(await world.client.result(run.id)).toMatchObject({ status: 'completed', cost: { usd: 2 } });
});

it('frees the room of a call that was cancelled with its run', async () => {
  const run = await start({ model: 'priced', budget: { maxUsd: 5 } });
  await chat.next(run.id);
  expect(await readReservations(run)).toHaveLength(1);

  await world.client.operate(run.id, { order: 'cancel', by: 'olga' });

  await until('the release', async () => (await readReservations(run)).length === 0);
});
