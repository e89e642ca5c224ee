import { randomUUID } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { createMandate } from '../../src/client.ts';
import { ToolCall, type CallAnswer, type ToolCallInput } from '../../src/contract/call/call.ts';
import { NO_ANSWER } from '../../src/store/approval/requests.ts';
import { issueAgentKey } from './agent-key.ts';
import { createCallsOn } from './call-deps.ts';
import { castVote } from './cast-vote.ts';
import type { Mandate } from './open-mandate.ts';

const RULES = `
version: 2
approvers: [ana, ben]
deny:
  - { tool: refund, when: input.amount > 5000, because: the accounts team makes these by hand }
allow:
  - { tool: send_voucher }
  - tool: refund
    when: input.amount <= 100
    budget: { sum: input.amount, max: 500, per: 30d, by: context.customer.id }
ask:
  - tool: refund
    when: input.amount > 1000 || context.order.status != 'delivered'
    because: large refunds need a second look
    irreversible: true
  - tool: refund
    title: Refund {{ input.amount }} for order {{ input.order }}
    editable: [amount]
    show:
      Amount: { money: input.amount, currency: EUR }
      Order: { link: 'https://shop.example.com/orders/{{ input.order }}' }
      Customer: context.customer.name
      Paid: { money: context.order.total, currency: EUR }
      Delivered: { date: context.order.deliveredOn }
  - { tool: change_address, irreversible: false }
  - { tool: credit, when: context.order.customer == context.customer.id }
  - tool: billing/create_payout
    editable: [amount]
    show:
      Amount: { money: input.amount, currency: input.currency, cents: true }
      Arrives: { date: input.arrival_date }
      Invoice: { link: input.invoice_url }
`;

const ORDER = {
  id: '10502',
  customer: 'c_8841',
  status: 'delivered',
  deliveredOn: new Date(Date.now() - 9 * 86_400_000).toISOString().slice(0, 10),
  total: 1339.9,
  items: ['Oak desk', 'Lamp'],
};
const CONTEXT = { customer: { id: 'c_8841', name: 'Mara Keller', orders: 14 }, order: ORDER };

/** Makes the calls of a support agent: waiting, approved and unknown ones. Returns the path of each screen. */
export async function fillCalls(world: Mandate, folder: string): Promise<Readonly<Record<string, string>>> {
  const rules = path.join(folder, 'helpdesk', 'mandate.rules.yaml');
  await mkdir(path.dirname(rules));
  await writeFile(rules, RULES);
  await issueAgentKey(world.store, 'support');
  const calls = createCallsOn(world, rules);
  const call = (tool: string, input: ToolCallInput['input'], more: Partial<ToolCallInput> = {}): Promise<CallAnswer> =>
    calls.govern('support', ToolCall.parse({ session: 'chat-2291', tool, input, context: CONTEXT, ...more }));

  for (const [index, amount] of [35, 89.9, 7_200].entries()) {
    const [input, attempt] = [{ order: `1049${index}`, amount, reason: 'Returned in time' }, randomUUID()];
    const { id = '', status } = await call('refund', input, { attempt, session: `chat-228${index}` });
    if (status === 'run') await calls.report('support', id, { attempt, outcome: 'happened' });
  }

  const titled = await call('refund', { order: '10502', amount: 1250, reason: 'The desk arrived with a broken leg' });
  const editable = await call('refund', { order: '10517', amount: 129.9, reason: 'The parcel was three weeks late' });
  const plain = await call('credit', {
    order: '10502',
    amount: 19.9,
    currency: 'EUR',
    note_to_customer: 'Sorry for the wait',
  });
  const payout = { amount: 482_050, currency: 'usd', arrival_date: Math.floor(Date.now() / 1_000) + 172_800 };
  const invoice = {
    invoice_url: 'https://billing.example.com/invoices/2291',
    destination: { bank: 'Elbe Bank', last4: '3000' },
  };
  const cents = await calls.govern(
    'support',
    ToolCall.parse({ session: 'chat-2291', tool: 'billing/create_payout', input: { ...payout, ...invoice } }),
  );
  await call('change_address', { order: '10533', street: 'Lindenstrasse 12', city: 'Leipzig', postcode: '04109' });
  const { id: approved = '' } = await call('close_account', { user: 'u-7730' });
  await castVote(createMandate(world.client), approved, { by: 'ana', verdict: 'approve' });

  const inChat = { session: 'chat-2304', remarks: true, attempt: randomUUID() } as const;
  const wet = await call('refund', { order: '10540', amount: 40, reason: 'Wet box' }, inChat);
  await calls.report('support', wet.id ?? '', { attempt: inChat.attempt, outcome: 'happened' });
  const reworded = await call('refund', { order: '10540', amount: 40, reason: 'Damaged items' }, inChat);
  await call('cancel_flight', {}, { ...inChat, context: { flight: 'LH 441', seat: '12A' } });
  const changed = await call('cancel_flight', {}, { ...inChat, context: { flight: 'LH 902', seat: '12A' } });

  const errors = ['Request timed out after 30 s', ...Array.from({ length: 4 }, () => 'not enough balance')];
  for (const [index, error] of errors.entries()) {
    const [input, attempt] = [{ user: `u-61${index}0`, amount: 10 + 5 * index }, randomUUID()];
    const { id = '' } = await call('send_voucher', input, { attempt });
    await calls.report('support', id, { attempt, outcome: 'unknown', error });
    if (index === 0) await call('send_voucher', input, { attempt: randomUUID() });
  }
  return {
    titled: `/requests/${titled.id}`,
    tool: `/requests/${editable.id}`,
    plain: `/requests/${plain.id}`,
    cents: `/requests/${cents.id}`,
    approved: `/requests/${approved}`,
    reworded: `/requests/${reworded.id}`,
    'changed-facts': `/requests/${changed.id}`,
    'agent-rules': '/rules/agent?id=support',
    search: '/ledger?q=refund',
  };
}

/** Spreads the starts of the open requests over the last days, the most urgent one last. */
export async function spreadAges({ store: { requests } }: Mandate): Promise<void> {
  for (const [index, { requestId: id }] of (await requests.listInbox({ limit: 100 })).entries()) {
    await requests.updateRequest({ id, call: randomUUID(), nowMs: Date.now() }, (stored) => ({
      ...NO_ANSWER,
      ...(stored && { state: { ...stored.state, createdAtMs: Date.now() - 1.55 ** index * 180_000 } }),
    }));
  }
}
