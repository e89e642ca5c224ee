import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { createMandate } from '../../../src/client.ts';
import { aRequest } from '../../support/ask.ts';
import { startPageInBrowser, type PageInBrowser } from '../../support/page-browser.ts';
import { until } from '../../support/until.ts';

const TITLES = `navigator.serviceWorker.getRegistration('/assets/notifications.js')
  .then((registration) => registration?.active ? registration.getNotifications() : undefined)
  .then((notifications) => notifications?.map(({ title }) => title))`;

describe.skipIf(inject('chromium') === '')('notifications of the browser', () => {
  let world: PageInBrowser;
  beforeAll(async () => {
    world = await startPageInBrowser(['ana', 'ben'], { roles: ['worker'] });
  });
  afterAll(() => world?.stop());

  it('report a new request while the page is in the background', async () => {
    const page = await world.signIn('ana');
    await page.context().grantPermissions(['notifications'], { origin: world.url });
    await page.goto(`${world.url}/inbox`);
    const titles = (): Promise<string[] | undefined> => page.evaluate(TITLES);
    await until('the service worker', titles);
    await page.evaluate("Object.defineProperty(document, 'hidden', { value: true })");

    const mandate = createMandate(world.mandate.client);
    await mandate.ask(aRequest({ approvers: [{ id: 'ben' }] }));
    await mandate.ask(aRequest({ approvers: [{ id: 'ana' }] }));

    await until('the notification', async () => ((await titles()) ?? []).length > 0);
    expect(await titles()).toEqual(['1 request waits for you']);
  });
});
