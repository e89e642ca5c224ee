import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { createMandate } from '../../../src/client.ts';
import { createOneTimeSignInToken } from '../../../src/server/sign-in/session.ts';
import { aRequest } from '../../support/ask.ts';
import { DESK, startPageInBrowser, type PageInBrowser } from '../../support/page-browser.ts';
import { until } from '../../support/until.ts';

describe.skipIf(inject('chromium') === '')('what a person has typed but not sent', () => {
  let world: PageInBrowser;
  let path: string;
  beforeAll(async () => {
    world = await startPageInBrowser(['ana', 'ben', 'gus'], { roles: ['worker'] });
    const request = aRequest({ approvers: [{ id: 'ana' }, { id: 'ben' }], editable: ['text'] });
    const { requestId } = await createMandate(world.mandate.client).ask(request);
    await until('the request', () => world.mandate.store.requests.get(requestId));
    path = `/requests/${requestId}`;
  });
  afterAll(() => world?.stop());

  async function typeAsAna(): Promise<Page> {
    const page = await world.signIn('ana', DESK, path);
    await page.getByText('Edit', { exact: true }).click();
    await page.getByRole('textbox', { name: 'text' }).fill('marked edit');
    await page.getByLabel('Comment (optional)').fill('marked comment');
    await page.getByRole('button', { name: 'Reject…' }).click();
    await page.locator('#reject textarea').fill('marked reason');
    return page;
  }

  async function signIn(page: Page, person: string): Promise<void> {
    await page.goto(`${world.url}/sign-in?next=/inbox#${await createOneTimeSignInToken(person, world.mandate.store)}`);
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.waitForURL('**/inbox');
  }

  async function signOut(page: Page, browser = 'This browser'): Promise<void> {
    await page.goto(`${world.url}/me`);
    const button = page.getByRole('listitem').filter({ hasText: browser }).getByRole('button').first();
    await Promise.all([page.waitForEvent('load'), button.click()]);
  }

  /** Returns the marked texts in the page's fields, and whether the tab has stored any. */
  function findTyped(page: Page): Promise<{ fields: string[]; isStored: boolean }> {
    return page.evaluate(`({
      fields: [...document.querySelectorAll('textarea, input')].map(({ value }) => value).filter((text) => text.includes('marked')).sort(),
      isStored: JSON.stringify(sessionStorage).includes('marked'),
    })`);
  }

  async function reopen(page: Page) {
    await page.goto(world.url + path);
    await page.getByLabel('Comment (optional)').waitFor();
    return findTyped(page);
  }

  const NOTHING = { fields: [], isStored: false };
  const EVERYTHING = { fields: ['marked comment', 'marked edit', 'marked reason'], isStored: true };

  it('is cleared when they sign out', async () => {
    const page = await typeAsAna();

    await signOut(page);

    expect(await findTyped(page)).toEqual(NOTHING);
    await signIn(page, 'ana');
    expect(await reopen(page)).toEqual(NOTHING);
  });

  it('is cleared in their other tabs too', async () => {
    const page = await typeAsAna();

    await signOut(await page.context().newPage());

    await page.waitForURL('**/sign-in**');
    expect(await findTyped(page)).toEqual(NOTHING);
  });

  it('stays when they sign out another browser', async () => {
    await world.signIn('ana');
    const page = await typeAsAna();

    await signOut(page, 'Another browser');

    expect(await reopen(page)).toEqual(EVERYTHING);
  });

  it.each([
    ['ana', EVERYTHING],
    ['ben', NOTHING],
  ])('is only kept for its owner when a session has expired, and %s signs in', async (person, expected) => {
    const page = await typeAsAna();
    await page.context().clearCookies();

    await signIn(page, person);

    expect(await reopen(page)).toEqual(expected);
  });

  it("doesn't return when the next person goes back in the browser", async () => {
    const page = await typeAsAna();
    await page.context().clearCookies();
    await signIn(page, 'ben');
    const left = page.waitForRequest(`${world.url}/`, { timeout: 20_000 });

    await page.evaluate(
      `void navigation.traverseTo(navigation.entries().find(({ url }) => url.endsWith('${path}')).key)`,
    );

    await left;
    await page.getByRole('navigation', { name: 'Main' }).waitFor();
    expect(await reopen(page)).toEqual(NOTHING);
  });

  it('includes their last search', async () => {
    const page = await world.signIn('ana');
    await page.goto(world.url + path, { referer: `${world.url}/inbox?q=marked` });
    const readCookies = async () => JSON.stringify(await page.context().cookies());
    expect(await readCookies()).toContain('marked');

    await signOut(page);

    expect(await readCookies()).not.toContain('marked');
  });
});
