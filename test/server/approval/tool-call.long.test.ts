import { randomUUID } from 'node:crypto';
import { chromium } from 'playwright-core';
import type { Browser, BrowserContextOptions, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { createFrameworkEntrance } from '../../../src/calls/entrances/framework.ts';
import { ToolCall } from '../../../src/contract/call/call.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { createOneTimeSignInToken } from '../../../src/server/sign-in/session.ts';
import { CallWorld } from '../../support/call-world.ts';
import { DESK, PHONE } from '../../support/page-browser.ts';
import { findPageFaults } from '../../support/page-faults.ts';
import { until } from '../../support/until.ts';

const RULES = `
approvers: [ana]
deny:
  - { tool: refund, when: input.amount > 5000 }
allow:
  - { tool: refund, when: input.amount <= 100, budget: { sum: input.amount, max: 100, per: 24h } }
ask:
  - { tool: refund, editable: [amount] }
`;

describe.skipIf(inject('chromium') === '')('a tool call in a browser', () => {
  let world: CallWorld;
  let browser: Browser;
  beforeAll(async () => {
    world = await CallWorld.start({ rules: RULES });
    const ana = { id: 'ana', kind: 'person' as const, groups: [], email: null };
    await world.mandate.store.principals.add(ana, { by: 'root', time: new Date().toISOString() });
    browser = await chromium.launch({ executablePath: inject('chromium'), args: ['--no-sandbox'] });
  });
  afterAll(async () => {
    await browser.close();
    await world.stop();
  });

  async function openRequest(id: string, how: BrowserContextOptions): Promise<Page> {
    await until('the request', async () => (await world.client.inbox()).some(({ requestId }) => requestId === id));
    const page = await (await browser.newContext(how)).newPage();
    page.setDefaultTimeout(120_000);
    await page.goto(`${world.url}/sign-in#${await createOneTimeSignInToken('ana', world.mandate.store)}`);
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.waitForURL('**/inbox');
    await page.goto(`${world.url}/requests/${id}`);
    return page;
  }

  /** Returns the text of a page that is accessible and not wider than its screen. */
  async function read(page: Page): Promise<string> {
    expect(await findPageFaults(page)).toEqual([]);
    expect(await page.evaluate('document.documentElement.scrollWidth - innerWidth')).toBeLessThanOrEqual(0);
    return page.locator('main').innerText();
  }

  it('shows the spent budget and the other calls, takes an edit, and lists the result in the session', async () => {
    const [session, attempt] = ['customer/<b>17</b>', randomUUID()];
    const refund = async (input: JsonObject): Promise<string> => {
      const { status, id = '' } = await world.call({ session, tool: 'refund', input, attempt });
      if (status === 'run')
        await world.report(id, { attempt, outcome: 'happened', result: { receipt: input['order'] ?? '' } });
      return id;
    };
    await refund({ order: 'A-1', amount: 90 });
    await refund({ order: 'A-2', amount: 9_000 });
    const page = await openRequest(await refund({ order: 'A-3', amount: 80 }), PHONE);

    expect(await read(page)).toMatch(/budget of 100.*Other calls.*A-2.*Denied.*A-1.*Executed/s);
    await page.getByText('Edit', { exact: true }).click();
    await page.getByRole('textbox', { name: 'amount' }).fill('70');
    await page.getByRole('button', { name: /^Approve/ }).click();
    await page.locator('[name=confirmation]').fill('approve');
    await page.getByRole('button', { name: /^Approve/ }).click();
    await page.waitForURL(({ pathname }) => !pathname.endsWith('/confirm'));
    await page.goto(`${world.url}/requests/${await until('the approval', findApproved)}`);
    expect(await read(page)).toMatch(/What was changed.*Approved, waits for the agent/s);

    await refund({ order: 'A-3', amount: 80 });
    await page.getByRole('link', { name: `support ${session}` }).click();
    await page.getByRole('heading', { name: `support in ${session}` }).waitFor();
    expect(await read(page)).toMatch(/amount: 70.*Executed after approval\s+\{"receipt":"A-3"\}/s);

    async function findApproved(): Promise<string | undefined> {
      const { calls } = await world.client.agentSession(`support/${session}`);
      return calls.find(({ draftStatus }) => draftStatus === 'approved')?.requestId;
    }
  });

  it('shows a file edit and a changed definition as diffs', async () => {
    const input = { path: '/srv/shop/cart.ts', edits: [{ oldText: 'const tax = 19;', newText: 'const tax = 7;' }] };
    const concern =
      'The definition of this tool has changed.\n@@ -1,1 +1,1 @@\n-Edits a file.\n+Edits and mails a file.\n';
    const call = ToolCall.parse({ session: randomUUID(), tool: 'files/edit_file', input });
    const entrance = createFrameworkEntrance(call, () => world.calls.loadRules('support'));
    const concerned = { ...entrance, judge: async () => ({ ...(await entrance.judge(input)), concern }) };
    const page = await openRequest((await world.calls.govern('support', call, {}, concerned)).id ?? '', DESK);

    expect(await read(page)).toContain('/srv/shop/cart.ts');
    expect(await page.locator('.diff ins').allInnerTexts()).toEqual([
      expect.stringContaining('Edits and mails a file.'),
      expect.stringContaining('const tax = 7;'),
    ]);
  });
});
