import { randomUUID } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { createMandate } from '../../src/client.ts';
import { ToolCall, type CallAnswer, type ToolCallInput } from '../../src/contract/call/call.ts';
import { NO_ANSWER } from '../../src/store/approval/requests.ts';
import { issueAgentKey } from './agent-key.ts';
import { createCallsOn } from './call-deps.ts';
import type { Mandate } from './open-mandate.ts';

const RULES = `
approvers: [ana, ben]
deny:
  - { tool: refund, when: input.amount > 5000, because: the accounts team makes these by hand }
allow:
  - { tool: send_voucher }
  - { tool: refund, when: input.amount <= 100, budget: { sum: input.amount, max: 500, per: 24h } }
ask:
  - tool: refund
    when: input.amount > 1000 || context.order.status != 'delivered'
    title: 'Refund {{ input.amount }} for order {{ input.order }}'
    because: large refunds need a second look
    irreversible: true
  - { tool: refund, editable: [amount] }
  - { tool: change_address, irreversible: false }
`;

const ORDER = { id: '10502', status: 'delivered', total: 1250, paidWith: 'card', items: ['Oak desk', 'Lamp'] };
const CONTEXT = { user: { id: 'u-8841', name: 'Mara Keller', orders: 14 }, order: ORDER };

/** Makes the calls of a support agent: waiting, approved and unknown ones. Returns the path of each screen. */
export async function fillCalls(world: Mandate, folder: string): Promise<Readonly<Record<string, string>>> {
  const rules = path.join(folder, 'helpdesk', 'mandate.rules.yaml');
  await mkdir(path.dirname(rules));
  await writeFile(rules, RULES);
  await issueAgentKey(world.store, 'support');
  const calls = createCallsOn(world, rules);
  const call = (tool: string, input: ToolCallInput['input'], more: Partial<ToolCallInput> = {}): Promise<CallAnswer> =>
    calls.govern('support', ToolCall.parse({ session: 'chat-2291', tool, input, context: CONTEXT, ...more }));

  for (const [index, amount] of [35, 89.9, 12.5, 64, 7_200].entries()) {
    const [input, attempt] = [{ order: `1049${index}`, amount, reason: 'Returned in time' }, randomUUID()];
    const { id = '', status } = await call('refund', input, { attempt, session: `chat-228${index}` });
    if (status === 'run') await calls.report('support', id, { attempt, outcome: 'happened' });
  }

  const titled = await call('refund', { order: '10502', amount: 1250, reason: 'The desk arrived with a broken leg' });
  const plain = await call('refund', { order: '10517', amount: 140, reason: 'The parcel was three weeks late' });
  await call('change_address', { order: '10533', street: 'Lindenstrasse 12', city: 'Leipzig', postcode: '04109' });
  const { id: approved = '' } = await call('close_account', { user: 'u-7730' });
  await createMandate(world.client).decide(approved, { by: 'ana', verdict: 'approve' });

  const errors = ['Request timed out after 30 s', ...Array.from({ length: 4 }, () => 'not enough balance')];
  for (const [index, error] of errors.entries()) {
    const [input, attempt] = [{ user: `u-61${index}0`, amount: 10 + 5 * index }, randomUUID()];
    const { id = '' } = await call('send_voucher', input, { attempt });
    await calls.report('support', id, { attempt, outcome: 'unknown', error });
    if (index === 0) await call('send_voucher', input, { attempt: randomUUID() });
  }
  return {
    titled: `/requests/${titled.id}`,
    tool: `/requests/${plain.id}`,
    approved: `/requests/${approved}`,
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
