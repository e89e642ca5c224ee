import { afterAll, beforeAll, expect, it } from 'vitest';
import { until } from '../../support/until.ts';
import { Offboarding, revoke } from './offboarding.ts';

class VerboseOffboarding extends Offboarding {
  constructor() {
    super();
    this.kinds.module = new URL('fixtures/verbose-kinds.mjs', import.meta.url);
  }
}

const world = new VerboseOffboarding();
beforeAll(async () => {
  await world.open();
  await world.startWorker();
});
afterAll(() => world.close());

it('a run whose 18 steps each return 60 KB completes, and lists them all', async () => {
  const systems = Array.from({ length: 18 }, (_, index) => `System ${index}`);
  const { run } = await world.plan(systems.map((system) => revoke(system)));
  await run.decide('approve');
  for (const [index, system] of systems.entries())
    await until(system, async () => (await run.entries('effect.settled')).length > index);
  const told = await run.next();
  for (const system of systems) expect(told.turn.prompt).toContain(`"HD-${system}"`);
  told.finish();

  const report = await world.client.result(run.id);
  expect(report).toMatchObject({ status: 'completed', warnings: [] });
  expect(report.effects).toHaveLength(18);
  expect(report.plans?.[0]?.steps).toHaveLength(18);
  expect((await world.client.show(run.id)).effects).toHaveLength(18);
});
