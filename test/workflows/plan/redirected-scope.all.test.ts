import { afterAll, beforeAll, expect, it } from 'vitest';
import { readExactPlan } from '../../../src/contract/agent/exact-plan.ts';
import { Offboarding, REPLAN, revoke } from './offboarding.ts';

const world = new Offboarding();
beforeAll(async () => {
  await world.open();
  await world.startWorker();
});
afterAll(() => world.close());

it("keeps a step outside a redirect's scope out of the next plan", async () => {
  const { run, planId } = await world.plan([revoke('Slack')], REPLAN);
  await world.client.operate(run.id, { order: 'redirect', by: 'olga', scope: 'system=Jira' });
  const planned = await (await run.next()).step(revoke('Slack'), revoke('Jira'));
  planned.finish();
  const plan = await world.client.request(await run.request(planId));

  expect(planned.results[0]).toMatchObject({ outcome: 'refused' });
  expect(readExactPlan(plan.action)?.steps).toMatchObject([{ action: { target: { system: 'Jira' } } }]);
});
