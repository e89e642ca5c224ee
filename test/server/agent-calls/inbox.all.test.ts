import { expect, it } from 'vitest';
import { anAgentCall } from '../../support/agent-call-request.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { PageWorld } from '../../support/page-world.ts';

describeOnEachDatabase('a waiting call in the inbox', (fresh) => {
  it('is first, with its repository and the time left, until the wait ends', async () => {
    const store = await openFresh(fresh);
    const world = new PageWorld(store);
    await world.people('ana');
    await world.ask(anAgentCall({ title: 'Urgent', priority: 'P0' }));
    const requestId = await world.ask(anAgentCall({ context: { repository: 'shop' } }));
    const ana = await world.signIn('ana');
    const readGroups = async (): Promise<string[]> =>
      (await (await world.get('/inbox', ana)).text()).split('<section class="group">').slice(1);
    const waitsUntil = new Date(Date.now() + 300_000).toISOString();

    await store.agentSessions.beginWait('claude/s1', requestId, waitsUntil);
    const [first, ...others] = await readGroups();
    for (const part of ['Waiting now', requestId, '<b>shop</b>', `datetime="${waitsUntil}" data-counts`])
      expect(first).toContain(part);
    expect(others.join()).not.toContain(requestId);

    await store.agentSessions.beginWait('claude/s1', requestId, new Date(Date.now() - 1).toISOString());
    expect((await readGroups()).join()).not.toContain('Waiting now');
  });

  it('has the same place and the same time left in every view', async () => {
    const store = await openFresh(fresh);
    const world = new PageWorld(store);
    await world.people('ana');
    const ask = (overrides: Parameters<typeof anAgentCall>[0]): Promise<string> => world.ask(anAgentCall(overrides));
    const minor = await ask({ priority: 'P2', timeoutSeconds: 600 });
    const waiting = await ask({ timeoutSeconds: 86_400 });
    const [soon, later] = [await ask({ timeoutSeconds: 1_800 }), await ask({ timeoutSeconds: 200_000 })];
    const critical = await ask({ priority: 'P0' });
    const order = [waiting, critical, soon, later, minor];
    const waitsUntil = new Date(Date.now() + 150_000).toISOString();
    await store.agentSessions.beginWait('claude/s1', waiting, waitsUntil);
    await store.agentSessions.addAllowedCallCounts([
      { sessionId: 'claude/s1', folder: '/srv/shop', startedAt: waitsUntil, lastCallAt: waitsUntil, allowed: 1 },
    ]);
    const ana = await world.signIn('ana');
    const read = async (path: string): Promise<string> => (await world.get(path, ana)).text();
    const findIds = (page: string, pattern: RegExp): string[] =>
      Array.from(page.matchAll(pattern), ([, id = '']) => id);
    const row = /class="row-title"><a href="\/requests\/([^"]*)"/g;

    expect(findIds(await read('/inbox'), row)).toEqual(order);
    expect(findIds(await read('/overview'), row)).toEqual(order.slice(0, 4));
    for (const [index, id] of order.entries()) {
      const page = await read(`/requests/${id}`);
      expect(page).toContain(`${index + 1} of 5`);
      expect(findIds(page, /href="\/requests\/([^"]*)" aria-label="(?:Previous|Next) request"/g)).toEqual(
        [order[index - 1], order[index + 1]].filter((each) => each !== undefined),
      );
    }
    // The last request lists the first under "Up next".
    for (const path of ['/inbox', '/overview', `/requests/${waiting}`, `/requests/${minor}`])
      expect(await read(path)).toContain(`datetime="${waitsUntil}" data-counts`);
  });
});
