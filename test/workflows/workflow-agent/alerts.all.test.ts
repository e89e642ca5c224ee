import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Stall } from '../../../src/policy/agent/record.ts';
import { applyStall, trackOutage } from '../../../src/policy/agent/stall.ts';
import { changeTurn } from '../../../src/policy/agent/workflow-turn.ts';
import { until } from '../../support/until.ts';
import { World, type Run } from './world.ts';

const world = new World();
beforeAll(async () => {
  await world.open();
  await world.startWorker();
});
afterAll(() => world.close());

const listAlerts = async (run: Run) =>
  (await run.entries('agent.event')).filter(({ event }) => event === 'still_stalled');

it.each([
  ['undeployed', 'no_worker'],
  ['misspelt', 'task_failing'],
])('alerts operators when the %s workflow stays stuck', async (workflow, code) => {
  const { agents, notifications } = world.mandate.store;
  const run = await world.start({ agent: { workflow } });
  await until('the stall', async () => (await agents.get(run.agentId))?.workflowTurn?.stall === code);

  const { spec } = await agents.update(run.agentId, (changing) => {
    changing.agent = changeTurn(changing.agent, { outage: { sinceMs: 0, isAlerted: false } });
  });

  const alert = await until('the alert', async () =>
    (await notifications.listAbout(spec.stage.agent.id)).find((each) => each.run === run.id),
  );
  expect(alert).toMatchObject({ class: 'agent_stalled', severity: 'high' });
  expect(await listAlerts(run)).toMatchObject([{ code }]);
  expect(JSON.stringify(alert)).not.toContain('no such function');
});

/** What a check finds at each minute. */
type Checks = Record<number, Stall['code'] | undefined>;

it.each<[string, Checks, number]>([
  ['two short outages', { 0: 'no_worker', 2: 'no_worker', 3: undefined, 4: 'no_worker', 6: 'no_worker' }, 0],
  ['a wait for an approver', { 0: 'plugin_waiting', 30: 'plugin_waiting', 31: 'no_worker' }, 0],
  ['an outage whose cause changes', { 0: 'activity_failing', 3: 'no_worker', 9: 'task_failing', 30: 'no_worker' }, 1],
  ['two long outages', { 0: 'no_worker', 3: 'no_worker', 4: undefined, 5: 'no_worker', 8: 'no_worker' }, 2],
])('alerts once for each lasting outage, given %s', async (_what, checks, count) => {
  const run = await world.start();
  const prompt = await run.next();

  await world.mandate.store.agents.update(run.agentId, (changing) => {
    applyStall(changing, undefined);
    for (const [minute, code] of Object.entries(checks)) {
      applyStall(changing, code && { code, message: 'Stuck.' });
      trackOutage(changing, Number(minute) * 60_000);
    }
    applyStall(changing, undefined);
  });
  prompt.finish();

  expect(await listAlerts(run)).toHaveLength(count);
});
