import { expect, it } from 'vitest';
import { describeOnSqlite, openFresh } from '../../support/databases.ts';
import { closeGap, openGap } from '../../support/gap.ts';
import { PageWorld } from '../../support/page-world.ts';

describeOnSqlite('the inbox', (fresh) => {
  it('has an alarm until the gap is closed', async () => {
    const store = await openFresh(fresh);
    const world = new PageWorld(store);
    await world.people('ana');
    const ana = await world.signIn('ana');
    const read = async (): Promise<string> => (await world.get('/inbox', ana)).text();

    await openGap(store);
    expect(await read()).toMatch(/No record from .*2020.*mandate restored --close-gap/s);

    await closeGap(store);
    expect(await read()).not.toContain('No record from');
  });
});
