import { afterAll, beforeAll, expect, it } from 'vitest';
import { recordUnstartedAgents } from '../../src/activities/agent/unstarted-agents.ts';
import { setProgramWait } from '../../src/policy/agent/program.ts';
import type { AgentRecord } from '../../src/policy/agent/record.ts';
import { createSilenceWatch } from '../../src/worker/orphaned-activities.ts';
import { withClockAhead } from '../support/clock-ahead.ts';
import { until } from '../support/until.ts';
import { World, type Run } from '../workflows/workflow-agent/world.ts';

// It has no worker with the role `agents`.
const world = new World();
beforeAll(async () => {
  await world.open();
  await world.startWorker();
});
afterAll(() => world.close());

const listWaits = async (run: Run) => (await world.mandate.store.runs.getState(run.id))?.waits ?? [];

it('shows that no worker takes an agent, and alerts operators once after 3 minutes', async () => {
  const { client, store } = world.mandate;
  const run = await world.start({ stage: { task: 'release' } });
  const watch = createSilenceWatch(client, store, (unstarted) => recordUnstartedAgents(unstarted, store));
  const listAlerts = async () => (await run.entries('agent.event')).filter(({ event }) => event === 'still_stalled');

  const wait = await until('the wait', async () => {
    await withClockAhead(60_000, watch);
    return (await listWaits(run))[0];
  });
  expect(wait).toEqual({ cause: 'agent_worker', stage: 'work' });
  expect(await listAlerts()).toEqual([]);
  await withClockAhead(200_000, () => watch().then(watch));
  expect(await listAlerts()).toHaveLength(1);

  await recordUnstartedAgents([], store);
  expect(await listWaits(run)).toEqual([]);
});

it('shows that the workflow of an agent is failing', async () => {
  const run = await world.start();
  const fail = async () => (await run.next()).response.destroy();
  await fail();

  expect(await until('the wait', async () => (await listWaits(run))[0])).toEqual({
    cause: 'agent_retry',
    stage: 'work',
  });
});

it.each<[string, (agent: AgentRecord) => AgentRecord]>([
  ['task', (agent) => setProgramWait(agent, { code: 'task_locked' })],
  ['usage_limit', (agent) => ({ ...agent, resumeAt: new Date().toISOString() })],
])('lists a run as waiting for its %s', async (cause, change) => {
  const { agents, runs } = world.mandate.store;
  const run = await world.start();
  await run.next();
  await agents.update(run.agentId, (changing) => void (changing.agent = change(changing.agent)));

  const waiting = await runs.listRuns({ limit: 10, only: 'waiting' });
  expect(waiting.find(({ runId }) => runId === run.id)?.waits).toEqual([{ cause, stage: 'work' }]);
});
