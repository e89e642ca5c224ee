import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { createMandate } from '../../src/client.ts';
import { replaceConfiguredKinds } from '../../src/kinds/table.ts';
import { findRepeatScope } from '../../src/policy/standing-approval/repeat-scope.ts';
import { batchDecisionKey } from '../../src/server/approval/similar-requests.ts';
import { anInvoice } from '../support/payables.ts';
import { tokenFor } from '../support/tokens.ts';
import { until } from '../support/until.ts';
import { startOffice, type Office } from './office.ts';
import { kind } from './transfer-kind.ts';
import { readHiddenFields, signIn, WAYS } from './ways.ts';

const kinds = [{ name: 'pay_invoice', module: join(import.meta.dirname, 'transfer-kind.ts') }];
const IBAN = 'DE02 1203';

let office: Office;
beforeAll(async () => {
  office = await startOffice({
    kinds,
    rules: { kinds: ['pay_invoice'], file: join(import.meta.dirname, 'transfer.rules.yaml') },
  });
  for (const person of ['lea', 'fay', 'ben']) await office.addPerson(person);
  await office.world.mandate.work(['executor']);
});
afterAll(async () => {
  await office.stop();
  replaceConfiguredKinds([]);
});

async function propose(...[values, more]: Parameters<typeof anInvoice>) {
  const library = createMandate(office.world.mandate.client, { token: await tokenFor(office.store, 'tom') });
  const said = { requester: 'tom', title: 'A tiny payment', reason: 'It is overdue' };
  const dispatched = await library.dispatch(anInvoice({ vendor: 'ACME', ...values }, { ...said, ...more }));
  await until('the request', async () => (await office.store.requests.get(dispatched.draftId))?.state.question);
  return { item: await library.request(dispatched.draftId), result: () => dispatched.result() };
}

it.each(['web', 'terminal', 'email', 'slack'] as const)("shows an action in its rule's words: %s", async (way) => {
  const { item, result } = await propose({ amount: 1200 });

  const view = await WAYS[way](office, 'lea', item);

  expect(view.text).toContain('Pay 1,200.00 EUR to acme');
  expect(view.text).toMatch(/The amount is 1,200.00 EUR.*500.00 EUR/);
  expect(view.text).not.toMatch(/rulesVersion|\/sessions\//);
  for (const text of ['A tiny payment', 'It is overdue', 'Money leaves']) expect(view.text).toContain(text);
  // The web UI would link to the run, but this one has no page.
  expect(view.text.includes(String(item.runId))).toBe(way !== 'web');
  const showsFacts = way === 'web' || way === 'terminal';
  expect(view.text.includes(IBAN)).toBe(showsFacts);
  expect(await view.decide()).toBe(showsFacts ? 'accepted' : 'not_shown');
  if (!showsFacts) await (await WAYS.web(office, 'lea', item)).decide();
  expect(await result()).toMatchObject({ receipt: { cents: 120_000 } });
});

it("names an action in its rule's words on a phone, and says where to read its facts", async () => {
  const { item } = await propose({ amount: 1200 });
  const { text } = await WAYS.phone(office, 'lea', item);

  expect(text).toContain('Pay 1,200.00 EUR to acme');
  expect(text).toContain(`mandate inbox ${item.requestId}`);
  expect(text).not.toContain(IBAN);
});

it('keeps facts out of what passes through Temporal', async () => {
  const { item } = await propose({ amount: 1200 });
  const display = await office.world.client.displayCalls({ request: item.requestId });
  const notices = await office.store.notifications.listStoredAbout(item.requestId);

  expect(display.request?.name).toBe(item.title);
  expect(JSON.stringify([item, display, notices])).not.toContain(IBAN);
});

it('lists an action under the title of its rule, and has it decided on its own', async () => {
  const { item } = await propose({ amount: 777 });
  const { get } = await signIn(office, 'lea');

  for (const path of ['/inbox', '/ledger', '/agents/clerk'])
    expect(await get(path), `the page ${path}`).toContain('Pay 777.00 EUR to acme');
  expect(await get(`/requests/${item.requestId}`)).toContain('The action runs right away');
  expect(batchDecisionKey(item)).toBeUndefined();
  expect(findRepeatScope(item)).toBeUndefined();
});

it.each(['web', 'terminal', 'signal'] as const)(
  "takes an edit in the agent's unit, unless it needs other approvers: %s",
  async (way) => {
    const { item, result } = await propose({ amount: 1200 });
    const view = await WAYS[way](office, 'lea', item);

    expect(item.editable).toEqual(['amount']);
    expect(item.inCents).toBeUndefined();
    expect(view.text.includes('1200 means 1,200.00 EUR')).toBe(way !== 'signal');
    expect(await view.decide({ edits: { amount: 50_000 } })).toBe('Invalid');
    expect(await view.decide({ edits: { amount: 900.5 } })).toBe('accepted');

    expect(await result()).toMatchObject({ receipt: { cents: 90_050 } });
    expect(await office.world.client.request(item.requestId)).toMatchObject({
      title: 'Pay 900.50 EUR to acme (edited)',
      converted: { amount: 90_050 },
    });
    expect(await office.world.mandate.verifyLedger()).toMatchObject({ ok: true });
  },
);

it.each(['web', 'terminal', 'signal'] as const)(
  "keeps a pipeline's approver within what the rules allow: %s",
  async (way) => {
    const { item, result } = await propose(
      { amount: 400 },
      { approval: { approvers: [{ id: 'ben' }], editable: ['amount'] } },
    );
    const view = await WAYS[way](office, 'ben', item);

    expect(await view.decide({ edits: { amount: 900 } })).toBe('Invalid');
    expect(await view.decide({ edits: { amount: 450 } })).toBe('accepted');
    expect(await result()).toMatchObject({ receipt: { cents: 45_000 } });
  },
);

it('needs confirmation if a rule calls a reversible kind irreversible', async () => {
  const { item } = await propose({ amount: 1200, vendor: 'abroad' });

  expect(await (await WAYS.web(office, 'lea', item)).decide()).toBe('asks to confirm');
  expect(await (await WAYS.phone(office, 'lea', item)).decide()).not.toBe('accepted');
  expect((await WAYS.email(office, 'lea', item)).text).toContain("can't be undone");
});

it("confirms an edit's converted values, and doesn't guess them without the kind's module", async () => {
  const { item } = await propose({ amount: 1200, vendor: 'abroad' });
  const { get, post } = await signIn(office, 'lea');
  const path = `/requests/${item.requestId}`;
  const confirm = async () => {
    const form = { ...readHiddenFields(await get(path)), verdict: 'approve', 'edit.amount': '900' };
    return (await post(`${path}/confirm`, form)).text();
  };

  expect(await confirm()).toMatch(/Pay 900.00 EUR to abroad \(edited\)\?.*runs right away.*type abroad/s);

  replaceConfiguredKinds([]);
  onTestFinished(() =>
    replaceConfiguredKinds([{ name: 'pay_invoice', undo: { possible: 'yes', how: '' }, definition: kind }]),
  );
  const page = await confirm();
  expect(page).toContain('Approve your version of');
  expect(page).not.toContain('9.00 EUR');
});
