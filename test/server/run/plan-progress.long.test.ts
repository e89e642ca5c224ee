import { chromium } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, inject, it, onTestFinished } from 'vitest';
import { startPageServer } from '../../../src/server/server.ts';
import { createOneTimeSignInToken } from '../../../src/server/sign-in/session.ts';
import { DESK, PHONE } from '../../support/page-browser.ts';
import { findPageFaults } from '../../support/page-faults.ts';
import { PageWorld } from '../../support/page-world.ts';
import { deleteMailbox, Offboarding, payExpenses, revoke, transfer } from '../../workflows/plan/offboarding.ts';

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
    await page.getByText('The plan stopped at step 4.').waitFor();

    expect(await findPageFaults(page)).toEqual([]);
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(screen.viewport?.width);
  });
});
