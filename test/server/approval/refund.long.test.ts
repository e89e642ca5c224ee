import { randomUUID } from 'node:crypto';
import { chromium, type Browser, type Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, inject, it, onTestFinished } from 'vitest';
import type { ToolCallInput } from '../../../src/contract/call/call.ts';
import { createOneTimeSignInToken } from '../../../src/server/sign-in/session.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { DESK } from '../../support/page-browser.ts';
import { findPageFaults } from '../../support/page-faults.ts';
import { findJargon } from '../../support/page-jargon.ts';
import { until } from '../../support/until.ts';

const RULES = `
version: 2
approvers: [ana]
deny:
  - { tool: refund, when: input.amount > context.order.total, because: that is more than the order cost }
allow:
  - tool: refund
    when: input.amount <= 5000
    budget: { sum: input.amount, max: 15000, per: 30d, by: context.customer.id }
ask:
  - tool: refund
    when: input.amount > 5000
    title: Refund {{ input.amount }} for order {{ input.order }}
    editable: [amount]
    show:
      Amount: { money: input.amount, currency: EUR, cents: true }
      Customer: context.customer.name
      Paid: { money: context.order.total, currency: EUR, cents: true }
  - { tool: refund, when: input.order == 'A-final', irreversible: true, editable: [amount], because: cash refunds are final }
  - { tool: refund, when: input.order == 'A-late', deadline: 1s }
  - { tool: issue_voucher, irreversible: true }
  - { tool: book, title: 'Book {{ input.at }}', editable: [at], show: { Pickup: { date: input.at } } }
`;
const CENTS = [24_900, 19_900, 29_900, 31_900, 99_900, 4_500, 5_000, 15_000, 10_500];
const FACTS = { customer: { id: 'c-17', name: 'Mara Keller' }, order: { total: 29_900 } };

describe.skipIf(inject('chromium') === '')("an approver who isn't an operator", () => {
  const raw = ['UTC', 'issue_voucher', ...CENTS.flatMap((cents) => [String(cents), cents.toLocaleString('en')])];
  let world: CallWorld;
  let browser: Browser;
  let page: Page;
  beforeAll(async () => {
    world = await CallWorld.start({ rules: RULES, server: { operators: [{ id: 'olga' }] } });
    const ana = { id: 'ana', kind: 'person' as const, groups: [], email: null };
    await world.mandate.store.principals.add(ana, { by: 'olga', time: new Date().toISOString() });
    browser = await chromium.launch({ executablePath: inject('headlessShell'), args: ['--no-sandbox'] });
    page = await browser.newPage({ ...DESK, timezoneId: 'Europe/Berlin' });
    page.setDefaultTimeout(60_000);
    await page.goto(`${world.url}/sign-in#${await createOneTimeSignInToken('ana', world.mandate.store)}`);
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.waitForURL('**/inbox');
  });
  afterAll(async () => {
    await browser.close();
    await world.stop();
  });

  async function send(given: Omit<ToolCallInput, 'session'> & { session?: string }) {
    const call = { session: randomUUID(), attempt: randomUUID(), ...given };
    const { id = '', status } = await world.call(call);
    if (id !== '') raw.push(id.slice(0, 8));
    if (status === 'waiting') await until('the request', async () => (await readState(id))?.question !== undefined);
    return { id, call };
  }

  const readState = async (id: string) => (await world.mandate.store.requests.get(id))?.state;
  const refund = (order: string, input = {}, more = {}) =>
    send({ tool: 'refund', input: { order, amount: 24_900, ...input }, context: FACTS, later: true, ...more });

  async function read(): Promise<string> {
    expect.soft((await findJargon(page, raw)).map((line) => `${page.url()}: ${line}`)).toEqual([]);
    return page.locator('main').innerText();
  }

  async function open(path: string): Promise<string> {
    expect((await page.goto(world.url + path))?.status(), `the status of ${path}`).toBe(200);
    return read();
  }

  async function press(name: string | RegExp): Promise<string> {
    await Promise.all([page.waitForEvent('load'), page.getByRole('button', { name }).first().click()]);
    return read();
  }

  async function edit(name: string, text: string): Promise<void> {
    await page.getByText('Edit', { exact: true }).click();
    await page.getByRole('textbox', { name }).fill(text);
  }

  async function startRefund(order: string) {
    const { id, call } = await refund(order);
    await castVote(world.client, id, { by: 'ana', verdict: 'approve' });
    expect(await world.call(call)).toMatchObject({ status: 'run' });
    return { id, attempt: call.attempt };
  }

  it('is warned of a possible duplicate by its name, with a link', async () => {
    const first = await refund('<b>A-1</b>', { reason: 'broken' });
    const second = await refund('<b>A-1</b>', { reason: 'damaged' }, { session: first.call.session });

    expect(await open(`/requests/${second.id}`)).toContain(
      'Possible duplicate of “Refund 249.00 EUR for order <b>A-1</b>”, which is still waiting. If you approve both, both are paid.',
    );
    expect(await page.locator('.warnings a').getAttribute('href')).toBe(`/requests/${first.id}`);
    expect(await findPageFaults(page)).toEqual([]);
  });

  it("can't approve before seeing that a duplicate arrived or was approved while the request was open", async () => {
    const { id, call } = await refund('A-open', { reason: 'broken' });
    // Otherwise a live update would disable the button first.
    await page.route('**/events', (route) => route.abort());
    await open(`/requests/${id}`);
    const other = await refund('A-open', { reason: 'damaged' }, { session: call.session });

    expect(await press(/^Approve/)).toMatch(/Not approved.*Possible duplicate of/s);
    await castVote(world.client, other.id, { by: 'ana', verdict: 'approve' });
    expect(await press(/^Approve/)).toMatch(/Not approved.*which is approved/s);
    expect((await readState(id))?.draft?.status).toBe('pending');
    expect(await press(/^Approve/)).toContain('You approved');
    await page.unrouteAll();
  });

  it('keeps an edit while deciding another request', async () => {
    const path = `/requests/${(await refund('A-back')).id}`;
    await open(path);
    await edit('Amount', '199');
    await open(`/requests/${(await refund('A-between')).id}`);
    await page.getByLabel('Comment').fill('fine');
    expect(await press(/^Approve/)).toContain('You approved Refund 249.00 EUR');
    await open(path);

    await page.getByText('Will be 199.00 EUR').waitFor();
    expect(await page.getByRole('textbox', { name: 'Amount' }).inputValue()).toBe('199');
    expect(await page.locator('textarea:focus').count()).toBe(0);
  });

  it('reads one name for a call without a title, with its arguments, and can search for it', async () => {
    const { id } = await send({ tool: 'issue_voucher', input: { customerId: 'c-17', amount: 25.5 } });
    const named = /Issue voucher 25\.50.*Customer ID\s+c-17/s;

    expect(await open('/inbox?q=Issue+voucher')).toMatch(named);
    expect(await open(`/requests/${id}`)).toMatch(named);
    expect(await press(/^Approve/)).toMatch(named);
    await page.getByLabel('To approve, type').fill('approve');
    expect(await press('Approve')).toContain('You approved Issue voucher 25.50.');
  });

  it("reads the rule's reason when confirming an irreversible call", async () => {
    expect(await open(`/requests/${(await refund('A-final')).id}`)).toMatch(/Why it needs.*Cash refunds are final/s);
    expect(await press(/^Approve/)).toContain('This cannot be undone. Cash refunds are final.');
    expect(await findPageFaults(page)).toEqual([]);
  });

  it('reads an edited time as they picked it, while the stored title stays in UTC', async () => {
    const { id } = await send({ tool: 'book', input: { at: '2021-01-12T09:00:00Z' } });
    await open(`/requests/${id}`);
    await edit('Pickup', '2021-01-12T14:30');
    await page.reload();
    await page.getByText('Will be 12 Jan 2021, 14:30 CET').waitFor();
    expect(await findPageFaults(page)).toEqual([]);

    expect(await press(/^Approve/)).toContain('You approved Book 12 Jan 2021, 14:30 CET (edited).');
    expect((await world.client.request(id)).title).toBe('Book 12 Jan 2021, 13:30 UTC (edited)');
  });

  it.each(['2021-01-13T09:00:59.123456-05:00', '9999-12-31T23:59:59Z'])(
    'approves %s unchanged after opening its picker',
    async (at) => {
      const { id } = await send({ tool: 'book', input: { at } });
      await open(`/requests/${id}`);
      await page.getByText('Edit', { exact: true }).click();

      expect(await press(/^Approve/)).toMatch(/You approved Book [^(]+$/m);
      expect((await world.client.request(id)).action.payload).toEqual({ at });
    },
  );

  it("doesn't approve with Enter in a date picker, even if the page's scripts haven't loaded", async () => {
    const { id } = await send({ tool: 'book', input: { at: '2021-01-14T09:00:00Z' } });
    await page.route('**/*.js*', (route) => route.abort());
    await open(`/requests/${id}`);
    await edit('Pickup', '2021-01-14T11:00');
    await Promise.all([page.waitForEvent('load'), page.keyboard.press('Enter')]);
    await page.unrouteAll();

    expect(await read()).toContain('Will be 14 Jan 2021, 11:00 CET');
    expect((await readState(id))?.draft?.status).toBe('pending');
  });

  it.each(['A-2', 'A-final'])('reads why an edit of %s is refused once, at its field', async (order) => {
    await open(`/requests/${(await refund(order)).id}`);
    await edit('Amount', '999');
    await page.getByLabel('Comment').fill('as agreed');

    expect((await press(/^Approve/)).match(/order cost/g)).toHaveLength(1);
    expect(await page.locator('textarea:focus').inputValue()).toBe('999');
    expect(await page.getByLabel('Comment').inputValue()).toBe('as agreed');
    expect(await findPageFaults(page)).toEqual([]);
    expect(await page.locator('.editable .danger').innerText()).toMatch(/^Not approved: [^:]+ order cost\.$/);
    await page.keyboard.type('199');
    expect(await page.locator('textarea:focus').inputValue()).toBe('199');
  });

  it('is told when the tool is paused while the request is open', async () => {
    await open(`/requests/${(await refund('A-paused')).id}`);
    const tool = { scope: 'tool', tool: 'refund' } as const;
    const order = { by: 'olga', reason: 'checking' };
    await world.client.pause(tool, order);
    onTestFinished(async () => void (await world.client.resume(tool, order)));

    expect(await page.locator('p.warnings').innerText()).toContain('until an operator resumes “Refund”');
  });

  it('is told how long a rejection lasts, and is offered no reason that sounds like a delay', async () => {
    await open(`/requests/${(await refund('A-3')).id}`);
    await page.getByRole('button', { name: /^Reject/ }).click();

    expect(await read()).toContain("can't ask for the same thing again in this session");
    expect(await read()).not.toContain('Not now');
  });

  it("is told that a search doesn't cover facts", async () => {
    expect(await open('/inbox?q=Keller')).toContain("doesn't cover facts");
  });

  it('is told who can record an unknown outcome, and finds its error in a fold', async () => {
    const { id, attempt } = await startRefund('A-4');
    await world.report(id, { attempt, outcome: 'unknown', error: 'connect ETIMEDOUT' });

    expect(await open(`/requests/${id}`)).toContain('tell olga');
    expect(await read()).not.toContain('Record the outcome');
    expect(await page.locator('.closed-request details').textContent()).toContain('ETIMEDOUT');
  });

  it('reads no cents, function calls or IDs about a refund in any state, on any screen', async () => {
    const expired = await refund('A-late');
    const allowed = await refund('A-small', { amount: 4_500, reason: 'wet' });
    const inChat = { session: allowed.call.session };
    await world.report(allowed.id, { attempt: allowed.call.attempt, outcome: 'happened', result: { amount: 4_500 } });
    await refund('A-small', { amount: 4_500, reason: 'wet' }, inChat);
    await refund('A-small', { amount: 4_500, reason: 'soaked' }, inChat);
    await refund('A-denied', { amount: 99_900 }, inChat);
    await refund('A-changed', {}, inChat);
    await refund('A-changed', {}, { ...inChat, context: { ...FACTS, order: { total: 31_900 } } });
    await world.post(`/calls/${(await refund('A-withdrawn')).id}/withdraw`, { reason: 'The customer left' });
    await startRefund('A-running');
    for (const [index, outcome] of (
      [
        { outcome: 'happened', result: { refunded: 24_900 } },
        { outcome: 'failed', error: 'amount 24900 exceeds the balance' },
        { outcome: 'failed', error: 'connect ECONNREFUSED', temporary: true },
        { outcome: 'unknown', error: 'connect ETIMEDOUT' },
      ] as const
    ).entries()) {
      const { id, attempt } = await startRefund(`A-ended-${index}`);
      await world.report(id, { attempt, ...outcome });
    }

    await open(`/requests/${(await refund('A-edited')).id}`);
    await edit('Amount', '199');
    expect(await press(/^Approve/)).toContain('Refund 199.00 EUR');
    await open(`/requests/${(await refund('A-taken-back')).id}`);
    await press(/^Approve/);
    await press('Take back the approval');
    const rejected = await refund('A-rejected');
    await open(`/requests/${rejected.id}`);
    await page.getByRole('button', { name: /^Reject/ }).click();
    await press('Not needed');
    await open(`/requests/${rejected.id}`);
    await press('Let the agent ask again');
    await until('the deadline', async () => (await readState(expired.id))?.draft?.status === 'expired');

    const decided = await open('/inbox?tab=decided&allowed=included');
    for (const state of [
      'Done',
      'Executing',
      'Failed temporarily',
      'Unknown outcome',
      'Expired',
      'Withdrawn',
      'Rejected',
    ])
      expect(decided).toContain(state);
    expect(await visitEveryScreen()).toEqual(expect.arrayContaining(['/agents/support', `/requests/${expired.id}`]));
  });

  /** Follows the links to every screen, and opens one ledger entry of each type. Returns the visited paths. */
  async function visitEveryScreen(): Promise<string[]> {
    const { ledger } = world.mandate.store.visibleTo({ person: 'ana', owned: [] });
    const entries = await ledger.listEntries({ limit: 1_000 });
    const entryPaths = new Map(entries.map(({ type, position }) => [type, `/ledger/${position}`]));
    const unlisted = ['/status', '/stop', '/limits', '/mandates', '/runs', '/sessions', '/ledger', '/ledger?q=refund'];
    const paths = new Set(['/inbox?tab=decided', '/rules/agent?id=support', ...unlisted, ...entryPaths.values()]);
    for (const path of paths) {
      await open(path);
      const links = await page.evaluate<string[]>(
        `[...document.querySelectorAll('a[href^="/"]:not([download])')].map((link) => link.getAttribute('href'))`,
      );
      for (const link of links) if (!/[?#]|^\/ledger\//.test(link)) paths.add(link);
    }
    return [...paths];
  }
});
