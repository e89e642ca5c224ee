import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { finish } from '../../operations/plan/world.ts';
import { DESK, PHONE, startPageInBrowser, type PageInBrowser } from '../../support/page-browser.ts';
import { BOTH_APPROVE, charge, Fees, remind } from '../../workflows/plan/fees.ts';
import { expectReadable, readMain } from './offboarding-in-browser.ts';

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const field = (page: Page, step: number, name: string) =>
  page.getByRole('group', { name: `Edit step ${step}` }).getByRole('textbox', { name });

describe.skipIf(inject('chromium') === '')("a plan's steps in a browser", () => {
  const world = new Fees();
  let site: PageInBrowser;
  beforeAll(async () => {
    await world.open();
    await world.startWorker();
    site = await startPageInBrowser(['ana', 'fay'], { running: world.mandate });
  });
  afterAll(async () => {
    await site?.stop();
    await world.close();
  });

  it('are corrected on a phone, through a refusal, a warning and a reload', async () => {
    const { run, planId } = await world.plan([charge('Birch'), remind('Birch'), charge('Cedar'), remind('Cedar')]);
    const page = await site.signIn('ana', PHONE, `/requests/${planId}`);
    const approve = () => button(page, 'Approve 4 actions').click();
    const confirm = async () => {
      await approve();
      await page.getByRole('heading', { name: 'Your edits' }).waitFor();
    };

    await button(page, 'Edit step 1').click();
    await field(page, 1, 'Amount').fill('250');
    await page.getByText('Will be 250.00 EUR instead of 30.00 EUR').waitFor();
    await expectReadable(page);
    await confirm();
    await approve();
    await page.getByText('Not approved: a fee is at most 100 euros.').waitFor();
    expect((await field(page, 1, 'Amount').boundingBox())?.y).toBeLessThan(PHONE.viewport!.height);
    expect(await field(page, 1, 'Amount').inputValue()).toBe('250');

    await field(page, 1, 'Amount').fill('25');
    await page.reload();
    await page.locator('.plan-summary', { hasText: '55.00 EUR' }).waitFor();
    expect(await page.locator('.plan-summary').innerText()).toContain('Still has an old value: step 2');
    await confirm();
    expect((await readMain(page)).match(/still has “30\.00”, which was changed in step 1/g)).toHaveLength(1);
    await expectReadable(page);

    await button(page, 'Back').click();
    await button(page, 'Edit step 2').click();
    await field(page, 2, 'Body').fill('We have added a fee of 25.00 EUR.');
    await field(page, 2, 'To').fill('books@example.org\nboss@example.org');
    await confirm();
    expect(await readMain(page)).not.toContain('still has');
    await approve();
    await finish(run);

    expect(await run.effects()).toEqual([
      'Birch [2500]',
      'Birch ["We have added a fee of 25.00 EUR.",["books@example.org","boss@example.org"]]',
      'Cedar [3000]',
      'Cedar ["We have added a fee of 30.00 EUR.",["books@example.org"]]',
    ]);
    expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true, signatures: { valid: 1 } });
  });

  it('take what is typed after a double click on Edit, which unticks nothing', async () => {
    const { planId } = await world.plan(['Ash', 'Gum', 'Ivy', 'Oak'].flatMap((name) => [charge(name), remind(name)]));
    const page = await site.signIn('ana', PHONE, `/requests/${planId}`);
    // The clicks say when they happened, because a busy machine would send them too far apart.
    const session = await page.context().newCDPSession(page);
    await button(page, 'Edit step 1').hover();
    const { x, y, height } = (await button(page, 'Edit step 1').boundingBox())!;
    const click = async (timestamp: number) => {
      const press = { x: x + 10, y: y + height / 2, button: 'left', clickCount: 1, timestamp } as const;
      for (const type of ['mousePressed', 'mouseReleased'] as const)
        await session.send('Input.dispatchMouseEvent', { ...press, type });
    };

    const now = Date.now() / 1000;
    await click(now);
    await field(page, 1, 'Amount').waitFor();
    await click(now + 0.2);
    await page.keyboard.type('25');

    expect(await field(page, 1, 'Amount').inputValue()).toBe('25');
    expect(await page.locator('.plan-steps [type=checkbox]:not(:checked)').count()).toBe(0);
  });

  it('keep the keys that were pressed while their editor loaded', async () => {
    const { planId } = await world.plan([charge('Teak'), remind('Teak')]);
    const page = await site.signIn('ana', DESK, `/requests/${planId}`);
    await page.route('**/editors', async (route) => {
      await page.keyboard.type('12.');
      await route.continue();
    });

    await button(page, 'Edit step 1').press('Enter');
    await field(page, 1, 'Amount').waitFor();
    await page.keyboard.type('50');

    expect(await field(page, 1, 'Amount').inputValue()).toBe('12.50');
  });

  it("keep a typed value in a table's row after a colleague's edit, whose old value is shown", async () => {
    const customers = 'Alder Birch Cedar Elm Fir Hazel Larch Maple Oak Pine Rowan Yew'.split(' ');
    const { planId } = await world.plan(
      customers.map((name, index) => charge(name, 3000 + index * 100)),
      { approval: BOTH_APPROVE },
    );
    const page = await site.signIn('ana', DESK, `/requests/${planId}`);
    await button(page, 'Edit step 3').click();
    await field(page, 3, 'Amount').fill('12.50');
    // The summary is dimmed until it has the new total.
    await page.locator('.plan-summary', { hasText: '406.50 EUR' }).waitFor();
    await expectReadable(page);

    await world.approve(planId, { edits: { corrections: { 2: { amount: 1000 } } } }, 'fay');
    await page.getByRole('link', { name: 'Show the new version' }).click();

    await page.getByText('Will be 12.50 EUR instead of 32.00 EUR').waitFor();
    await page.locator('.plan-summary', { hasText: '385.50 EUR' }).waitFor();
    expect(await readMain(page)).toMatch(/Birch.*10\.00 EUR.*Before the edit.*31\.00 EUR/);
    await expectReadable(page);
  });
});
