import { afterAll, beforeAll, expect, it } from 'vitest';
import { until } from '../../../support/until.ts';
import { tool } from '../../../workflows/workflow-agent/model.ts';
import { RecheckWorld } from './recheck-world.ts';

const world = new RecheckWorld();
beforeAll(() => world.openBank());
afterAll(() => world.close());

const order = (its: 'stop' | 'start') => world.client.orderAll({ order: its, by: 'olga', reason: 'a drill' });

it("rechecks and executes an approved plan at the second step of resuming, but holds the agent's own reads", async () => {
  const { run, to, listCalls } = await world.plan();
  await order('stop');
  await order('start');
  await run.decide('approve');
  await until('the hold', async () => (await world.readAgent(run)).workflowTurn?.stall === 'recheck_paused');
  expect(listCalls()).toEqual(['balance']);

  await order('start');
  (await run.nextInTurn(2)).call(tool('read', 'bank/balance', { to }));
  await until('a held read', async () => (await world.readAgent(run)).workflowTurn?.heldRead);
  expect(listCalls()).toEqual(['balance', 'balance', 'pay']);

  await order('start');
  (await run.next()).finish();
  expect(await run.result()).toMatchObject({ status: 'completed' });
  expect(listCalls()).toEqual(['balance', 'balance', 'pay', 'balance']);
});
