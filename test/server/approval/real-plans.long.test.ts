import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { createMandate } from '../../../src/client.ts';
import { newId } from '../../../src/lib/new-id.ts';
import { startPageInBrowser, type PageInBrowser } from '../../support/page-browser.ts';
import { findPageFaults } from '../../support/page-faults.ts';
import { prepareRecordedPlan, readRecording, type RecordedName } from '../../support/recorded-plans.ts';
import { until } from '../../support/until.ts';
import { readMain, SCREENS } from './offboarding-in-browser.ts';

const NAMES: RecordedName[] = ['release', 'cleanup', 'migration'];

const findTop = async (page: Page, selector: string) => (await page.locator(selector).first().boundingBox())!.y;
const count = (text: string, part: string) => text.split(part.replaceAll(/\s+/g, ' ').trim()).length - 1;

describe.skipIf(inject('chromium') === '')('a plan from a real job', () => {
  let site: PageInBrowser;
  const paths = new Map<RecordedName, string>();
  beforeAll(async () => {
    site = await startPageInBrowser(['ana']);
    const { store, client } = site.mandate;
    for (const name of NAMES) {
      const requestId = newId();
      await createMandate(client).ask(await prepareRecordedPlan(store, requestId, name), { requestId });
      await until('the plan', () => store.requests.get(requestId));
      paths.set(name, `/requests/${requestId}`);
    }
  });
  afterAll(() => site?.stop());

  describe.each(SCREENS)('at $width pixels', ({ width, screen }) => {
    const open = (name: RecordedName) => site.signIn('ana', screen, paths.get(name));

    it.each(NAMES)('is accessible, folded and unfolded: %s', async (name) => {
      const page = await open(name);
      expect(await findPageFaults(page)).toEqual([]);

      await page.evaluate(`for (const fold of document.querySelectorAll('.request-body details')) fold.open = true`);
      expect(await findPageFaults(page)).toEqual([]);
      expect(await page.evaluate('document.documentElement.scrollWidth - innerWidth')).toBeLessThanOrEqual(0);
    });

    it('begins its 13 steps on the first screen, or the second of a phone, after two questions and a recheck', async () => {
      const page = await open('release');
      const head = (await page.locator('#step-1 .step-title').boundingBox())!;
      const bar = (await page.locator('.decision-bar').boundingBox())!;
      const { height } = page.viewportSize()!;

      expect(await page.locator('.plan-steps > li').count()).toBe(13);
      expect(head.y + head.height).toBeLessThan(width === 390 ? 2 * height - bar.height : height);
    });

    it('has its history, counts and explanation before the steps, and its questions and reads after', async () => {
      const page = await open('release');
      const parts = [
        '.plan-opening',
        '.plan-summary',
        '.quote',
        '#step-1',
        '#step-13',
        'h2:text("questions")',
        '#reads',
      ];
      const tops = await Promise.all(parts.map((part) => findTop(page, part)));

      expect(tops).toEqual(tops.toSorted((a, b) => a - b));
      expect(await readMain(page)).not.toContain('\\n');
    });

    it('names no step twice in its summary', async () => {
      const page = await open('release');
      const links = await page.locator('.plan-summary a').all();

      expect(await Promise.all(links.map((link) => link.getAttribute('href')))).toEqual(
        [1, 2, 12, 13].map((number) => `#step-${number}`),
      );
    });

    it("marks steps whose undo is unknown like those that can't be undone", async () => {
      const page = await open('release');
      const look = (mark: string) => page.locator('.plan-summary').getByText(mark).getAttribute('class');

      expect(await look('May be permanent')).toBe(await look('Cannot be undone'));
    });

    it("has each statement once and whole, below the agent's sentence", async () => {
      const page = await open('cleanup');
      const text = await readMain(page);

      for (const [index, { action, reason }] of readRecording('cleanup').plan.steps.entries()) {
        const sql = action.payload['sql'] as string;
        const step = (await page.locator(`#step-${index + 1}`).innerText()).replaceAll(/\s+/g, ' ');
        expect(step).toContain(`The agent says “${reason}” SQL ${sql.replaceAll(/\s+/g, ' ')}`);
        expect(count(text, sql)).toBe(1);
      }
    });

    it("quotes what was read about a step's subject below it, and links to the whole read", async () => {
      const page = await open('release');
      const quotation = page.locator('#step-9 .step-evidence').first();
      expect(await quotation.innerText()).toMatch(/Coupon can be applied twice.*ben wrote: .*production/s);

      await quotation.getByRole('link').click();
      await page.locator('.read-result:target').waitFor();
    });

    it('gives an earlier result one line', async () => {
      const page = await open('cleanup');

      expect(await page.locator('.result-line').allInnerTexts()).toEqual(['Result No results', 'Result No results']);
    });

    it('shows what has changed in a long file, and prints the file once', async () => {
      const page = await open('migration');
      const lines = (readRecording('migration').plan.steps[0]!.action.payload['content'] as string).trim().split('\n');

      expect(await page.locator('#step-1 .differences :is(ins, del)').count()).toBeGreaterThan(0);
      expect(count(await readMain(page), lines.slice(0, 5).join(' '))).toBe(1);
    });
  });
});
