import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import type { Mandate } from '../../../src/client.ts';
import { MandateError } from '../../../src/client/error.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { PageWorld } from '../../support/page-world.ts';
import { aGate, aRunRequest } from '../../support/pipelines.ts';
import { RunOnStore } from '../../support/run-on-store.ts';

const WITHOUT_WORKER = {
  operate: async () => {
    await sleep(3_000);
    throw new MandateError('NoWorker', 'no worker is running');
  },
} as Pick<Mandate, 'operate'> as Mandate;

describeOnEachDatabase('the page without a worker', (fresh) => {
  it('pauses a run immediately, but only for operators', async () => {
    const world = new PageWorld(await openFresh(fresh), { mandate: WITHOUT_WORKER, operators: [{ id: 'gus' }] });
    await world.people('gus', 'ana');
    await new RunOnStore(world.store, 'r1').open(aRunRequest([aGate()]));
    const pause = async (person: string): Promise<number> => {
      const cookie = await world.signIn(person);
      const [, form = ''] =
        /name="form" value="([^"]+)"/.exec(await (await world.get('/runs/r1', cookie)).text()) ?? [];
      return (await world.send('/runs/r1', { form, order: 'pause', reason: 'wrong branch' }, cookie)).status;
    };

    await pause('ana');
    expect(await world.store.pauses.list()).toEqual([]);
    expect(await pause('gus')).toBe(303);

    expect(await world.store.pauses.list()).toMatchObject([{ by: 'gus', reason: 'wrong branch' }]);
  });
});
