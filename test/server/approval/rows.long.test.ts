import { randomUUID } from 'node:crypto';
import { chromium, type Browser, type BrowserContextOptions, type Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, inject, it } from 'vitest';
import { z } from 'zod';
import type { JsonObject } from '../../../src/contract/json.ts';
import { createOneTimeSignInToken } from '../../../src/server/sign-in/session.ts';
import { CallWorld } from '../../support/call-world.ts';
import { OVERLAPS } from '../../support/overlaps.ts';
import { DESK, PHONE } from '../../support/page-browser.ts';
import { findPageFaults } from '../../support/page-faults.ts';
import { aScaling, deployScaleKind } from '../../support/scale-kind.ts';
import { until } from '../../support/until.ts';

const RULES = `
approvers: [ben]
ask:
  - { tool: order, title: Order hardware, editable: [lines], irreversible: true }
  - { tool: report, title: Send the report }
  - tool: update
    editable: [lines]
    show:
      Lines: { text: input.lines, was: context.lines }
`;
const DOCK = { description: 'Thunderbolt docking station', price: 24_900, quantity: 1, sku: 'DOCK-TB4-0001' };
const CABLE = { description: 'Cable', price: 990, quantity: 2, sku: 'CABLE-USBC-02' };
const MOUSE = { description: 'Mouse', price: 2 ** 53 - 1, quantity: 2, sku: '007' };
const LINES = [DOCK, CABLE, MOUSE];

/** Lists the numbers that are split over two lines, or reach beyond anything that contains them. */
const CUT_NUMBERS = String.raw`(() => {
  const walker = document.createTreeWalker(document.querySelector('main'), NodeFilter.SHOW_TEXT);
  const cut = [];
  while (walker.nextNode()) {
    const node = walker.currentNode;
    if (!node.parentElement.checkVisibility() || node.parentElement.closest('textarea')) continue;
    for (const { 0: number, index } of node.textContent.matchAll(/\b\d[\d.,]*\b/g)) {
      const range = document.createRange();
      range.setStart(node, index);
      range.setEnd(node, index + number.length);
      const [box, second] = range.getClientRects();
      for (let each = node.parentElement; each && box; each = each.parentElement) {
        const { right, width } = each.getBoundingClientRect();
        if (second || (width > 0 && box.right > right + 1)) cut.push(number);
      }
    }
  }
  return [...new Set(cut)];
})()`;

describe.skipIf(inject('chromium') === '')('a list of records in a browser', () => {
  let world: CallWorld;
  let browser: Browser;
  beforeAll(async () => {
    world = await CallWorld.start({ rules: RULES, roles: ['worker', 'executor'] });
    const ben = { id: 'ben', kind: 'person' as const, groups: [], email: null };
    await world.mandate.store.principals.add(ben, { by: 'root', time: new Date().toISOString() });
    browser = await chromium.launch({ executablePath: inject('headlessShell'), args: ['--no-sandbox'] });
  });
  afterEach(() => Promise.all(browser.contexts().map((context) => context.close())));
  afterAll(async () => {
    await browser.close();
    await world.stop();
  });

  async function openRequest(id: string, look: BrowserContextOptions): Promise<Page> {
    await until('the request', async () => (await world.client.inbox()).some(({ requestId }) => requestId === id));
    const page = await (await browser.newContext(look)).newPage();
    page.setDefaultTimeout(120_000);
    const form = { token: await createOneTimeSignInToken('ben', world.mandate.store) };
    await page.request.post(`${world.url}/sign-in`, { form, headers: { Origin: world.url }, maxRedirects: 0 });
    await page.goto(`${world.url}/requests/${id}`);
    return page;
  }

  async function openCall(tool: string, input: JsonObject, look: BrowserContextOptions, context = {}) {
    const call = { session: randomUUID(), tool, input, context };
    return { call, page: await openRequest((await world.call(call)).id ?? '', look) };
  }

  async function expectReadable(page: Page): Promise<void> {
    expect(await findPageFaults(page)).toEqual([]);
    expect(await page.evaluate(CUT_NUMBERS)).toEqual([]);
    expect(await page.evaluate(OVERLAPS)).toEqual([]);
  }

  async function editCell(page: Page, name: string, text: string): Promise<void> {
    await page.locator(`details:has([name="edit.${name}"]) > summary`).click();
    await page.locator(`[name="edit.${name}"]`).fill(text);
  }

  const findRemover = (page: Page, row: number) => page.getByRole('checkbox', { name: `Remove Lines, row ${row} ` });
  const approve = (page: Page) => page.getByRole('button', { name: /^Approve/ }).click();
  const listMarks = (page: Page) => page.locator('main :is(ins, del)').allInnerTexts();

  describe.each([
    [390, PHONE],
    [1_280, DESK],
  ])('at %i pixels', (_width, look) => {
    it('shows every number whole, and stacks the records that need it', async () => {
      const wide = Object.fromEntries(Array.from({ length: 8 }, (_, week) => [`week${week}`, 1_234_567_890.12]));
      const { page } = await openCall('report', { lines: LINES, sales: { north: [wide, wide] } }, look);

      await expectReadable(page);
      expect(await page.locator('.table thead:visible').count()).toBe(look === PHONE ? 0 : 1);
    });

    it("edits a call's cell and removes a row, and marks only those", async () => {
      const dock = { ...DOCK, 'a.b': null, note: '\n<b>a</b>\r\nb\n' };
      const { call, page } = await openCall('order', { lines: [dock, CABLE, MOUSE] }, look);
      const address = page.url();

      await editCell(page, 'lines.1.quantity', 'none');
      await findRemover(page, 2).check();
      await editCell(page, 'lines.2.quantity', '5');
      await page.reload();
      await page.getByText('Will be 5 instead of 2').waitFor();
      expect(await page.locator('[data-edited]').innerText()).toContain('2 changes');
      await expectReadable(page);

      await approve(page);
      const word = page.locator('[name=confirmation]');
      await word.fill((await word.getAttribute('title'))!.replace('Type exactly: ', ''));
      const marks = ['5', '2', expect.stringContaining('Cable')];
      expect(await listMarks(page)).toEqual(marks);
      await expectReadable(page);

      await approve(page);
      await page.waitForURL(/decided=/);
      await page.goto(address);
      expect(await listMarks(page)).toEqual(marks);
      await expectReadable(page);
      expect(await world.call(call)).toMatchObject({ edits: { lines: [dock, { ...MOUSE, quantity: 5 }] } });
    });

    it('marks only what a call changes in the old rows', async () => {
      const { page } = await openCall('update', { lines: [CABLE, { ...MOUSE, quantity: 5 }] }, look, { lines: LINES });

      expect(await listMarks(page)).toEqual(['2', '5', expect.stringContaining('docking station')]);
      await expectReadable(page);
    });

    it("edits an action's rows without the script, and executes them with the IDs that were shown", async () => {
      const line = z.looseObject({ id: z.string().default(() => randomUUID()) });
      const received = deployScaleKind(z.object({ lines: z.array(line) }));
      const request = aScaling({ lines: LINES });
      await world.client.dispatch(request);
      const page = await openRequest(request.draftId, { ...look, javaScriptEnabled: false });
      const ids = await page.locator('dt:text-matches("entry ., ID") + dd').allInnerTexts();

      await findRemover(page, 1).check();
      await editCell(page, 'lines.1.quantity', '1');
      await page.getByRole('button', { name: 'Show the result' }).click();
      await page.getByText('This row will be removed').waitFor();
      await page.getByRole('button', { name: /^Approve/ }).press('Enter');

      expect(await until('the effect', () => received[0])).toEqual({
        lines: [
          { ...CABLE, quantity: 1, id: ids[1] },
          { ...MOUSE, id: ids[2] },
        ],
      });
    });
  });

  it('keeps a removed row in sight when the list is folded', async () => {
    const lines = Array.from({ length: 12 }, (_, index) => ({ sku: `A-${index}` }));
    const { page } = await openCall('order', { lines }, PHONE);

    await page.getByText('Show all 12').click();
    await findRemover(page, 12).check();
    await page.reload();

    expect(await page.locator('.record-list > li:visible').count()).toBe(11);
  });
});
