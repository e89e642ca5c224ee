import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { startChildWorker } from '../../support/start-child-worker.ts';
import { until } from '../../support/until.ts';
import { fourteenActions, Offboarding } from './offboarding.ts';

const world = new Offboarding();
beforeAll(() => world.open({ roles: ['executor'] }));
afterAll(() => world.close());

it('a plan continues after its worker is killed, and runs each step once and in order', async () => {
  await world.startWorker();
  const worker = await startChildWorker(world.mandate, {
    roles: ['worker'],
    env: { MANDATE_CONFIG: world.configFile },
  });
  onTestFinished(() => worker.kill());
  const { run, list } = await world.plan(fourteenActions());
  await run.decide('approve');
  await until('the first steps', async () => (await run.effects()).length >= 2);

  await worker.kill();
  await world.mandate.work(['worker']);
  // Each step gets its own deadline.
  for (const [index, { title }] of list.steps.entries())
    await until(title, async () => (await run.effects()).length > index);
  (await run.next()).finish();

  expect(await run.result()).toMatchObject({ status: 'completed' });
  expect(await run.effects()).toEqual(list.steps.map(({ title }) => title));
  expect(await run.entries('approval.requested')).toHaveLength(1);
});
