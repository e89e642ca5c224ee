import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { createMandate } from '../../../src/client.ts';
import { aRequest } from '../../support/ask.ts';
import { startPageInBrowser, type PageInBrowser } from '../../support/page-browser.ts';
import { until } from '../../support/until.ts';

const TITLES = `navigator.serviceWorker.getRegistration('/assets/notifications.js')
  .then((registration) => registration?.active ? registration.getNotifications() : undefined)
  .then((notifications) => notifications?.map(({ title }) => title))`;

// Chromium forgets a notification if the page lists the notifications while that one is being shown.
const NOTE_SHOWN = `{
  const { showNotification } = ServiceWorkerRegistration.prototype;
  ServiceWorkerRegistration.prototype.showNotification = async function (...given) {
    await showNotification.apply(this, given);
    window.hasShown = true;
  };
}; undefined`;

describe.skipIf(inject('chromium') === '')('notifications of the browser', () => {
  let world: PageInBrowser;
  beforeAll(async () => {
    // The headless shell shows no notifications.
    world = await startPageInBrowser(['ana', 'ben', 'cleo'], { roles: ['worker'], executablePath: inject('chromium') });
  });
  afterAll(() => world?.stop());

  it('report a new request while the page is in the background', async () => {
    const page = await world.signIn('ana');
    await page.context().grantPermissions(['notifications'], { origin: world.url });
    await page.goto(`${world.url}/inbox`);
    const titles = (): Promise<string[] | undefined> => page.evaluate(TITLES);
    await until('the service worker', titles);
    await page.evaluate("Object.defineProperty(document, 'hidden', { value: true })");
    await page.evaluate(NOTE_SHOWN);

    const mandate = createMandate(world.mandate.client);
    await mandate.ask(aRequest({ approvers: [{ id: 'ben' }] }));
    await mandate.ask(aRequest({ approvers: [{ id: 'ana' }] }));

    await until('the notification', () => page.evaluate('window.hasShown'));
    expect(await titles()).toEqual(['1 request is waiting for you']);
    expect(await page.title()).toBe('(1) Inbox · Mandate');
  });

  it('replace the notice of an empty inbox when a request arrives', async () => {
    const page = await world.signIn('cleo');
    await Promise.all([page.waitForResponse('**/events'), page.goto(`${world.url}/inbox`)]);
    const notice = page.getByText('Nothing needs your decision');
    await notice.waitFor();

    await createMandate(world.mandate.client).ask(aRequest({ approvers: [{ id: 'cleo' }] }));

    await page.getByRole('link', { name: 'Send a note' }).waitFor();
    expect(await notice.isVisible()).toBe(false);
  });
});
