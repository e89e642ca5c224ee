import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { createApiAccessProof } from '../../src/client/prove-order.ts';
import { describeOnSqlite, openFresh } from '../support/databases.ts';
import { PageWorld } from '../support/page-world.ts';
import { tokenFor } from '../support/tokens.ts';

describeOnSqlite('mistakes in a request to the server', (fresh) => {
  let world: PageWorld;
  let ana: string;
  beforeEach(async () => {
    world = new PageWorld(await openFresh(fresh));
    await world.people('ana');
    ana = await world.signIn('ana');
  });
  afterEach(() => void vi.useRealTimers());

  it.each([
    ['period=constructor', /The period &quot;constructor&quot; is unknown/],
    ['from=2026-02-31', /The date &quot;2026-02-31&quot; does not exist/],
    ['to=2026-04-31', /The date &quot;2026-04-31&quot; does not exist/],
  ])('name the filter %s, and do not apply it', async (query, message) => {
    const page = await (await world.get(`/ledger?${query}`, ana)).text();

    expect(page).toMatch(message);
    expect(page).not.toMatch(/type="date" name="\w+" value="2026/);
    expect((await world.get(`/agents/bot/actions.csv?${query}`, ana)).status).toBe(400);
  });

  it('treat the names of inherited members like other names', async () => {
    const id = await world.ask({ action: { kind: 'constructor', target: {}, payload: {} } });

    expect((await world.get('/assets/constructor')).status).toBe(404);
    expect(await (await world.get(`/inbox`, ana)).text()).not.toContain('native code');
    expect((await world.get(`/requests/${id}`, ana)).status).toBe(200);
  });

  it('name the clock if a proof is 20 minutes old', async () => {
    const token = await tokenFor(world.store, 'ben');
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() - 20 * 60_000 });
    const headers = { Authorization: `Bearer ${createApiAccessProof(token)}` };
    vi.useRealTimers();

    const answer = await world.app.request('/api/me', { headers });

    expect(await answer.json()).toMatchObject({
      error: { type: 'NotSignedIn', message: expect.stringContaining('correct the clock') as string },
    });
  });
});
