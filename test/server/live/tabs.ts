import type { Page } from 'playwright-core';
import { expect } from 'vitest';
import { createMandate } from '../../../src/client.ts';
import { createOneTimeSignInToken } from '../../../src/server/sign-in/session.ts';
import { aRequest } from '../../support/ask.ts';
import { DESK, type PageInBrowser } from '../../support/page-browser.ts';

/** Unlike localhost, this name is no secure context. The browser itself resolves it to this machine. */
export const PLAIN_HOST = 'mandate.test';
export const RESOLVE_PLAIN_HOST = [`--host-resolver-rules=MAP ${PLAIN_HOST} 127.0.0.1`, '--no-proxy-server'];

/** A headless browser shows all of its tabs at once. */
export async function setShown(tab: Page, isShown: boolean): Promise<void> {
  await tab.evaluate(`Object.defineProperty(document, 'hidden', { value: ${!isShown}, configurable: true });
    document.dispatchEvent(new Event('visibilitychange'))`);
}

/** Opens an address beside `first`, and leaves it in the background. */
export async function openTab(first: Page, url: string): Promise<Page> {
  const tab = await first.context().newPage();
  tab.setDefaultTimeout(120_000);
  await tab.goto(url);
  await setShown(tab, false);
  return tab;
}

/** Has `person`, whose inbox is empty, work with twenty tabs at `url`. Returns the tab that is left open. */
export async function workInTwentyTabs(site: PageInBrowser, url: string, person: string): Promise<Page> {
  const mandate = createMandate(site.mandate.client);
  const ask = (title: string) => mandate.ask(aRequest({ title, approvers: [{ id: person }] }));
  const first = await site.open({ ...DESK, ignoreHTTPSErrors: true });
  await first.goto(`${url}/sign-in#${await createOneTimeSignInToken(person, site.mandate.store)}`);
  await first.getByRole('button', { name: 'Sign in' }).click();
  await first.waitForURL('**/inbox');
  const tabs: Page[] = [];
  while (tabs.length < 19) tabs.push(await openTab(first, `${url}/inbox`));

  // The first tab hears of this through the last one.
  const { requestId } = await ask('Renew the lease');
  await first.getByRole('link', { name: 'Renew the lease' }).click();
  await first.getByRole('button', { name: /^Approve/ }).click();
  await first.getByText('You approved').waitFor();
  expect((await mandate.request(requestId)).status).toBe('approved');

  // Another tab takes over from the one with the stream.
  await first.close();
  await ask('Order more paper');
  for (const tab of tabs) await expect.poll(() => tab.title(), { timeout: 60_000 }).toBe('(1) Inbox · Mandate');
  const [left] = tabs as [Page];
  expect(await left.getByRole('link', { name: 'Order more paper' }).count()).toBe(0);
  await setShown(left, true);
  await left.getByRole('link', { name: 'Order more paper' }).waitFor();
  for (const tab of tabs.slice(1)) await tab.close();
  return left;
}
