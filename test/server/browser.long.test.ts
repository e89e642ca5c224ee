import { readFile } from 'node:fs/promises';
import type { BrowserContextOptions } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { createMandate } from '../../src/client.ts';
import { PageSettings } from '../../src/config/page.ts';
import { digestOf } from '../../src/contract/canonical.ts';
import { createInvitation, createOneTimeSignInToken } from '../../src/server/sign-in/session.ts';
import { aRequest } from '../support/ask.ts';
import { aDispatch } from '../support/dispatches.ts';
import { CLIENT, startOpenIdProvider } from '../support/open-id-provider.ts';
import { DESK, startPageInBrowser, type PageInBrowser } from '../support/page-browser.ts';
import { findPageFaults } from '../support/page-faults.ts';
import { anAgentStage, aRunRequest } from '../support/pipelines.ts';
import { until } from '../support/until.ts';
import { selectRepetitions } from '../support/repetitions.ts';

// The narrowest phone.
const PHONE: BrowserContextOptions = { viewport: { width: 320, height: 640 }, colorScheme: 'dark' };

describe.skipIf(inject('chromium') === '')('a person with a browser', () => {
  let world: PageInBrowser;
  beforeAll(async () => {
    world = await startPageInBrowser(['ana', 'ben'], { roles: ['worker', 'agents'] });
  });
  afterAll(() => world?.stop());

  const ask = async (title: string): Promise<string> => {
    const { requestId } = await createMandate(world.mandate.client).ask(aRequest({ title }));
    await until('the request', () => world.mandate.store.requests.get(requestId));
    return requestId;
  };
  const invite = (person: string): Promise<string> => {
    const changer = { by: 'ana', time: new Date().toISOString() };
    return createInvitation(person, '9999-01-01T00:00:00.000Z', changer, world.mandate.store);
  };
  const runThatFails = async (): Promise<string> => {
    const client = createMandate(world.mandate.client);
    const { runId } = await client.start(aRunRequest([anAgentStage([{ type: 'log', text: 'nothing to do' }])]));
    await client.result(runId);
    return runId;
  };

  it('decides with the keyboard only', async () => {
    await ask('Water the plants');
    const page = await world.signIn('ana');

    await page.keyboard.press('j');
    await page.keyboard.press('Enter');
    await page.getByRole('heading', { name: 'Water the plants' }).waitFor();
    await page.waitForLoadState();
    await page.keyboard.press('a');
    await page.keyboard.press('Enter');

    await page.getByText('You approved').waitFor();
    expect(await page.title()).toContain('Inbox');
  });

  it('gets the bundled typeface, and searches the ledger from its folded filters', async () => {
    const page = await world.signIn('ana', DESK, '/ledger');
    const wasShown = await page.getByLabel('Run', { exact: true }).isVisible();

    await page.keyboard.press('/');
    await page.keyboard.type('people');
    await page.keyboard.press('Enter');

    await page.waitForURL(/q=people/);
    expect(wasShown).toBe(false);
    expect(await page.evaluate("document.fonts.load('1em Inter').then(([font]) => font.status)")).toBe('loaded');
  });

  it('rejects with a reason on a phone without scripts', async () => {
    const id = await ask('Paint it black');
    const token = await createOneTimeSignInToken('ben', world.mandate.store);
    const page = await world.open({ ...PHONE, javaScriptEnabled: false });
    await page.goto(`${world.url}/requests/${id}`);
    await page.getByLabel('Your personal token').fill(token);
    await page.getByRole('button', { name: 'Sign in' }).click();

    await page.waitForURL(`**/requests/${id}`);
    const width = await page.locator('html').evaluate(({ scrollWidth }) => scrollWidth);
    await page.getByRole('button', { name: 'Reject…' }).click();
    await page.getByLabel('Or in your own words').fill('Blue is nicer');
    await page.getByRole('button', { name: 'Reject', exact: true }).click();

    await page.getByText('You rejected').waitFor();
    expect(width).toBeLessThanOrEqual(320);
    expect((await createMandate(world.mandate.client).request(id)).votes).toMatchObject([
      { by: 'ben', reason: 'Blue is nicer' },
    ]);
  });

  it('learns that a colleague was faster, and of new requests on an open page', async () => {
    const id = await ask('Only once');
    const [ana, ben] = [await world.signIn('ana'), await world.signIn('ben')];
    // A live update would remove the button of the slower approver before the press.
    await Promise.all([ana, ben].map((page) => page.route('**/events', (route) => route.abort())));
    await Promise.all([ana, ben].map((page) => page.goto(`${world.url}/requests/${id}`)));
    const watching = await world.signIn('ana');

    await Promise.all([ana, ben].map((page) => page.getByRole('button', { name: /^Approve/ }).click()));
    await Promise.all([ana, ben].map((page) => page.getByRole('status').waitFor()));
    const answers = await Promise.all([ana, ben].map((page) => page.getByRole('status').innerText()));
    // The server restarts under an open page, which finds it again.
    await world.restart();
    await ask('Something new');

    expect(answers.filter((text) => text.includes('You approved'))).toHaveLength(1);
    expect(answers.filter((text) => text.includes('already closed'))).toHaveLength(1);
    await watching.getByRole('link', { name: 'Something new' }).waitFor();
  });

  it('allows an agent to repeat an action in its run until the approval is withdrawn', async () => {
    const comment = { kind: 'github_comment', target: { repo: 'acme/site', issue: 7 }, payload: { body: 'Hello' } };
    const propose = async (run: string): Promise<string> => {
      const { draftId } = await createMandate(world.mandate.client).dispatch(aDispatch('', { action: comment, run }));
      return draftId;
    };
    const draftOf = (id: string) =>
      until('an answer', async () => {
        const { question, draft } = (await world.mandate.store.requests.get(id))?.state ?? {};
        return draft && { isAsked: question !== undefined, mandate: draft.mandate };
      });
    const first = await propose('run-1');
    await draftOf(first);
    const page = await world.signIn('ana');

    await page.goto(`${world.url}/requests/${first}`);
    await page.getByLabel('Allow the same for the rest of this run').check();
    await page.getByRole('button', { name: /^Approve/ }).click();
    await page.getByText('The agent may do the same 5 more times').waitFor();
    const [again, elsewhere] = [await draftOf(await propose('run-1')), await draftOf(await propose('run-2'))];
    await page.getByRole('link', { name: 'Withdraw this' }).click();
    await page.getByRole('button', { name: 'Withdraw' }).click();
    await page.getByText('The standing approval is withdrawn').waitFor();

    expect(again).toMatchObject({ isAsked: false, mandate: expect.any(String) as string });
    expect(elsewhere).toEqual({ isAsked: true, mandate: undefined });
    expect(await draftOf(await propose('run-1'))).toEqual({ isAsked: true, mandate: undefined });
  });

  it.each([
    ['with TLS', ''],
    ['without TLS', "Object.defineProperty(navigator, 'clipboard', { value: undefined })"],
  ])('copies the token of an invitation %s, and stays signed in after a reload', async (_, script) => {
    const page = await world.open({ ...DESK, permissions: ['clipboard-read', 'clipboard-write'] });
    await page.addInitScript(`window.clipboard = navigator.clipboard; ${script}`);
    await page.goto(`${world.url}/sign-in#${await invite('ben')}`);
    await page.getByRole('button', { name: 'Sign in' }).click();

    await page.getByRole('button', { name: 'Copy the token' }).click();
    await page.getByRole('button', { name: 'Copied' }).waitFor();
    const token = await page.getByRole('textbox', { name: 'Your personal token' }).inputValue();
    expect(await page.evaluate('window.clipboard.readText()')).toBe(token);
    await page.waitForLoadState();
    await page.reload();

    expect(await page.title()).toContain('Inbox');
  });

  it('downloads the found entries of the ledger as CSV', async () => {
    await Promise.all(['Feed the cat', 'Walk the dog'].map(ask));
    const page = await world.signIn('ana', PHONE, '/ledger?q=the+cat');

    await page.getByText('Download', { exact: true }).click();
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('link', { name: 'CSV' }).click(),
    ]);

    const [, ...rows] = (await readFile(await download.path(), 'utf8')).trim().split('\r\n');
    expect(rows).toEqual([expect.stringContaining('asked for approval of Feed the cat')]);
  });

  it('says when it has tried the name of a tool as a shell command', async () => {
    const page = await world.signIn('ana', DESK, '/rules/built-in');

    await page.getByLabel('Shell command, or tool').fill('wiki/edit');
    await page.getByRole('button', { name: 'Try' }).click();

    expect(await page.getByRole('status').innerText()).toContain('judged as a shell command');
  });

  it('signs in at a provider, and opens the requested page', async () => {
    // Another site than the provider's: the browser keeps the session from what that one leads to.
    const url = world.url.replace('127.0.0.1', 'localhost');
    const provider = await startOpenIdProvider(`${url}/sign-in/callback`);
    provider.accounts.set('17', { email: 'zoe@example.org', email_verified: true });
    const { issuer } = provider;
    const page = PageSettings.parse({
      url,
      signIn: { issuer, clientId: CLIENT.clientId, name: 'Acme', newPeople: true },
    });
    await world.restart({ page, signInSecret: CLIENT.secret });
    const tab = await world.open();

    await tab.goto(`${url}/runs`);
    await tab.getByRole('link', { name: 'Continue with Acme' }).click();
    await tab.locator('input[name=login]').fill('17');
    await tab.locator('input[name=password]').fill('any');
    await tab.locator('button[type=submit]').click();

    await tab.waitForURL('**/runs');
    expect(await tab.getByRole('link', { name: 'zoe@example.org' }).count()).toBe(1);
    await provider.stop();
  });

  it.each(
    selectRepetitions([
      ['light, at a desk', DESK],
      ['dark, on a phone', PHONE],
    ]),
  )('finds no accessibility fault: %s', async (_, how) => {
    const id = await ask('Read this');
    const runId = await runThatFails();
    const page = await world.signIn('ana', how);
    const problems: unknown[] = [];
    const check = async (screen: string): Promise<void> => {
      const faults = await findPageFaults(page);
      const width = Number(await page.evaluate('document.documentElement.scrollWidth'));
      if (width > (how.viewport?.width ?? 0)) problems.push([screen, 'is too wide', width]);
      problems.push(...faults.map((fault) => [screen, fault]));
    };
    for (const path of [
      '/inbox',
      `/requests/${id}`,
      `/requests/${id}/confirm?digest=${digestOf(aRequest().action)}`,
      '/runs',
      `/runs/${runId}`,
      `/runs/${runId}/stages/work`,
      `/runs/${runId}/report`,
      '/unknown',
      '/agents',
      '/agents/x',
      '/laptops',
      '/mandates',
      '/limits',
      '/rules',
      '/rules/built-in',
      '/ledger',
      '/ledger?q=Read+this',
      '/ledger/1',
      '/stop',
      '/me',
    ]) {
      await page.goto(`${world.url}${path}`);
      await check(path);
    }

    await page.goto(`${world.url}/rules/built-in`);
    await page.getByLabel('Shell command, or tool').fill('git push --force origin main');
    await page.getByRole('button', { name: 'Try' }).click();
    await page.getByRole('status').getByText('Rule rewrite-shared-branch').waitFor();
    await check('a tried call');

    await page.goto(`${world.url}/sign-in#${await invite('ben')}`);
    await check('an invitation');
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByRole('heading', { name: 'Welcome, ben' }).waitFor();
    await check('the welcome');

    expect(problems).toEqual([]);
  });
});
