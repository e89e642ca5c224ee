// One person keeps every page open through a busy day. Each test continues where the previous one ended.
import { chromium, type Browser, type Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { createMandate } from '../../../src/client.ts';
import { createOneTimeSignInToken } from '../../../src/server/sign-in/session.ts';
import { castVote } from '../../support/cast-vote.ts';
import { startFakeGitHub } from '../../support/fake-github.ts';
import { expectEqualsReloaded } from '../../support/live-page.ts';
import { DESK, startPageInBrowser, type PageInBrowser } from '../../support/page-browser.ts';
import { fillPage } from '../../support/page-example.ts';
import { fillLaptops } from '../../support/page-laptops.ts';
import { fillOperations } from '../../support/page-operations.ts';
import { openTab, setShown } from './tabs.ts';

const LISTS = [
  '/overview',
  '/inbox',
  '/inbox?tab=all',
  '/inbox?tab=decided',
  '/runs',
  '/agents',
  '/laptops',
  '/sessions',
  '/rules',
  '/mandates',
  '/limits',
  '/unknown',
  '/ledger',
  '/status',
  '/stop',
  '/me',
];
const SHOWN_AT_ONCE = 4;
const LONG_MS = 900_000;

describe.skipIf(inject('chromium') === '')('every open page equals a reloaded one', { timeout: LONG_MS }, () => {
  let github: Awaited<ReturnType<typeof startFakeGitHub>>;
  let site: PageInBrowser;
  let browser: Browser;
  let first: Page;
  const tabs = new Map<string, Page>();
  let screens: Readonly<Record<string, string>>;

  beforeAll(async () => {
    github = await startFakeGitHub();
    site = await startPageInBrowser(['ana'], { env: github.env });
    await site.restart({ operators: [{ id: 'ana' }] });
    // The site's own contexts end with each test.
    browser = await chromium.launch({ executablePath: inject('headlessShell'), args: ['--no-sandbox'] });
    first = await (await browser.newContext(DESK)).newPage();
    await first.goto(`${site.url}/sign-in#${await createOneTimeSignInToken('ana', site.mandate.store)}`);
    await first.getByRole('button', { name: 'Sign in' }).click();
    await first.waitForURL('**/inbox');
    await setShown(first, false);
  });
  afterAll(async () => {
    await browser?.close();
    await site?.stop();
    await github?.close();
  });

  async function open(paths: readonly string[]): Promise<void> {
    for (const path of paths) if (!tabs.has(path)) tabs.set(path, await openTab(first, site.url + path));
  }

  /** Shows a few tabs at a time, and returns the addresses of those that stayed as they were. */
  async function compare(paths: readonly string[]): Promise<string[]> {
    const unchanged: string[] = [];
    for (let start = 0; start < paths.length; start += SHOWN_AT_ONCE) {
      const shown = paths.slice(start, start + SHOWN_AT_ONCE).map((path) => tabs.get(path)!) as [Page, ...Page[]];
      const before = await Promise.all(shown.map((tab) => tab.content()));
      await Promise.all(shown.map((tab) => setShown(tab, true)));
      await expectEqualsReloaded(...shown);
      for (const [index, tab] of shown.entries()) {
        if ((await tab.content()) === before[index]) unchanged.push(tab.url());
        await setShown(tab, false);
      }
    }
    return unchanged;
  }

  it('after the first runs, requests and agents have arrived', async () => {
    await open(LISTS);

    screens = {
      ...(await fillPage(site.mandate)),
      ...(await fillOperations(site.mandate)),
      ...(await fillLaptops(site.mandate.store)),
    };

    expect(await compare(LISTS)).toEqual([]);
  });

  it('during a global stop', async () => {
    // A confirmation repeats what the viewer sent, and has tests of its own.
    const { confirm: _, ...others } = screens;
    await open([...Object.values(others), `${screens['run']}/transcript`]);

    await createMandate(site.mandate.client).orderAll({ order: 'stop', by: 'ana', reason: 'A drill' });

    const held = ['overview', 'inbox', 'stop', 'runs', 'run', 'request', 'email', 'status'];
    expect(await compare(held.map((name) => screens[name]!))).toEqual([]);
  });

  it('after a colleague has rejected the requests, and their runs have ended', async () => {
    const mandate = createMandate(site.mandate.client);
    for (let step = 1; step <= 3; step += 1)
      await mandate.orderAll({ order: 'start', by: 'ana', reason: 'It is over' });

    for (const { requestId } of await site.mandate.store.requests.listInbox({ who: 'ben', limit: 100 }))
      await castVote(mandate, requestId, { by: 'ben', verdict: 'reject', reason: 'Not today' });

    expect(await compare([...tabs.keys()])).toEqual([]);
  });
});
