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
});
