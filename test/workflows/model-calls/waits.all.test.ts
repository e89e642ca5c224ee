import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { recordStalls } from '../../../src/activities/agent/workflow/stalls.ts';
import { ALERT_AFTER_MINUTES } from '../../../src/policy/agent/stall.ts';
import { changeTurn } from '../../../src/policy/agent/workflow-turn.ts';
import { until } from '../../support/until.ts';
import { World, type Run, type Setup } from '../workflow-agent/world.ts';
import { ChatServer } from './chat-server.ts';

const chat = new ChatServer();
const world = new World();
beforeAll(async () => {
  await chat.listen();
  await world.open({ config: { model: { url: chat.url, name: 'small' } }, roles: ['worker', 'executor', 'models'] });
});
afterAll(async () => {
  chat.close();
  await world.close();
});

function start(agent: Setup['agent'] = {}): Promise<Run> {
  const runId = randomUUID();
  return world.start({ runId, agent: { workflow: 'built-in', objective: `Look after ${runId}.`, ...agent } });
}

const order = () => ({ by: 'olga', time: new Date().toISOString(), reason: 'a drill' });
const readTurn = async (run: Run) => (await world.mandate.store.agents.get(run.agentId))?.workflowTurn;
const listWaits = async (run: Run) => (await world.mandate.store.runs.getState(run.id))?.waits ?? [];
const listStalls = async (run: Run) => (await run.entries('agent.event')).filter(({ event }) => event === 'stalled');

async function finish(run: Run) {
  (await chat.next(run.id)).call('finish', { text: 'All is well.' });
  return run.result();
}

it('names the queue if no process has the role models, and continues when one starts', async () => {
  await world.mandate.rest(['models']);
  const run = await start();

  const stall = await until('the stall', async () => (await listStalls(run))[0]);
  await world.mandate.work(['models']);

  expect(stall).toMatchObject({ code: 'no_models_worker', message: expect.stringContaining('mandate-models') });
  expect(await finish(run)).toMatchObject({ status: 'completed' });
});

it('says that it waits for its model during an outage, and alerts operators without the error', async () => {
  const { agents, notifications } = world.mandate.store;
  const run = await start();
  (await chat.next(run.id)).fail(503, 'The cluster is being moved.');

  const stall = await until('the stall', async () => (await listStalls(run))[0]);
  expect(stall).toMatchObject({ code: 'model_failing', message: expect.stringContaining('being moved') });
  expect(await listWaits(run)).toEqual([{ cause: 'model', stage: 'work' }]);

  await agents.update(run.agentId, (changing) => {
    changing.agent = changeTurn(changing.agent, { outage: { sinceMs: 0, isAlerted: false } });
  });
  const alert = await until('the alert', async () =>
    (await notifications.listAbout('oncall')).find((each) => each.run === run.id),
  );
  expect(JSON.stringify(alert)).toContain('The built-in agent has been held up');
  expect(JSON.stringify(alert)).not.toContain('being moved');

  expect(await finish(run)).toMatchObject({ status: 'completed' });
  expect(await listWaits(run)).toEqual([]);
});

it("doesn't alert while a slow call follows a single failure", async () => {
  const { agents } = world.mandate.store;
  const run = await start();
  (await chat.next(run.id)).fail(429, 'Slow down.');
  const slow = await chat.next(run.id);
  await until('the outage', async () => (await readTurn(run))?.outage);

  // By now it would have lasted long enough, but not by the time that the slow call began.
  const outage = { sinceMs: Date.now() - ALERT_AFTER_MINUTES * 60_000, isAlerted: false };
  await agents.update(run.agentId, (changing) => {
    changing.agent = changeTurn(changing.agent, { outage });
  });
  await recordStalls(world.mandate.client.workflow, world.mandate.store, new AbortController().signal);

  expect((await readTurn(run))?.outage).toEqual(outage);
  slow.call('finish', { text: 'All is well.' });
  expect(await run.result()).toMatchObject({ status: 'completed' });
});

it("calls no model during a pause, and doesn't count the pause toward the timeout", async () => {
  const { pauses } = world.mandate.store;
  const run = await start();
  const first = await chat.next(run.id);
  await pauses.pause({ scope: 'agent', agent: 'oncall' }, order());
  first.call('look_around', {});

  await until('the hold', async () => (await listStalls(run))[0]);
  // The hold is confirmed several times, while the worker looks for other causes.
  const since = (await readTurn(run))?.readWait?.seenAtMs ?? 0;
  await until('more attempts', async () => ((await readTurn(run))?.readWait?.seenAtMs ?? 0) > since + 2_500);
  expect(await listStalls(run)).toMatchObject([{ code: 'read_paused', message: expect.stringContaining('model') }]);
  expect((await readTurn(run))?.clock).toHaveProperty('leftMs');
  expect(chat.list(run.id)).toHaveLength(1);

  await pauses.resume({ scope: 'agent', agent: 'oncall' }, order());
  const second = await chat.next(run.id);
  expect((await readTurn(run))?.clock).toHaveProperty('deadlineMs');
  expect(await listWaits(run)).toEqual([]);
  second.call('finish', { text: 'All is well.' });
  expect(await run.result()).toMatchObject({ status: 'completed' });
});

it('keeps a reply whose record fails at first, and counts it once', async () => {
  const { agents } = world.mandate.store;
  const run = await start();
  const request = await chat.next(run.id);
  const update = agents.update.bind(agents);
  // The first write fails before its commit, and the second after it.
  const failing = vi
    .spyOn(agents, 'update')
    .mockRejectedValueOnce(new Error('The database is restarting.'))
    .mockImplementationOnce(async (...args) => {
      await update(...args);
      throw new Error('The connection was lost.');
    });

  request.call('finish', { text: 'All is well.' });
  const { status } = await run.result();
  failing.mockRestore();

  expect(status).toBe('completed');
  expect(chat.list(run.id)).toHaveLength(1);
  expect((await agents.get(run.agentId))?.usage?.tokens).toBe(Math.ceil(request.body.length / 4) + 10);
});
