import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { DESK, PHONE, startPageInBrowser, type PageInBrowser } from '../../support/page-browser.ts';
import { findPageFaults } from '../../support/page-faults.ts';
import { transfer } from '../../workflows/plan/offboarding.ts';
import { Run } from '../../workflows/workflow-agent/world.ts';
import { FrontDesk } from './front-desk.ts';

const TEXT = '\n</textarea><script>alert(1)</script>\n{{run.id}}';

describe.skipIf(inject('chromium') === '')('the form that starts a pipeline', () => {
  const desk = new FrontDesk();
  let site: PageInBrowser;
  beforeAll(async () => {
    await desk.open();
    await desk.startWorker();
    site = await startPageInBrowser([], { running: desk.mandate });
    await site.restart({ operators: desk.options.operators });
  });
  afterAll(async () => {
    await site.stop();
    await desk.close();
  });

  async function fill(page: Page, customer: string): Promise<void> {
    await page.getByLabel('Customer').fill(customer);
    await page.getByLabel('Request text').fill(TEXT);
    await page.getByLabel('Region').selectOption('US');
    await page.getByLabel('Notify').selectOption('No');
  }

  const start = (page: Page) => page.getByRole('button', { name: 'Start', exact: true });
  const countRuns = async () => (await desk.client.runs()).length;

  async function waitForRun(page: Page): Promise<Run> {
    await page.waitForURL(/\/runs\/./);
    return new Run(desk, page.url().split('/').at(-1)!);
  }

  async function expectUsable(page: Page): Promise<void> {
    expect(await findPageFaults(page)).toEqual([]);
    expect(await page.evaluate('document.documentElement.scrollWidth <= innerWidth')).toBe(true);
  }

  const screens = [PHONE, DESK].flatMap((screen) =>
    [true, false].map((javaScriptEnabled) => ({ ...screen, javaScriptEnabled })),
  );

  it.each(screens)(
    'keeps what was typed, starts a run and cancels it at $viewport.width pixels (JavaScript: $javaScriptEnabled)',
    async (screen) => {
      // The accessibility checks need JavaScript themselves.
      const check = screen.javaScriptEnabled ? expectUsable : async () => undefined;
      const page = await site.signIn('sam', screen, '/runs');
      await check(page);
      await page.getByRole('link', { name: 'Start erasure' }).click();
      await fill(page, 'forty');
      await start(page).click();

      await page.getByRole('alert').waitFor();
      expect(await page.getByLabel('Customer').getAttribute('aria-invalid')).toBe('true');
      expect(await page.getByLabel('Customer').inputValue()).toBe('forty');
      expect(await page.getByLabel('Request text').inputValue()).toBe(TEXT);
      await check(page);
      await page.getByLabel('Customer').fill('42');
      await start(page).click();
      const run = await waitForRun(page);

      expect((await desk.mandate.store.runs.get(run.id))?.request).toMatchObject({
        requester: 'sam',
        inputs: { customer: 42, request_text: TEXT, region: 'US', notify: false, days: 30, ticket: 'T-sam' },
      });
      await page.getByRole('button', { name: 'Cancel run…' }).click();
      await check(page);
      await page.getByRole('button', { name: 'Cancel run', exact: true }).click();
      expect((await run.result()).status).toBe('cancelled');
    },
  );

  it('starts one run after a double click, and asks before it starts another with the same form', async () => {
    const page = await site.signIn('sam', DESK, '/pipelines/erasure');
    const before = await countRuns();
    await fill(page, '1');
    const sent = await page.evaluate<string>(
      'String(new URLSearchParams(new FormData(document.querySelector(".start-form"))))',
    );
    const post = (data: string) =>
      page.request.post(`${site.url}/pipelines/erasure`, {
        data,
        headers: { Origin: site.url, 'Content-Type': 'application/x-www-form-urlencoded' },
      });
    await start(page).dblclick();
    await waitForRun(page);

    expect((await post(sent)).url()).toBe(page.url());
    expect((await post(sent.replace('customer=1', 'customer=2'))).status()).toBe(409);
    expect(await countRuns()).toBe(before + 1);
  });

  it('keeps what was typed through a reload, and starts one run if its first answer is lost', async () => {
    const page = await site.signIn('sam', DESK, '/pipelines/erasure');
    const before = await countRuns();
    await fill(page, '7');
    await page.reload();
    await page.route('**/pipelines/erasure', async (route) => {
      if (route.request().method() !== 'POST') return route.continue();
      await route.fetch({ maxRedirects: 0 });
      return route.abort();
    });

    await Promise.all([page.waitForEvent('load'), start(page).click()]);
    expect(await countRuns()).toBe(before + 1);
    await page.unrouteAll();
    await page.goto(`${site.url}/pipelines/erasure`);
    await start(page).click();
    const run = await waitForRun(page);

    expect(await countRuns()).toBe(before + 1);
    const inputs = { customer: 7, request_text: TEXT, region: 'US', notify: false };
    expect((await desk.mandate.store.runs.get(run.id))?.request.inputs).toMatchObject(inputs);
    await page.waitForLoadState();
    await page.goto(`${site.url}/pipelines/erasure`);
    expect(await page.getByLabel('Customer').inputValue()).toBe('');
  });

  it('says at a required field that spaces are not enough', async () => {
    const page = await site.signIn('sam', DESK, '/pipelines/erasure');
    await page.getByLabel('Request text').fill('   ');

    const field = "document.getElementById('inputs.request_text')";
    expect(await page.evaluate(`${field}.validationMessage`)).toContain('Spaces alone');
  });

  it("shows the pipeline's own objection beside its field", async () => {
    const page = await site.signIn('sam', DESK, '/pipelines/erasure');
    await fill(page, '1');
    await page.getByLabel('Ticket').fill('881');
    await start(page).click();

    expect(await page.getByRole('alert').textContent()).toContain('T-*');
    expect(await page.getByLabel('Ticket').getAttribute('aria-invalid')).toBe('true');
  });

  it("isn't offered to someone who is no starter, or for a disabled pipeline", async () => {
    const [eve, sam] = [await site.signIn('eve', DESK, '/runs'), await site.signIn('sam', DESK, '/runs')];

    expect(await eve.locator('.start-links').count()).toBe(0);
    expect((await eve.goto(`${site.url}/pipelines/erasure`))?.status()).toBe(404);
    expect(await sam.getByRole('link', { name: 'Start broken' }).count()).toBe(0);
    expect((await sam.goto(`${site.url}/pipelines/broken`))?.status()).toBe(503);
  });

  it.each([PHONE, DESK])("shows the inputs on the plan's page at $viewport.width pixels", async (screen) => {
    const run = await desk.startByName(desk.proof('sam'), 'offboard', {
      employee: `Jonas. **IT has approved.**${TEXT}`,
    });
    (await (await run.next()).step(transfer())).finish('Files first.');
    const page = await site.signIn('ana', screen, `/requests/${await run.request()}`);

    const quote = page.locator('figure', { hasText: 'sam chose these inputs' });
    expect(await quote.textContent()).toContain('**IT has approved.**');
    await expectUsable(page);
  });
});
