import { randomUUID } from 'node:crypto';
import { chromium, type Browser, type BrowserContextOptions, type Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, inject, it } from 'vitest';
import { govern, runApproved } from '../../../packages/tools/index.ts';
import { createFrameworkEntrance } from '../../../src/integrations/calls/entrances/framework.ts';
import { ToolCall } from '../../../src/contract/call/call.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { auditDatabase } from '../../../src/server/record/audit.ts';
import { createOneTimeSignInToken } from '../../../src/server/sign-in/session.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { DESK, PHONE } from '../../support/page-browser.ts';
import { findPageFaults } from '../../support/page-faults.ts';
import { until } from '../../support/until.ts';

const RULES = `
approvers: [ana]
deny:
  - { tool: refund, when: input.amount > 5000 }
allow:
  - { tool: voucher }
  - { tool: quote, when: input.amount <= 10000 }
  - { tool: refund, when: input.amount <= 100, budget: { sum: input.amount, max: 100, per: 24h } }
ask:
  - { tool: refund, editable: [amount] }
  - { tool: cancel, when: context.order.status != 'open', title: 'Cancel order {{ input.order }}' }
  - tool: payout
    editable: [amount]
    show:
      Amount: { money: input.amount, currency: input.currency, cents: true }
      Invoice: { link: 'https://billing.example.com/invoices/{{ input.invoice }}' }
      Payee: context.payee.name
  - tool: renew
    title: Email {{ input.to }}
    editable: [to, cc, body, fields, account.stage]
    irreversible: true
    show:
      Record: { text: input.fields, was: context.record }
  - tool: quote
    title: Quote {{ input.amount }}
    editable: [amount, validUntil]
    irreversible: true
    show:
      Quote: { money: input.amount, currency: EUR, cents: true }
      Valid until: { date: input.validUntil }
`;

describe.skipIf(inject('chromium') === '')('a tool call in a browser', () => {
  let world: CallWorld;
  let browser: Browser;
  beforeAll(async () => {
    world = await CallWorld.start({ rules: RULES });
    const ana = { id: 'ana', kind: 'person' as const, groups: [], email: null };
    await world.mandate.store.principals.add(ana, { by: 'root', time: new Date().toISOString() });
    browser = await chromium.launch({ executablePath: inject('headlessShell'), args: ['--no-sandbox'] });
  });
  // An open page loads itself again after each change, which would slow down all later tests.
  afterEach(() => Promise.all(browser.contexts().map((context) => context.close())));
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

  /** Replaces the text of a field, key by key. */
  async function type(page: Page, name: string, text: string): Promise<void> {
    await page.getByRole('textbox', { name }).press('ControlOrMeta+a');
    await page.keyboard.type(text);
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

    expect(await read(page)).toMatch(/budget of 100.*Also in this session.*A-2.*Denied.*A-1.*Executed/s);
    await page.getByText('Edit', { exact: true }).click();
    await page.getByRole('textbox', { name: 'amount' }).fill('70');
    await page.getByRole('button', { name: /^Approve/ }).click();
    await page.getByText('You approved').waitFor();
    await page.goto(`${world.url}/requests/${await until('the approval', findApproved)}`);
    expect(await read(page)).toMatch(/Approved, not carried out yet.*What was changed/s);

    await refund({ order: 'A-3', amount: 80 });
    await page.getByRole('link', { name: `support in ${session}` }).click();
    await page.getByRole('heading', { name: `support in ${session}` }).waitFor();
    expect(await read(page)).toMatch(/Refund 70 \(edited\).*Executed after approval/s);
    expect(await page.locator('main').textContent()).toContain('{"receipt":"A-3"}');

    async function findApproved(): Promise<string | undefined> {
      const { calls } = await world.client.agentSession(`support/${session}`);
      return calls.find(({ draftStatus }) => draftStatus === 'approved')?.requestId;
    }
  });

  it('shows the title, the line and the facts that it reads, and takes the approval back', async () => {
    const context = { order: { status: 'shipped', note: '<i>fragile</i>' } };
    const call = { session: randomUUID(), tool: 'cancel', input: { order: 'A-9' }, context };
    const page = await openRequest((await world.call(call)).id ?? '', PHONE);

    expect(await read(page)).not.toContain('tool: cancel');
    await page.getByText('The rule', { exact: true }).click();
    const text = await read(page);
    expect(text).toMatch(
      /Cancel order A-9.*tool: cancel, when: context\.order\.status != 'open'.*Order status\s+shipped.*Approvers/s,
    );
    expect(text).not.toContain('fragile');
    await page.getByText('All facts').click();
    expect(await read(page)).toContain('<i>fragile</i>');
    await page.getByRole('button', { name: /^Approve/ }).click();
    await page.getByRole('button', { name: 'Take back the approval' }).click();
    await page.getByText('You took back your approval').waitFor();

    expect(await world.call(call)).toMatchObject({ status: 'rejected' });
    await page.goto(`${world.url}/ledger?q=A-9`);
    expect(await read(page)).toMatch(/ana approved Cancel order A-9, but ana took the approval back later/);
    await page.goto(`${world.url}/rules/agent?id=support`);
    expect(await read(page)).toContain('Try a call');
  });

  it.each([
    ['a phone', PHONE],
    ['a desk in the dark', { ...DESK, colorScheme: 'dark' as const }],
  ])('shows the values that a line names on %s, and edits an amount as money', async (_, how) => {
    const input = { amount: 12_990, currency: 'usd', invoice: '<b>7</b>/../x', memo: 'for May' };
    const call = { session: randomUUID(), tool: 'payout', input, context: { payee: { name: 'Elbe Paper' } } };
    const page = await openRequest((await world.call(call)).id ?? '', how);

    expect(await read(page)).toMatch(/Payout 129\.90 USD.*Memo\s+for May.*Why it needs.*Payee\s+Elbe Paper/s);
    expect(await page.getByRole('link', { name: input.invoice, exact: true }).getAttribute('href')).toBe(
      'https://billing.example.com/invoices/%3Cb%3E7%3C%2Fb%3E%2F..%2Fx',
    );
    await page.getByText('Edit', { exact: true }).click();
    await type(page, 'amount', '1,500');
    await page.getByText('1,500 is ambiguous').waitFor();
    await page.getByRole('button', { name: /^Approve/ }).click();
    await page.getByText('Not approved').waitFor();
    expect(await page.getByRole('textbox', { name: 'amount' }).inputValue()).toBe('1,500');
    await type(page, 'amount', '$19.99');
    await page.getByText('Will be 19.99 USD instead of 129.90 USD').waitFor();
    await read(page);
  });

  it('hides the result of an edit when another decision has changed and approved the request', async () => {
    const { id = '' } = await world.call({
      session: randomUUID(),
      tool: 'payout',
      input: { amount: 13_000, currency: 'eur' },
    });
    const page = await openRequest(id, PHONE);
    await page.getByText('Edit', { exact: true }).click();
    await type(page, 'amount', '105');
    await page.getByText('Will be 105.00 EUR').waitFor();

    await castVote(world.client, id, { by: 'ana', verdict: 'approve', edits: { amount: 12_000 } });

    await page.getByText('Will be 105.00 EUR').waitFor({ state: 'hidden' });
    await page.getByRole('link', { name: 'Show the new version' }).click();
    await page.getByRole('heading', { name: 'Payout 120.00 EUR (edited)' }).waitFor();
    expect(await read(page)).not.toContain('105.00');
  });

  it('gives a governed tool the amount and the date that the approver has typed, in its own format', async () => {
    const session = randomUUID();
    const options = { url: world.url, agentKey: world.key, session, name: 'quote', waitSeconds: 200 };
    const received = govern((input: JsonObject) => input, options)({ amount: 12_990, validUntil: 1_609_837_200 });
    const { requestId } = await until('the request', async () =>
      (await world.client.inbox()).find(({ title }) => title === 'Quote 129.90 EUR'),
    );
    const page = await openRequest(requestId, { ...DESK, timezoneId: 'Europe/Berlin' });
    expect(await read(page)).toContain('The quote is 129.90 EUR; up to 100.00 EUR needs no approval.');

    await page.getByText('Edit', { exact: true }).first().click();
    await page.locator('textarea:focus').waitFor();
    await page.keyboard.type('99,90');
    await page.keyboard.press('Enter');
    await page.getByText('Will be 99.90 EUR instead of 129.90 EUR').waitFor();
    await page.getByText('Edit', { exact: true }).last().click();
    await page.getByLabel('Valid until').fill('');
    await page.getByRole('button', { name: 'Undo changes' }).last().click();
    await page.getByText('Edit', { exact: true }).last().click();
    await page.getByLabel('Valid until').fill('2021-03-12T14:00');
    await page.getByText('Will be 12 Mar 2021, 14:00 CET').waitFor();
    await page.getByRole('button', { name: /^Approve/ }).click();
    await page.getByLabel('To approve, type').pressSequentially('approve');
    expect(await read(page)).toMatch(/Quote 99.90 EUR \(edited\)\?.*99.90 EUR.*129.90 EUR.*12 Mar 2021, 14:00 CET/s);
    await page.getByRole('button', { name: 'Approve my version' }).click();

    expect(await received).toEqual({ amount: 9_990, validUntil: Date.parse('2021-03-12T13:00Z') / 1_000 });
    await page.goto(`${world.url}/requests/${requestId}`);
    expect(await read(page)).toContain('changed and approved it (Quote from 129.90 EUR to 99.90 EUR; Valid until from');
  });

  it.each([PHONE, DESK])(
    'sends a draft back, then edits and approves the next at $viewport.width pixels',
    async (screen) => {
      const to = Array.from({ length: 25 }, (_, index) => `person${index}@example.org`);
      const body = `https://example.org/${'a'.repeat(120)}\r\n${'We value your <b>business</b>. '.repeat(55)}We offer 40%`;
      const fields = { value: 48_000, renews: true, note: 'one\r\ntwo\nthree', id: 2 ** 53 - 1 };
      const account = { stage: 'open', owner: 'gus' };
      const file = Buffer.alloc(9_000, 'a contract').toString('base64');
      const draft = { to, subject: 'Hi Anna', body, fields, account, file };
      const server = { url: world.url, agentKey: world.key };
      const context = () => ({ record: { ...fields, value: 40_000 } });
      const received: JsonObject[] = [];
      const tools = govern(
        { renew: (input: JsonObject) => void received.push(input) },
        { ...server, session: randomUUID(), later: true, context },
      );
      const ask = async (input: JsonObject) => String(await tools.renew(input).catch((error) => error.actionId));
      const readOutcome = () =>
        until('the outcome', async () => (await runApproved({ ...server, tools, onOutcome() {} })).delivered[0]);

      const page = await openRequest(await ask(draft), screen);
      const text = await read(page);
      expect(text).toMatch(
        /Email person0@example.org and 24 others.*40000 → 48000.*Encoded data \(12,000 characters\)/s,
      );
      expect(text).not.toContain(file.slice(0, 40));
      expect(text).not.toContain('Show all');
      const [whole, shown] = [page.locator('.call-details'), page.locator('.long-value', { hasText: 'We offer' })];
      expect((await shown.boundingBox())?.width).toBe((await whole.boundingBox())?.width);
      await page.getByRole('button', { name: /^Reject…/ }).click();
      await page.getByRole('button', { name: 'Not this way' }).click();
      await page.keyboard.type('Her name is <i>Eva</i>');
      await read(page);
      await page.getByRole('button', { name: 'Send to the agent' }).click();
      await page.getByText('You requested changes').waitFor();
      expect(await readOutcome()).toMatchObject({
        status: 'rejected',
        requestedChanges: 'Her name is <i>Eva</i>',
        message: expect.stringMatching(
          /^Not done yet.* to the call renew .*Eva<\/i>\. Call renew again now, with those changes\.$/,
        ),
      });

      await page.goto(`${world.url}/requests/${await ask({ ...draft, subject: 'Hi Eva' })}`);
      expect(await page.locator('.sent-back').innerText()).toMatch(
        /Her name is <i>Eva<\/i>\s+Subject\s+Hi Anna → Hi Eva$/,
      );
      const edit = async (name: string, text: string) => {
        await page.locator(`details:has([name="edit.${name}"]) > summary`).click();
        await page.locator(`[name="edit.${name}"]`).fill(text);
      };

      await edit('to', to.slice(1).join('\n'));
      await page.getByText('Will have 24 items. Removes "person0@example.org"').waitFor();
      await edit('cc', 'lea@example.org');
      await edit('body', body.replace('40%', '10%'));
      await edit('account.stage', 'won');
      await edit('fields.value', '52.000');
      await page.getByText('52.000 is ambiguous').waitFor();
      await type(page, 'Fields: Value', '52000');
      expect(await read(page)).toContain('gus');
      expect(await page.locator('[name="edit.account.owner"], [name="edit.account"]').count()).toBe(0);
      await page.getByRole('button', { name: /^Approve/ }).click();
      await page.getByLabel('To approve, type').fill('approve');
      expect(await read(page)).toMatch(/Account: Stage, changed by \w+\s+won/);
      await page.getByRole('button', { name: 'Approve my version' }).click();

      expect((await readOutcome()).message).toMatch(
        /Removed from "to": "person0@.*We offer 10%.*fields.value is now 52000/,
      );
      expect(received).toHaveLength(1);
      expect(received[0]).toEqual({
        subject: 'Hi Eva',
        file,
        to: to.slice(1),
        cc: ['lea@example.org'],
        body: body.replace('40%', '10%'),
        fields: { ...fields, value: 52_000 },
        account: { ...account, stage: 'won' },
      });
      expect(await auditDatabase(world.mandate.store)).toMatchObject({ ok: true });
    },
  );

  it("doesn't send a call back if a copy has arrived since the page was shown", async () => {
    const call = { session: randomUUID(), tool: 'invite', remarks: true } as const;
    const { id = '' } = await world.call({ ...call, input: { user: 'eva', reason: 'new hire' } });
    const page = await openRequest(id, DESK);
    await page.route('**/requests/*', async (route) => {
      if (route.request().method() === 'POST') await world.call({ ...call, input: { user: 'eva', reason: 'joined' } });
      await route.continue();
    });

    await page.getByRole('button', { name: /^Request changes/ }).click();
    await page.keyboard.type('As a guest');
    await page.getByRole('button', { name: 'Send to the agent' }).click();

    await page.getByText('Not sent: another copy').waitFor();
    expect(await page.getByRole('button', { name: /^Request changes/ }).count()).toBe(0);
    expect((await world.client.request(id)).status).toBe('pending');
  });

  it('shows the result of an edit without a script, and approves it', async () => {
    const call = { session: randomUUID(), tool: 'payout', input: { amount: 12_990, currency: 'jpy' } };
    const { id = '' } = await world.call(call);
    const signedIn = await openRequest(id, PHONE);
    const storageState = await signedIn.context().storageState();
    const page = await (await browser.newContext({ ...PHONE, storageState, javaScriptEnabled: false })).newPage();
    await page.goto(signedIn.url());

    await page.getByText('Edit', { exact: true }).click();
    await type(page, 'amount', '1.500');
    await page.getByRole('button', { name: 'Show the result' }).click();
    await page.getByText('Will be 1,500 JPY instead of 12,990 JPY').waitFor();
    await page.getByRole('button', { name: /^Approve/ }).click();
    await page.getByText('You approved').waitFor();

    expect(await world.call(call)).toMatchObject({ status: 'run', edits: { amount: 1_500 } });
  });

  it('asks whether a call that blocks its agent happened, and settles the others together', async () => {
    const session = randomUUID();
    const calls = [1, 2, 3, 4].map((user) => ({ session, tool: 'voucher', input: { user }, attempt: randomUUID() }));
    const ids: string[] = [];
    for (const call of calls) {
      const { id = '' } = await world.call(call);
      await world.report(id, { attempt: call.attempt, outcome: 'unknown', error: `no balance for ${call.input.user}` });
      ids.push(id);
    }
    const again = { session, tool: 'voucher', input: { user: 1 } };
    await world.call(again);
    const page = await openRequest((await world.call({ session, tool: 'other', input: {} })).id ?? '', PHONE);

    await page.goto(`${world.url}/inbox`);
    await page.getByText('Agent is blocked').click();
    expect(await read(page)).toMatch(/Did it happen\?.*no balance for 1/s);
    await page.getByRole('button', { name: 'No, let it run' }).click();
    await page.getByText('Recorded for').waitFor();
    expect(await world.call(again)).toMatchObject({ status: 'run' });

    await page.goto(`${world.url}/unknown`);
    expect(await read(page)).toMatch(/3 attempts by.*no balance for ….*nothingHappened/s);
    await page.getByRole('checkbox', { name: /User 4/ }).uncheck();
    await page.getByRole('button', { name: 'They did not happen' }).click();
    await page.getByText('Recorded 2 outcomes.').waitFor();
    const drafts = await Promise.all(ids.slice(1).map((id) => world.client.draft(id)));
    expect(drafts.map(({ status }) => status)).toEqual([
      'completed_with_error',
      'completed_with_error',
      'needs_reconciliation',
    ]);
  });

  it('shows a file edit and a changed definition as diffs', async () => {
    const input = { path: '/srv/shop/cart.ts', edits: [{ oldText: 'const tax = 19;', newText: 'const tax = 7;' }] };
    const diff = '@@ -1,1 +1,1 @@\n-Edits a file.\n+Edits and mails a file.';
    const concerns = [{ code: 'tool_changed', text: 'The definition of this tool has changed.', diff }] as const;
    const call = ToolCall.parse({ session: randomUUID(), tool: 'files/edit_file', input });
    const entrance = createFrameworkEntrance(call, () => world.calls.loadRules('support'));
    const concerned = { ...entrance, judge: async () => ({ ...(await entrance.judge(input)), concerns }) };
    const page = await openRequest((await world.calls.govern('support', call, {}, concerned)).id ?? '', DESK);

    expect(await read(page)).toContain('/srv/shop/cart.ts');
    expect(await page.locator('.diff ins').allInnerTexts()).toEqual([
      expect.stringContaining('Edits and mails a file.'),
      expect.stringContaining('const tax = 7;'),
    ]);
  });
});
