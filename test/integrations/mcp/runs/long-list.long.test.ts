import { afterAll, beforeAll, expect, inject, it, onTestFinished } from 'vitest';
import { DESK, PHONE, startPageInBrowser } from '../../../support/page-browser.ts';
import { findPageFaults } from '../../../support/page-faults.ts';
import { PageWorld } from '../../../support/page-world.ts';
import { startChildWorker } from '../../../support/start-child-worker.ts';
import { until } from '../../../support/until.ts';
import { bounce, startShop } from './shop.ts';

const COUNT = 250;
const PATIENCE_SECONDS = 1_500;

const shop = await startShop();
beforeAll(() => shop.open({ roles: ['executor', 'models'] }));
afterAll(() => shop.close());

it(
  'one approval covers 247 of 250 customers after three errors and a killed worker',
  async () => {
    const { world, calls, hooks } = shop;
    const { mandate, client } = world;
    const customers = Array.from({ length: COUNT }, (_, index) => `Customer ${index + 1}`);
    const failing = [0.1, 0.5, 0.9].map((share) => `Customer ${COUNT * share}`);
    const child = await startChildWorker(mandate, { roles: ['worker'], env: { MANDATE_CONFIG: world.configFile } });
    onTestFinished(() => child.kill());
    for (const customer of failing) hooks.set(`email ${customer}`, bounce);
    // The worker dies before it hears of this error, while the first one has no answer yet.
    hooks.set(`email ${failing[1]}`, async () => {
      await child.kill();
      await mandate.work(['worker']);
      bounce();
    });
    const { run, job } = await shop.plan(customers, 'shop', PATIENCE_SECONDS);
    const requestsBefore = job.billed.length;

    await run.decide('approve');
    const expected = customers.flatMap((name) => [
      `email ${name}`,
      ...(failing.includes(name) ? [] : [`mark ${name}`]),
    ]);
    await until('the last customer', () => calls.includes(expected.at(-1)!), PATIENCE_SECONDS);
    const unknown = await shop.mapUnknown(run.id);
    expect(Object.keys(unknown).sort()).toEqual(failing.toSorted());
    expect(job.billed).toHaveLength(requestsBefore);
    for (const id of Object.values(unknown)) await client.reconcile(id, { by: 'ana', outcome: 'did_not_happen' });
    // The agent has continued as new, so it only looks for the outcomes once a minute.
    await until('the last turn', () => job.steps.length === 0, PATIENCE_SECONDS);
    const { status, error } = await run.result();

    expect(calls).toEqual(expected);
    expect(await run.entries('approval.requested')).toHaveLength(1);
    expect(status).toBe('failed');
    expect(error).toContain(`${COUNT - 3} of ${COUNT} items are done.`);
    const prompt = JSON.stringify(job.requests.at(-1));
    expect(prompt.match(/550 Mailbox/g)).toHaveLength(3);
  },
  2 * PATIENCE_SECONDS * 1_000,
);

it.skipIf(inject('chromium') === '')(
  'the form for items that were set aside is accessible, fits a phone, and keeps its answers after a look at a step',
  async () => {
    const { mandate } = shop.world;
    await mandate.work(['worker']);
    await new PageWorld(mandate.store).people('ana');
    const long = 'Birch Dental Practice and Orthodontic Laboratory of Northumberland';
    shop.hooks.set('email Ash', bounce).set(`mark ${long}`, bounce);
    const { run } = await shop.plan(['Ash', long]);
    await run.decide('approve');
    await until('both errors', async () => Object.keys(await shop.mapUnknown(run.id)).length === 2);
    const browser = await startPageInBrowser([], { running: mandate });
    onTestFinished(() => browser.stop());

    for (const how of [PHONE, DESK]) {
      const page = await browser.signIn('ana', how);
      await page.goto(`${browser.url}/unknown`);

      expect(await findPageFaults(page)).toEqual([]);
      expect(await page.evaluate('document.documentElement.scrollWidth - innerWidth')).toBeLessThanOrEqual(0);

      const chosen = page.getByRole('radio', { checked: true });
      expect(await chosen.count()).toBe(0);
      await page.getByLabel('It did not happen').first().check();
      await page.getByLabel('It happened').first().check();
      await page.getByRole('link', { name: /^step/ }).first().click();
      await page.waitForURL('**/requests/**');
      await page.goBack();
      expect(await chosen.getAttribute('value')).toBe('happened');
    }
  },
);
