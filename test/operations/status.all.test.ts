import { expect, it } from 'vitest';
import { buildDraftUpdate } from '../../src/activities/approval/request-change.ts';
import { deferExecution } from '../../src/policy/dispatch/draft-delays.ts';
import { readConfig } from '../../src/config/config.ts';
import { BadConfiguration } from '../../src/config/configuration-errors.ts';
import { createReadiness } from '../../src/server/health.ts';
import { describeOnEachDatabase, openFresh } from '../support/databases.ts';
import { aDispatch } from '../support/dispatches.ts';
import { PageWorld } from '../support/page-world.ts';
import { RequestOnStore } from '../support/requests.ts';

describeOnEachDatabase('the status', (fresh) => {
  it('counts open work with its age, and the page shows the same', async () => {
    const store = await openFresh(fresh);
    const world = new PageWorld(store);
    await world.people('ana', 'gus');
    await world.ask({ priority: 'P0' });
    await world.ask({ priority: 'P0' });
    for (const result of [undefined, 'frozen', 'debounced'] as const) {
      const given = aDispatch('https://example.org', { reason: 'with \u0000 and "deferred"' });
      const request = new RequestOnStore(store, {}, `action/${given.draftId}`);
      await request.open(given, 'action');
      await request.decide({ by: 'ana', verdict: 'approve' });
      const nowMs = Date.now();
      await store.requests.updateRequest({ id: given.draftId, call: 'defer', nowMs }, (current) =>
        buildDraftUpdate(
          current!.state,
          nowMs,
          (draft) => result && deferExecution(draft, { result, error: '' }, nowMs),
        ),
      );
    }
    await store.globalStops.stopEverything({ orderId: '1', by: 'gus', reason: 'test', time: new Date().toISOString() });

    const status = await store.readStatus(Date.now() + 3_600_000);
    const page = await (await world.get('/status', await world.signIn('ana'))).text();

    expect(status).toMatchObject({
      requests: { P0: { count: 2 }, P1: { count: 0, oldestSeconds: 0 } },
      waiting: { executor: { count: 1 }, pause: { count: 1 }, limit: { count: 1 }, agent: { count: 0 } },
      executors: 0,
      stopped: ['decisions', 'effects', 'runs'],
    });
    expect(status.requests.P0.oldestSeconds).toBeGreaterThanOrEqual(3_600);
    expect(page).toContain('Requests with priority P0</a></td><td>2</td>');
    expect(page).toContain('<b class="danger">Everything</b>');
    expect((await world.get('/status')).status).toBe(303);
  });

  it('is live, but not ready, with an outdated schema', async () => {
    const world = new PageWorld(await (await fresh({ isEmpty: true })).open());

    const [live, ready] = [await world.get('/live'), await world.get('/ready')];

    expect(live.status).toBe(200);
    expect(ready.status).toBe(503);
    expect(await ready.json()).toMatchObject({ ready: false, checks: { schema: false } });
  });
});

it('is not ready while its workers shut down', async () => {
  expect(await createReadiness({ isWorking: () => false })()).toEqual({ ready: false, checks: { workers: false } });
});

it.each(['9464', 'localhost', 'http://localhost:9464', ':9464', 'localhost:0', 'localhost:70000'])(
  'refuses the address %s',
  (address) => {
    expect(() => readConfig({ MANDATE_METRICS: address })).toThrow(BadConfiguration);
  },
);
