import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { createMandate } from '../../../src/client.ts';
import type { KeptRead } from '../../../src/contract/agent/kept-reads.ts';
import { newId } from '../../../src/lib/new-id.ts';
import { PHONE, startPageInBrowser, type PageInBrowser } from '../../support/page-browser.ts';
import { findPageFaults } from '../../support/page-faults.ts';
import { aPlanStep } from '../../support/page-plan.ts';
import { aKeptRead, aPlanAfterWithdrawal, preparePlanWithReads } from '../../support/plan-reads.ts';
import { until } from '../../support/until.ts';
import { SCREENS } from './offboarding-in-browser.ts';

const SIZE = 512 * 1_024;
const OVERFLOW = 'document.documentElement.scrollWidth - innerWidth';
const UNFOLD = `for (const fold of document.querySelectorAll('.reads details')) fold.open = true`;

const listRows = (count: number) =>
  JSON.stringify(Array.from({ length: count }, (_, id) => ({ id, name: `Customer ${id}`, tags: ['vip'], hold: null })));
const CHANGES = [{ tool: 'crm/find', input: { team: 'sales' }, text: 'Changed item:\n  hold: null → "legal"' }];

describe.skipIf(inject('chromium') === '')("a plan's reads in a browser", () => {
  let site: PageInBrowser;
  beforeAll(async () => void (site = await startPageInBrowser(['ana'])));
  afterAll(() => site?.stop());

  async function ask(reads: KeptRead[], plan = aPlanAfterWithdrawal()): Promise<string> {
    const { store, client } = site.mandate;
    const requestId = newId();
    const request = await preparePlanWithReads(store, requestId, { reads, changes: CHANGES }, plan);
    await createMandate(client).ask(request, { requestId });
    await until('the plan', () => store.requests.get(requestId));
    return `/requests/${requestId}`;
  }

  it.each(SCREENS)('shows results as tables and text at $width pixels', async ({ screen }) => {
    const path = await ask([
      aKeptRead('crm/find', { team: 'sales' }, `{"next":9007199254740993,"rows":${listRows(12)}}`),
      aKeptRead('files/read', { path: 'a/'.repeat(100) }, `<img src=x>\u202Egnp.exe\n${'W'.repeat(300)}`),
      aKeptRead('crm/get', { id: 7 }, 'No such customer', { outcome: 'failed' }),
    ]);
    const page = await site.signIn('ana', screen, path);
    expect(await page.getByText('Customer 11').isVisible()).toBe(false);

    // A link to a text opens folds the way the browser's search does.
    await page.goto('about:blank');
    await page.goto(`${site.url}${path}#:~:text=Customer%2011`);
    await page.getByText('Customer 11').waitFor();

    await page.evaluate(UNFOLD);
    expect(await page.locator('#reads').innerText()).toMatch(/9007199254740993.*<img src=x>\\u202egnp\.exe\nW/s);
    expect(await page.locator('#reads tbody tr').count()).toBe(12);
    expect(await findPageFaults(page)).toEqual([]);
    expect(await page.evaluate(OVERFLOW)).toBeLessThanOrEqual(0);
  });

  it("counts the fields that a step's quote leaves out, and opens them in place", async () => {
    const others = Object.fromEntries(Array.from({ length: 12 }, (_, index) => [`field_${index}`, index]));
    const customer = JSON.stringify({ id: 7, name: 'Rowan Ltd', ...others, legal_hold: true });
    const steps = [aPlanStep('Delete customer 7', 'crm/delete_customer', { customer_id: 7 })];
    const path = await ask([aKeptRead('crm/get_customer', { customer_id: 7 }, customer)], { steps });
    const page = await site.signIn('ana', { ...PHONE, javaScriptEnabled: false }, path);
    const quote = page.locator('.step-evidence');

    expect(await quote.innerText()).toMatch(/Rowan Ltd.*\(and 12 more fields\)\s+Show all$/);
    await quote.getByText('Show all').click();
    expect(await quote.innerText()).toContain('Legal hold: true');
  });

  const toRead = (text: string, page = 0) => aKeptRead('crm/find', { page }, text);
  it.each([
    ['one long list', () => [toRead(listRows(8_500))]],
    ['thousands of reads', () => Array.from({ length: 2_000 }, (_, page) => toRead(listRows(5), page))],
    ['hidden characters', () => [toRead('a\u0007'.repeat(SIZE / 2))]],
    [
      'rows with different fields',
      () => [toRead(JSON.stringify(Array.from({ length: 40_000 }, (_, n) => ({ [`k${n}`]: 1 }))))],
    ],
  ])('stays usable on a phone with 512 KiB of %s', async (_name, createReads) => {
    const page = await site.signIn('ana', PHONE, await ask(createReads()));
    await page.evaluate(UNFOLD);

    expect(await page.locator('*').count()).toBeLessThan(12_000);
    expect(await page.evaluate(OVERFLOW)).toBeLessThanOrEqual(0);
    await page.evaluate('scrollTo(0, document.documentElement.scrollHeight / 2)');
    const button = await page.getByRole('button', { name: 'Approve 4 actions' }).boundingBox();
    expect(button!.y).toBeGreaterThan(0);
    expect(button!.y).toBeLessThan(PHONE.viewport!.height);
  });
});
