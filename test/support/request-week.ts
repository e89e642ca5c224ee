import { randomUUID } from 'node:crypto';
import type { CallOutcome, ToolCallInput } from '../../src/contract/call/call.ts';
import type { JsonObject } from '../../src/contract/json.ts';
import type { CallWorld } from './call-world.ts';
import { castVote } from './cast-vote.ts';
import { until } from './until.ts';

export const WEEK_RULES = `version: 2
approvers: [ana, ben]
ask:
  - tool: payout
    quorum: 2
    editable: [cents]
    show:
      Amount: { money: input.cents, currency: input.currency, cents: true }
  - tool: refund
    title: Refund order {{ input.order }}
    show:
      Paid: { money: context.paid, currency: EUR }
      Amount: { money: input.amount, currency: context.currency }
      Customer: context.customer
  - { tool: remind, deadline: 1s }
  - { tool: post, title: '{{ input.text }}' }
  - tool: label
allow:
  - tool: look_up
`;

/** What the agent has looked up about a customer. No export may contain it. */
export const WEEK_FACTS = { customer: 'Grace Hopper', paid: 7731.25, currency: 'CHF' };

/** Makes one request of each sort. Each call's session has the name of its case. */
export async function playWeek(world: CallWorld): Promise<void> {
  const { client } = world;
  const ask = async (session: string, tool: string, input: JsonObject) => {
    const call: ToolCallInput = { session, tool, input, ...(tool === 'refund' && { context: WEEK_FACTS }) };
    const { id, status } = await world.call({ ...call, attempt: undefined });
    if (id === undefined) throw new Error(`The call of ${session} is ${status}.`);
    const read = () => world.mandate.store.requests.get(id);
    await until('the question', async () => (await read())?.state.question);
    const vote = async (by: string, more: object = {}) =>
      castVote(client, id, { by, verdict: 'approve', digest: (await client.request(id)).digest, ...more });
    return { id, vote, read, run: (outcome: CallOutcome) => run(call, outcome) };
  };
  const run = async (call: ToolCallInput, outcome: CallOutcome): Promise<void> => {
    const attempt = randomUUID();
    const { id = '', status } = await world.call({ ...call, attempt });
    if (status !== 'run') throw new Error(`The call of ${call.session} is ${status}.`);
    await world.report(id, { ...outcome, attempt });
  };

  const expired = await ask('expiry', 'remind', { order: 'A-1' });
  await run({ session: 'allowed', tool: 'look_up', input: {} }, { outcome: 'happened' });

  const quorum = await ask('quorum', 'payout', { cents: 150_000, currency: 'JPY' });
  await quorum.vote('ana', { reason: 'as agreed' });
  await quorum.vote('ben');
  await quorum.run({ outcome: 'happened' });

  const edited = await ask('edit', 'payout', { cents: 12_990, currency: 'EUR' });
  await edited.vote('ana');
  await edited.vote('ben', { edits: { cents: 9_990 }, reason: 'without shipping' });
  await edited.vote('ana');
  await edited.run({ outcome: 'happened' });

  const takenBack = await ask('take-back', 'refund', { order: 'A-2', amount: 20.5 });
  await takenBack.vote('ana');
  await client.takeBack({ requestId: takenBack.id, by: 'ana', reason: 'wrong order' });

  const rejected = await ask('rejection', 'post', { text: '=HYPERLINK("http://example.com")' });
  await rejected.vote('ben', { verdict: 'reject', reason: 'no; "never"\nagain' });

  const unknown = await ask('unknown', 'refund', { order: 'A-3', amount: '1200' });
  await unknown.vote('ben');
  await unknown.run({ outcome: 'unknown', error: 'the bank did not answer' });

  const interrupted = await ask('interruption', 'post', { text: 'We are open' });
  await interrupted.vote('ana');
  await interrupted.run({ outcome: 'failed', unstarted: true });
  await interrupted.run({ outcome: 'happened' });

  const scope = { kinds: ['tool_call'], targets: [{ tool: 'label' }], agents: ['support'] };
  const expiresAt = new Date(Date.now() + 3_600_000).toISOString();
  const mandate = { id: randomUUID(), scope, maxUses: 1, expiresAt, reason: 'labels are cheap' };
  await client.grant({ requester: 'ben', mandate, approval: { approvers: [{ id: 'ana' }] } });
  await castVote(client, mandate.id, { by: 'ana', verdict: 'approve' });
  await run({ session: 'standing', tool: 'label', input: { order: 'A-4' } }, { outcome: 'happened' });

  await (await ask('open', 'payout', { cents: 500, currency: 'USD' })).vote('ben');
  await until('the expiry', async () => (await expired.read())?.state.draft?.status === 'expired');
}
