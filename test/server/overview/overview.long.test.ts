import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { anAgentCall } from '../../support/agent-call-request.ts';
import { fillRecords } from '../../support/example-records.ts';
import { DESK, PHONE, startPageInBrowser, type PageInBrowser } from '../../support/page-browser.ts';
import { findPageFaults } from '../../support/page-faults.ts';
import { openOn } from '../../support/requests.ts';

describe.skipIf(inject('chromium') === '')('the overview in a browser', () => {
  let world: PageInBrowser;
  beforeAll(async () => {
    world = await startPageInBrowser(['ana']);
    const { store, folder } = world.mandate;
    await fillRecords(store);
    const command = `npm publish --access public --registry https://registry.example.org/${'packages/'.repeat(8)}`;
    const action = { kind: 'agent_call', target: { tool: 'Bash', folder }, payload: { command } };
    for (let count = 0; count < 3; count += 1)
      await (
        await openOn(store, anAgentCall({ title: command, action, editable: [] }))
      ).decide({ by: 'ana', verdict: 'approve' });
  });
  afterAll(() => world.stop());

  it.each([
    ['a phone', PHONE],
    ['a desk', DESK],
  ])('is accessible on %s, and its figures are in a table', async (_, how) => {
    const page = await world.signIn('ana', how);

    await page.goto(`${world.url}/overview?period=30d`);

    expect(await findPageFaults(page)).toEqual([]);
    expect(await page.evaluate('document.documentElement.scrollWidth - innerWidth')).toBeLessThanOrEqual(0);
    expect(await page.getByRole('table').getByRole('rowheader').count()).toBe(30);
    expect(await page.getByRole('heading', { name: 'Suggested rules' }).count()).toBe(1);
    await page.locator('.chart-column').first().hover();
    expect(await page.locator('.chart-tip:visible').textContent()).toMatch(/: 0$/);
  });
});
