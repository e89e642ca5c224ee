import { expect, it } from 'vitest';
import { describeOnEachDatabase, openFresh } from '../support/databases.ts';
import { fillLaptops } from '../support/page-laptops.ts';
import { PageWorld } from '../support/page-world.ts';

describeOnEachDatabase('the laptops of a team', (fresh) => {
  it('shows when each was last seen, and with which rules', async () => {
    const store = await openFresh(fresh);
    const world = new PageWorld(store);
    await world.people('ana');
    const ana = await world.signIn('ana');
    const read = async (path: string): Promise<string> => (await world.get(path, ana)).text();
    expect(await read('/agents')).not.toContain('/laptops');
    await fillLaptops(store);
    await store.laptops.save({ agent: 'bo-thinkpad', seenAt: '2001-01-01T00:00:00.000Z', rulesVersion: null });

    const rows = (await read('/laptops')).split('laptop-row').slice(1);
    expect(rows).toEqual([
      expect.stringMatching(/ana-laptop.*Current rules.*just now/),
      expect.stringMatching(/bo-thinkpad.*Current rules.*38 min ago/),
      expect.stringMatching(/chidi-macbook.*Outdated rules.*4 days ago/),
      expect.stringMatching(/dana-laptop.*Outdated rules/),
      expect.stringMatching(/emil-laptop.*No valid key.*No team rules/),
    ]);
    expect(await read('/agents')).toContain('/laptops');
    expect(await read('/agents/chidi-macbook')).toContain('Outdated rules');
    expect((await world.get('/laptops')).status).toBe(303);
  });

  it('forgets one with the retention of sessions', async () => {
    const store = await openFresh(fresh);
    await fillLaptops(store);
    const before = new Date(Date.now() - 86_400_000).toISOString();

    await store.pruning.pruneSessions({ from: '', before }, { isDryRun: false, nowMs: Date.now() });
    const left = await store.laptops.list({ limit: 10 });
    expect(left.map(({ agent }) => agent)).toEqual(['ana-laptop', 'bo-thinkpad', 'dana-laptop']);
  });
});
