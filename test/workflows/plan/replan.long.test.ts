import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { startChildWorker } from '../../support/start-child-worker.ts';
import { until } from '../../support/until.ts';
import { Offboarding, REPLAN, revoke } from './offboarding.ts';

const world = new Offboarding();
beforeAll(() => world.open({ roles: ['executor'] }));
afterAll(() => world.close());

it('a job of 40 steps whose second fails takes two decisions, although its worker is killed in the second plan', async () => {
  await world.startWorker();
  const worker = await startChildWorker(world.mandate, {
    roles: ['worker'],
    env: { MANDATE_CONFIG: world.configFile },
  });
  onTestFinished(() => worker.kill());
  const systems = Array.from({ length: 40 }, (_, index) => `System ${index + 1}`);
  const { run } = await world.plan(
    systems.with(1, 'Broken').map((system) => revoke(system)),
    REPLAN,
  );
  await run.decide('approve');
  (await (await run.next()).step(...systems.slice(1).map((system) => revoke(system)))).finish();
  await run.decide('approve');
  await until('the second plan', async () => (await run.effects()).length >= 3);

  await worker.kill();
  await world.mandate.work(['worker']);
  // Each wait has its own deadline.
  for (const count of [10, 20, 30]) await until(`${count} steps`, async () => (await run.effects()).length >= count);
  (await run.next()).finish();

  expect(await world.client.result(run.id)).toMatchObject({ status: 'completed', plans: { length: 2 } });
  expect(await run.effects()).toEqual(systems.map((system) => `Revoke Jonas's access to ${system}`));
  expect(await run.entries('approval.requested')).toHaveLength(2);
  expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
});
