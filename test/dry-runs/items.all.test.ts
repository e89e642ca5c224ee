import { expect, it, onTestFinished } from 'vitest';
import { planRun } from '../../src/client.ts';
import { CALLS, FACT, JOB, openTeam, type Person } from './world.ts';

it('a dry run shows its items, and offers its steps to those who may see it', async () => {
  const team = await openTeam();
  onTestFinished(() => team.close());
  await team.project.write({ 'care.yaml': { ...JOB, item: 'customer' } });
  await team.mandate.rest(['worker']);
  await team.mandate.work(['worker']);
  team.model.calls = [CALLS.allowed, CALLS.asked].map(([name, input]) => [name, { ...input, plan_item: 'Anna B.' }]);
  const { runId, steps } = await planRun(team.as('sam'), {
    pipeline: 'care',
    inputs: { customer: 'anna' },
    requester: 'sam',
  });
  const get = async (path: string, person: Person) =>
    team.pages.get(`/runs/${runId}/${path}`, await team.pages.signIn(person));

  expect(steps.map(({ item }) => item)).toEqual(['Anna B.', 'Anna B.']);
  expect(await (await get('plan', 'sam')).text()).toMatch(/class="step-item".*Anna B\..*id="step-1".*id="step-2"/s);
  expect(await (await get('plan/steps.csv', 'sam')).text()).toMatch(new RegExp(`^2,"Anna B.".*${FACT}`, 'm'));
  expect((await get('plan/steps.csv', 'ana')).status).toBe(404);
});
