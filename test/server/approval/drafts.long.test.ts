import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { createMandate, type Mandate } from '../../../src/client.ts';
import type { ApprovalRequestInput } from '../../../src/contract/approval/request.ts';
import { createOneTimeSignInToken } from '../../../src/server/sign-in/session.ts';
import { aRequest } from '../../support/ask.ts';
import { castVote } from '../../support/cast-vote.ts';
import { DESK, PHONE, startPageInBrowser, type PageInBrowser } from '../../support/page-browser.ts';
import { findPageFaults } from '../../support/page-faults.ts';
import { until } from '../../support/until.ts';

const REFUND = {
  action: { kind: 'refund', target: {}, payload: { amount: '250.00', note: 'Thanks' } },
  editable: ['amount', 'note'],
  rule: { quorum: 2 },
};

const approve = (page: Page) => page.getByRole('button', { name: /^Approve/ }).click();
const comment = (page: Page) => page.getByLabel('Comment (optional)');
const field = (page: Page, name: string) => page.locator(`[name="edit.${name}"]`);

async function edit(page: Page, name: string, text: string): Promise<void> {
  await page
    .locator('.editable', { has: field(page, name) })
    .getByText('Edit', { exact: true })
    .click();
  await field(page, name).fill(text);
}

describe.skipIf(inject('chromium') === '')('what a person has entered', () => {
  let world: PageInBrowser;
  let mandate: Mandate;
  beforeAll(async () => {
    world = await startPageInBrowser(['ana', 'ben', 'eve', 'gus'], { roles: ['worker'] });
    mandate = createMandate(world.mandate.client);
  });
  afterAll(() => world?.stop());

  async function ask(terms: Partial<ApprovalRequestInput>): Promise<string> {
    const { requestId } = await mandate.ask(aRequest(terms));
    await until('the request', () => world.mandate.store.requests.get(requestId));
    return requestId;
  }

  async function open(terms: Partial<ApprovalRequestInput>): Promise<{ id: string; page: Page }> {
    const id = await ask(terms);
    return { id, page: await world.signIn('ana', DESK, `/requests/${id}`) };
  }

  it("stays in a group after a look at one of its requests, and after that one's decision", async () => {
    const ids: string[] = [];
    for (const order of [1, 2, 3, 4]) {
      const action = { kind: 'refund', target: { order }, payload: { amount: `${order}.50`, currency: 'EUR' } };
      const risk = order === 2 ? 'The order is under a legal hold' : 'The money leaves the account';
      ids.push(await ask({ title: `Refund ${order}`, action, risk, approvers: [{ id: 'eve' }], priority: 'P0' }));
    }
    const page = await world.signIn('eve', PHONE);
    await page.getByText('and 3 similar').click();
    for (const name of ['Refund 1', 'Refund 2']) await page.getByRole('checkbox', { name }).uncheck();

    await page.getByRole('link', { name: 'Open Refund 3' }).click();
    await comment(page).waitFor();
    await page.goBack();
    await page.getByText('Total 8.00 EUR').waitFor();
    expect(await findPageFaults(page)).toEqual([]);
    await page.getByRole('link', { name: 'Open Refund 3' }).click();
    await approve(page);
    await page.waitForURL(/decided=/);
    await page.goto(`${world.url}/inbox`);
    await page.getByRole('button', { name: 'Approve 1' }).click();
    await page.waitForURL(/decided=/);

    const statuses = await Promise.all(ids.map(async (id) => (await mandate.request(id)).status));
    expect(statuses).toEqual(['pending', 'pending', 'approved', 'approved']);
  });

  it('stays for a request that was left out when the rest of its group was approved', async () => {
    const askSimilar = (to: string) =>
      ask({
        title: `Note to ${to}`,
        action: { kind: 'note', target: { to }, payload: {} },
        approvers: [{ id: 'ben' }],
      });
    for (const to of ['Alder', 'Birch']) await askSimilar(to);
    const page = await world.signIn('ben', PHONE);
    await page.getByText('and 1 similar').click();
    await page.getByRole('checkbox', { name: 'Birch' }).uncheck();
    await page.getByRole('button', { name: 'Approve 1' }).click();
    await page.waitForURL(/decided=/);

    await askSimilar('Cedar');
    await page.goto(`${world.url}/inbox`);

    expect(await page.getByRole('checkbox', { name: 'Birch', includeHidden: true }).isChecked()).toBe(false);
  });

  it('stays after Back from the confirmation and after a failed network, apart from the typed word', async () => {
    const { id, page } = await open({ irreversible: true });
    const word = page.getByLabel('To approve, type approve');
    await approve(page);
    await word.fill('approve');
    await comment(page).fill('Checked with Lea');
    await page.getByRole('link', { name: 'Back', exact: true }).click();
    await page.getByRole('button', { name: 'Reject…' }).waitFor();
    await page.waitForLoadState();
    expect(await comment(page).inputValue()).toBe('Checked with Lea');

    await approve(page);
    await word.waitFor();
    await page.waitForLoadState();
    expect(await word.inputValue()).toBe('');
    await word.fill('approve');
    await comment(page).fill('Checked with Lea and Tom');
    await page.route(`**/requests/${id}`, (route) =>
      route.request().method() === 'POST' ? route.abort() : route.continue(),
    );
    await Promise.all([page.waitForEvent('load'), approve(page)]);
    await page.goBack();

    expect(await comment(page).inputValue()).toBe('Checked with Lea and Tom');
    expect((await mandate.request(id)).votes).toEqual([]);
  });

  it("stays through a new sign-in, and doesn't undo what a colleague edited meanwhile", async () => {
    const { id, page } = await open(REFUND);
    await page.route('**/events*', (route) => route.abort());
    await edit(page, 'note', 'Sorry');
    await comment(page).fill('As discussed');
    await page.context().clearCookies();
    await approve(page);
    await page.getByText('You were signed out').waitFor();
    await page.waitForLoadState();
    expect(await page.locator('label:visible textarea').allTextContents()).toEqual(['Sorry', 'As discussed']);
    await castVote(mandate, id, { by: 'ben', verdict: 'approve', edits: { amount: '200.00' } });

    const opened = page.context().waitForEvent('page');
    await page.getByRole('link', { name: 'Sign in' }).click();
    const tab = await opened;
    await tab.getByLabel('Your personal token').fill(await createOneTimeSignInToken('ana', world.mandate.store));
    await tab.getByRole('button', { name: 'Sign in' }).click();
    await tab.getByText('Approves your version (1 change)').waitFor();
    await approve(tab);
    await tab.waitForURL(/decided=/);

    expect(await mandate.request(id)).toMatchObject({
      action: { payload: { amount: '200.00', note: 'Sorry' } },
      votes: [{ by: 'ana', reason: 'As discussed' }],
    });
  });

  it('is repeated, but not applied, if a colleague has edited the same value', async () => {
    const { id, page } = await open(REFUND);
    await edit(page, 'amount', '220');
    await castVote(mandate, id, { by: 'ben', verdict: 'approve', edits: { amount: '200.00' } });

    await page.reload();

    await page.locator('.overtaken-edits').getByText('Amount: 220').waitFor();
    expect(await field(page, 'amount').inputValue()).toBe('200.00');
    expect(await findPageFaults(page)).toEqual([]);
  });

  it('is forgotten once its form was accepted', async () => {
    const page = await world.signIn('gus', DESK, '/stop');
    const reason = page.getByLabel('Reason (optional)');
    await reason.fill('Wrong accounts');
    await page.reload();
    expect(await reason.inputValue()).toBe('Wrong accounts');

    await page.getByRole('button', { name: 'Stop everything now' }).click();
    await page.getByRole('button', { name: 'Reopen approvals' }).waitFor();
    await page.waitForLoadState();

    expect(await page.evaluate('JSON.stringify(sessionStorage)')).not.toContain('Wrong accounts');
  });
});
