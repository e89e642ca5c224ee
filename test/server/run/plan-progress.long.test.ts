import { chromium } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, inject, it, onTestFinished } from 'vitest';
import { startPageServer } from '../../../src/server/server.ts';
import { createOneTimeSignInToken } from '../../../src/server/sign-in/session.ts';
import { DESK, PHONE } from '../../support/page-browser.ts';
import { findPageFaults } from '../../support/page-faults.ts';
import { PageWorld } from '../../support/page-world.ts';
import {
  deleteMailbox,
  fourteenActions,
  Offboarding,
  payExpenses,
  REPLAN,
  revoke,
  transfer,
} from '../../workflows/plan/offboarding.ts';

describe.skipIf(inject('chromium') === '')("a run's page in a browser", () => {
  const world = new Offboarding();
  beforeAll(async () => {
    await world.open();
    await world.startWorker();
    await new PageWorld(world.mandate.store).people('ana', 'fay');
  });
  afterAll(() => world.close());

  async function openPage(screen: typeof PHONE, path: string) {
    const { store } = world.mandate;
    const options = { store, mandate: world.client, operators: [{ id: 'gus' }], log: () => undefined };
    const server = await startPageServer({ ...options, cancelStandingApproval: async () => undefined }, '127.0.0.1', 0);
    onTestFinished(() => server.close());
    const browser = await chromium.launch({ executablePath: inject('headlessShell'), args: ['--no-sandbox'] });
    onTestFinished(() => browser.close());
    const page = await browser.newPage(screen);
    page.setDefaultTimeout(120_000);
    const url = `http://127.0.0.1:${server.port}`;
    const form = { token: await createOneTimeSignInToken('ana', store) };
    await page.request.post(`${url}/sign-in`, { form, headers: { Origin: url }, maxRedirects: 0 });
    expect((await page.goto(url + path))?.status()).toBe(200);
    return page;
  }

  it.each([PHONE, DESK])('shows the steps and the next request live at $viewport.width pixels', async (screen) => {
    const pay = payExpenses(`C-${screen.viewport?.width}`, 2_000);
    const { run, planId } = await world.plan([transfer(), revoke('Payroll'), pay, revoke('Broken'), deleteMailbox()]);
    const page = await openPage(screen, `/runs/${run.id}`);

    await run.decide('approve', { edits: { skip: [2] } });
    await page.locator(`.notices a[href="/requests/${await run.request(planId)}"]`).waitFor();
    await page.getByRole('heading', { name: '1 of 4 done' }).waitFor();
    await run.decide('approve', { by: 'fay' });
    await page.getByRole('heading', { name: 'stopped at step 4' }).waitFor();

    expect(await findPageFaults(page)).toEqual([]);
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(screen.viewport?.width);
  });

  it.each([PHONE, DESK])('starts a finished run with what matters at $viewport.width pixels', async (screen) => {
    const systems = ['Slack', 'Payroll', 'Broken', 'Jira', 'Figma', 'Zoom', 'Okta'];
    const { run } = await world.plan([transfer(), ...systems.map((system) => revoke(system))], REPLAN);
    await run.decide('approve', { edits: { skip: [3] } });
    (await (await run.next()).step(...['Repaired', ...systems.slice(3)].map((system) => revoke(system)))).finish();
    await run.decide('approve');
    (await run.next()).finish('Jonas has lost his access, except to Payroll.');
    await run.result();
    const page = await openPage(screen, `/runs/${run.id}`);

    const missed = page.locator('.missed');
    for (const part of [page.locator('.byline .badge'), missed, page.getByText('except to Payroll')]) {
      const { y, height } = (await part.boundingBox())!;
      expect(y + height).toBeLessThan(screen.viewport!.height);
    }
    expect(await missed.innerText()).toMatch(/Broken.*read-only.*Payroll.*Skipped/s);
    expect(await page.locator('main .danger, main .is-failed').count()).toBe(0);
    expect(await findPageFaults(page)).toEqual([]);
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(screen.viewport?.width);
  });

  it.each([PHONE, DESK])('counts the many steps that a failed run left at $viewport.width pixels', async (screen) => {
    const { run } = await world.plan([revoke('Broken'), ...fourteenActions()]);
    await run.decide('approve');
    (await run.next()).finish('I could not revoke the first access.');
    await run.result();
    const page = await openPage(screen, `/runs/${run.id}`);

    const { y, height } = (await page.locator('.missed').boundingBox())!;
    expect(y + height).toBeLessThan(screen.viewport!.height);
    await page.getByText('14 more').click();
    await page.locator('.missed').getByText('Okta').waitFor();
    expect(await findPageFaults(page)).toEqual([]);
  });
});
