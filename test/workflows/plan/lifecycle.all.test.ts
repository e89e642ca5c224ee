import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { fourteenActions, Offboarding } from './offboarding.ts';

const world = new Offboarding();
beforeAll(async () => {
  await world.open();
  await world.startWorker();
});
afterAll(() => world.close());

describe.concurrent('an exact plan', () => {
  it('runs its ticked steps in order after one decision', async () => {
    const { run, list } = await world.plan(fourteenActions());
    expect(await run.effects()).toEqual([]);
    await run.decide('approve', { edits: { skip: [4] } });
    (await run.next()).finish();

    expect(await run.result()).toMatchObject({ status: 'completed' });
    expect(await run.effects()).toEqual(list.steps.map(({ title }) => title).toSpliced(3, 1));
  });
});
