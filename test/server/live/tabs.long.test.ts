import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { expectEqualsReloaded } from '../../support/live-page.ts';
import { DESK, startPageInBrowser, type PageInBrowser } from '../../support/page-browser.ts';
import { until } from '../../support/until.ts';
import { Offboarding, revoke } from '../../workflows/plan/offboarding.ts';
import { openTab, PLAIN_HOST, RESOLVE_PLAIN_HOST, setShown, workInTwentyTabs } from './tabs.ts';

const STEPS = 20;

describe.skipIf(inject('chromium') === '')('twenty open tabs', () => {
  const world = new Offboarding();
  let site: PageInBrowser;
  beforeAll(async () => {
    await world.open();
    await world.startWorker();
    site = await startPageInBrowser(['ana', 'lea'], { running: world.mandate, browserArguments: RESOLVE_PLAIN_HOST });
  });
  afterAll(async () => {
    await site?.stop();
    await world.close();
  });

  it('work over plain HTTP, outside a secure context', async () => {
    const tab = await workInTwentyTabs(site, site.url.replace('127.0.0.1', PLAIN_HOST), 'lea');

    expect(await tab.evaluate('isSecureContext')).toBe(false);
  });

  it("load a running plan's page by the clock and not for each entry, and never in the background", async () => {
    const { run } = await world.plan(Array.from({ length: STEPS }, (_, index) => revoke(`System ${index}`)));
    const first = await site.signIn('ana', DESK, `/runs/${run.id}`);
    const tabs = [first];
    while (tabs.length < 20) tabs.push(await openTab(first, first.url()));
    const [shown, hidden] = [tabs.slice(0, 10), tabs.slice(10)];
    for (const tab of shown) await setShown(tab, true);
    const loads: Page[] = [];
    for (const tab of tabs) tab.on('request', (request) => request.url() === first.url() && loads.push(tab));
    const startMs = Date.now();

    await run.decide('approve');
    await until('the last step', async () => (await run.effects()).length === STEPS, 240);
    (await run.next()).finish('Jonas has lost his access.');
    await run.result();
    await first.getByText('Jonas has lost his access.').first().waitFor();

    // Together, they load two pages a second, after each has had a turn or two.
    expect(loads.length).toBeLessThan((2 * (Date.now() - startMs)) / 1_000 + 2 * shown.length);
    expect(loads.filter((tab) => hidden.includes(tab))).toHaveLength(0);
    await setShown(hidden[0]!, true);
    await expectEqualsReloaded(first, hidden[0]!);
  });
});
