import type { Locator } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { createMandate } from '../../../src/client.ts';
import { DESK, PHONE, startPageInBrowser, type PageInBrowser } from '../../support/page-browser.ts';
import { findPageFaults } from '../../support/page-faults.ts';
import { CART_DIFF, RecordedStage } from '../../support/review.ts';

const LONG_FOLDER = 'packages/storefront/src/features/checkout/payment-methods';
const MANY_FILES = Array.from({ length: 100 }, (_, index) =>
  CART_DIFF.replaceAll(/(?<=[ab]\/)(?=src|test)/g, `${LONG_FOLDER}/${index}/`).replace('100;', 'x'.repeat(300)),
).join('');

async function boxOf(locator: Locator): Promise<Record<'x' | 'y' | 'width' | 'height', number>> {
  const box = await locator.boundingBox();
  if (box === null) throw new Error('The element is not shown.');
  return box;
}

describe.skipIf(inject('chromium') === '')('a review in a browser', () => {
  let world: PageInBrowser;
  beforeAll(async () => {
    world = await startPageInBrowser(['ana']);
  });
  afterAll(() => world?.stop());

  async function askForReview(diff: string, summary?: string): Promise<string> {
    const { store, config, client } = world.mandate;
    const stage = await new RecordedStage(store, config.dataFolder).start();
    await world.restart({ artifacts: stage.artifacts });
    await stage.work();
    const mandate = createMandate(client);
    const { requestId } = await mandate.ask((await stage.change(diff, false, summary)).request);
    await mandate.request(requestId);
    await stage.record('proposal.accepted', { draftId: requestId });
    return requestId;
  }

  it('fits 200 files into the width of a phone, with the decision in reach', async () => {
    const id = await askForReview(MANY_FILES);
    const page = await world.signIn('ana', PHONE, `/requests/${id}`);
    expect(await page.locator('.file-row').count()).toBe(200);
    expect((await page.locator('.diff').first().boundingBox())?.y).toBeLessThan(740);

    await page.getByLabel('Filter files').fill('/99/');
    expect(await page.locator('.file-row:visible').count()).toBe(2);
    await page.getByText('The filter hides 198 of 200 files').waitFor();
    expect(await page.getByLabel('Changed files').isVisible()).toBe(false);
    await page.getByText('Jump to a file').click();
    expect(await page.locator('.tree-name:visible').allInnerTexts()).toEqual([
      LONG_FOLDER,
      '99',
      'src',
      'cart.js',
      'test',
      'cart.test.js',
    ]);
    expect(await findPageFaults(page)).toEqual([]);
    await page.getByLabel('Changed files').getByRole('link', { name: 'cart.test.js' }).click();
    await page.locator('.diff ins:visible', { hasText: '20.01' }).waitFor();
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(390);
    const { x = -1, y = -1, width = 0 } = (await page.getByRole('button', { name: /^Approve/ }).boundingBox()) ?? {};
    expect(x > 0 && x + width < 390).toBe(true);
    expect(y > 0 && y < 844).toBe(true);
  });

  it('keeps the tree and the decision beside a wide diff, by keyboard and without scripts', async () => {
    const summary = Array.from({ length: 30 }, (_, index) => `- Step ${index + 1}`).join('\n');
    const id = await askForReview(MANY_FILES, summary);
    const page = await world.open({ ...DESK, javaScriptEnabled: false });
    await page.context().addCookies(await (await world.signIn('ana')).context().cookies());
    await page.goto(`${world.url}/requests/${id}`);
    const [quote, lastStep] = [await boxOf(page.locator('.stage-work .quote')), await boxOf(page.getByText('Step 30'))];
    expect(lastStep.y + lastStep.height).toBeLessThan(quote.y + quote.height);

    const tree = page.getByLabel('Changed files');
    await tree.getByRole('link', { name: 'cart.js' }).nth(20).press('Enter');
    const file = page.locator(':target');
    expect(await file.getAttribute('data-path')).toBe(`${LONG_FOLDER}/20/src/cart.js`);
    const [list, lines] = [await boxOf(tree), await boxOf(file)];
    expect(lines.width).toBeGreaterThan(820);
    expect(lines.x).toBeGreaterThan(list.x + list.width);
    for (const { y, height } of [list, lines, await boxOf(page.getByRole('button', { name: /^Approve/ }))])
      expect([y >= 0, y + height <= 900]).toEqual([true, true]);

    await page.getByRole('button', { name: /^Approve/ }).focus();
    expect(await boxOf(file)).toEqual(lines);

    await tree.locator('summary').first().press('Enter');
    expect(await tree.locator('.tree-name:visible').allInnerTexts()).toEqual([LONG_FOLDER]);
  });

  it.each([
    ['a dark phone', PHONE],
    ['a light desk', DESK],
  ])('has no accessibility faults on %s, and requests changes', async (_, look) => {
    const id = await askForReview(CART_DIFF);
    const page = await world.signIn('ana', look, `/requests/${id}`);
    expect(await findPageFaults(page)).toEqual([]);

    expect(await page.locator('.diff ins mark').allInnerTexts()).toContain('Math');
    expect(await page.locator('.diff del .code-keyword').innerText()).toBe('return');

    await page.locator('.diff ins').first().click();
    await page.getByLabel('Comment on src/cart.js:14').fill('Use toFixed');
    await page.reload();
    await page.locator('.diff').last().focus();
    for (const key of ['ArrowDown', 'ArrowDown', 'Enter']) await page.keyboard.press(key);
    await page.keyboard.type('Add a negative price');
    expect(await findPageFaults(page)).toEqual([]);
    await page.getByRole('button', { name: /^Request changes\s*\(2\)/ }).click();
    expect(await findPageFaults(page)).toEqual([]);
    await page.getByLabel('What should the agent change?').fill('Test refunds');
    await page.getByRole('button', { name: 'Send to the agent' }).click();
    await page.getByText('You requested changes to').waitFor();

    expect(await createMandate(world.mandate.client).request(id)).toMatchObject({
      status: 'rejected',
      votes: [
        {
          reason:
            'Request changes: Test refunds\n\nsrc/cart.js:14: Use toFixed\n\ntest/cart.test.js:9: Add a negative price',
        },
      ],
    });
  });
});
