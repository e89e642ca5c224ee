import { randomUUID } from 'node:crypto';
import { text } from 'node:stream/consumers';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import type { PlanStep } from '../../../src/contract/agent/exact-plan.ts';
import { approvalWorkflowId } from '../../../src/contract/ids.ts';
import { ask } from '../../support/ask.ts';
import { listPayments, listReminders } from '../../support/long-plans.ts';
import { DESK, startPageInBrowser, type PageInBrowser } from '../../support/page-browser.ts';
import { aPlanStep, preparePlanRequest } from '../../support/page-plan.ts';
import { selectRepetitions } from '../../support/repetitions.ts';
import { until } from '../../support/until.ts';
import { expectReadable, SCREENS } from './offboarding-in-browser.ts';

describe.skipIf(inject('chromium') === '')('a plan of 500 steps', () => {
  let site: PageInBrowser;
  beforeAll(async () => {
    site = await startPageInBrowser(['ana']);
  });
  afterAll(() => site?.stop());

  async function propose(steps: PlanStep[]) {
    const id = randomUUID();
    const { store, client } = site.mandate;
    await ask(client, await preparePlanRequest(store, id, { steps }), { workflowId: approvalWorkflowId(id) });
    const readApproval = async () => (await store.requests.get(id))?.state.question?.approval;
    await until("the plan's request", readApproval);
    return { path: `/requests/${id}`, readApproval };
  }
  const box = (page: Page, number: number) => page.locator(`[name="step.${number}"]`);

  describe.each([
    { job: 'reminders', steps: listReminders(250), first: /^Different “Cc”: step 153/, maxHeight: [60_000, 45_000] },
    { job: 'payments', steps: listPayments(500), first: /^Warning: step 300/, maxHeight: [42_000, 18_000] },
  ])('with $job', ({ steps, first, maxHeight }) => {
    it.each(selectRepetitions(SCREENS))(
      'is readable, and starts with what is unusual, at $width pixels',
      async ({ screen, width }) => {
        const page = await site.signIn('ana', screen, (await propose(steps)).path);

        expect(await page.locator('.plan-summary > li').first().innerText()).toMatch(first);
        expect(await page.locator('.plan-steps [type=checkbox]:visible').count()).toBe(500);
        expect(await page.evaluate('document.documentElement.scrollHeight')).toBeLessThan(
          maxHeight[width === 390 ? 0 : 1]!,
        );
        await expectReadable(page);
      },
    );
  });

  it('keeps the ticks while it is searched, and unticks the rest of an item', async () => {
    const { path, readApproval } = await propose(listReminders(250));
    const page = await site.signIn('ana', DESK, path);
    const search = page.getByRole('searchbox', { name: 'Search the steps' });

    await box(page, 1).click();
    expect(await box(page, 2).isChecked()).toBe(false);
    await search.fill('sohne muller billing103');
    await page.getByText('Showing 2 of 500 steps').waitFor();
    await box(page, 206).click();
    await page.getByText('248 × Update customer').waitFor();
    await page.getByRole('link', { name: 'step 153' }).click();
    expect(await box(page, 153).isVisible()).toBe(true);

    const download = page.waitForEvent('download');
    await page.getByRole('button', { name: 'Download as CSV' }).click();
    const file = await text(await (await download).createReadStream());
    expect(file.match(/^\d+(?=,"[^"]*","no")/gm)).toEqual(['1', '2', '206']);

    await search.fill('no such customer');
    await page.getByRole('button', { name: 'Approve 497 of 500 actions' }).click();
    await page.waitForURL(/decided=/);
    expect(await readApproval()).toMatchObject({ status: 'approved', action: { payload: { skip: [1, 2, 206] } } });
  });

  it("finds the rows that have every word, and ignores the rows' buttons", async () => {
    const steps = Array.from({ length: 20 }, (_, index) => {
      const payload = { to: index % 2 === 0 ? 'Rowan Ltd' : 'Birch Ltd', amount: 450 + Math.floor(index / 2) };
      return aPlanStep('Pay', 'pay', payload, { editable: ['amount'] });
    });
    const page = await site.signIn('ana', DESK, (await propose(steps)).path);
    const countFound = async (words: string) => {
      await page.getByRole('searchbox', { name: 'Search the steps' }).fill(words);
      return page.locator('[data-steps]:visible').count();
    };

    expect(await page.locator('.edit-step').count()).toBe(20);
    expect([await countFound('450 rowan'), await countFound('rowan'), await countFound('edit')]).toEqual([1, 10, 0]);
  });

  it('can be decided without a script', async () => {
    const { path, readApproval } = await propose(listReminders(250));
    const page = await site.signIn('ana', { ...DESK, javaScriptEnabled: false }, path);

    expect(await page.locator('.step-search').isVisible()).toBe(false);
    await box(page, 499).press('Space');
    await page.locator('.approve-plan').press('Enter');
    await page.waitForURL(/decided=/);
    expect(await readApproval()).toMatchObject({ status: 'approved', action: { payload: { skip: [499, 500] } } });
  });
});
