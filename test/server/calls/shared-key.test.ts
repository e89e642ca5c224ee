import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { ToolCallInput } from '../../../src/contract/call/call.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';

const RULES = `
approvers: [ana]
deny:
  - { tool: refund, when: context.owner != context.user, because: this is not the customer's order }
allow:
  - { tool: refund, when: input.amount <= 50 }
  - { tool: label }
ask:
  - { tool: refund, editable: [order, amount] }
`;

let world: CallWorld;
beforeAll(async () => {
  world = await CallWorld.start({ rules: RULES });
});
afterAll(() => world.stop());

/** Returns the refund of a new order of Kim, as each user's session asks for it. */
function aRefund(amount: number): (user: string, input?: JsonObject) => ToolCallInput {
  const order = randomUUID();
  return (user, input) => ({
    session: `${user}-${order}`,
    tool: 'refund',
    key: order,
    input: { order, amount, ...input },
    context: { user: user.replace(/ again$/, ''), owner: 'kim' },
  });
}

async function execute(call: ToolCallInput): Promise<string> {
  const attempt = randomUUID();
  const { id = '', status } = await world.call({ ...call, attempt });
  expect(status).toBe('run');
  await world.report(id, { attempt, outcome: 'happened', result: 'to card 4242' });
  return id;
}

it('denies a session the result and the arguments of an action that the rules deny it', async () => {
  const refund = aRefund(37);
  const id = await execute(refund('kim'));
  const { context: _context, ...bare } = refund('max');

  for (const call of [refund('max'), refund('max', { amount: 1 })])
    expect(await world.call(call)).toEqual({ status: 'denied', message: expect.stringContaining("customer's order") });
  expect(await world.call({ ...bare, contextFailed: true })).toEqual({ status: 'failed', message: expect.any(String) });
  expect(await world.call(refund('kim'))).toMatchObject({ status: 'done', id, result: 'to card 4242' });
});

it.each([
  ['happened', 'done'],
  ['unknown', 'unknown'],
] as const)('tells another session only the status of a call whose outcome is %s', async (outcome, status) => {
  const refund = aRefund(37);
  const sameId = { callId: 'call_0', attempt: randomUUID() };
  const { id = '' } = await world.call({ ...refund('kim'), ...sameId });
  const said = outcome === 'happened' ? { outcome, result: 'card 4242' } : { outcome, error: 'card 4242' };
  await world.report(id, { attempt: sameId.attempt, ...said });

  const other = await world.call({ ...refund('kim again'), callId: 'call_0' });
  const retry = await world.call({ ...refund('kim'), ...sameId });

  expect(JSON.stringify(other)).not.toContain('card 4242');
  expect(other).toMatchObject({ status, id });
  expect(JSON.stringify(retry)).toContain('card 4242');
});

it("keeps an approver's comment from another session, also in the outcome of its call with later", async () => {
  const refund = aRefund(90);
  const [own, other] = [refund('kim'), { ...refund('kim again'), later: true }];
  const { id = '' } = await world.call(own);
  expect(await world.call(other)).toMatchObject({ status: 'waiting', id });

  await castVote(world.client, id, { by: 'ana', verdict: 'reject', reason: 'card 4242 is stolen' });

  const due = await world.calls.due.list('support', { limit: 100 });
  const dueId = due.calls.find(({ session }) => session === other.session)?.dueId ?? '';
  const leased = await world.calls.due.lease('support', dueId, { poller: randomUUID(), seconds: 30 });
  const answer = await world.call(other);
  expect([leased, answer]).toMatchObject([{ outcome: { status: 'rejected' } }, { status: 'rejected' }]);
  expect(JSON.stringify([leased, answer])).not.toMatch(/card 4242|\bana\b/);
  expect(await world.call(own)).toMatchObject({ message: expect.stringContaining('card 4242 is stolen') });
});

it("leaves a request and its approval alone when another session's call is denied", async () => {
  const refund = aRefund(90);
  const { id = '' } = await world.call(refund('kim'));
  expect(await world.call(refund('max'))).toMatchObject({ status: 'denied' });
  await castVote(world.client, id, { by: 'ana', verdict: 'approve', edits: { amount: 61 } });

  expect(await world.call(refund('max'))).toEqual({ status: 'denied', message: expect.not.stringContaining('61') });
  expect(await execute({ ...refund('kim'), edits: { amount: 61 } })).toBe(id);
});

it("keeps an approver's edits from another session, before and after they have run", async () => {
  const refund = aRefund(90);
  const { id = '' } = await world.call(refund('kim'));
  await castVote(world.client, id, { by: 'ana', verdict: 'approve', edits: { amount: 61.25 } });
  const conflict = { status: 'conflict', id, message: expect.not.stringContaining('61.25') };

  expect(await world.call(refund('kim again'))).toEqual(conflict);
  await execute({ ...refund('kim'), edits: { amount: 61.25 } });
  expect(await world.call(refund('kim again'))).toEqual(conflict);
});

it('gives the result to the session that has run an approved call, and not to the one that requested it', async () => {
  const refund = aRefund(90);
  const { id = '' } = await world.call(refund('kim'));
  await castVote(world.client, id, { by: 'ana', verdict: 'approve' });

  expect(await execute(refund('kim again'))).toBe(id);

  expect(await world.call(refund('kim again'))).toMatchObject({ status: 'done', result: 'to card 4242' });
  expect(await world.call(refund('kim'))).toEqual({
    status: 'done',
    id,
    at: expect.any(String),
    isReplay: false,
    message: expect.stringContaining('It was requested in another conversation'),
  });
});

it('quotes the arguments of a conflict only to the session that has sent them', async () => {
  const label = (session: string, to: string): ToolCallInput => ({ session, tool: 'label', key: 'box', input: { to } });
  await execute(label('first', 'attic'));

  expect(await world.call(label('first', 'cellar'))).toMatchObject({ message: expect.stringContaining('attic') });
  expect(await world.call(label('second', 'cellar'))).toMatchObject({
    status: 'conflict',
    message: expect.not.stringContaining('attic'),
  });
});

it('does not let approvers change the argument that is the key', async () => {
  const { id = '' } = await world.call(aRefund(90)('kim'));

  const refused = await world.client.decide(id, { by: 'ana', verdict: 'approve', edits: { order: 'another' } });
  expect(refused).toMatchObject({ status: 'pending', message: expect.stringContaining('order') });
  const accepted = await world.client.decide(id, { by: 'ana', verdict: 'approve', edits: { amount: 60 } });
  expect(accepted).toMatchObject({ outcome: 'accepted' });
});

it('counts a denial once if a framework first asks whether to pause', async () => {
  const call = { ...aRefund(10)('max'), callId: 'call_1' };

  await world.call({ ...call, attempt: undefined });
  await world.call(call);
  await world.call({ ...call, callId: 'call_2' });
  expect(await world.mandate.recorded(`session/support/${call.session}`)).toEqual(['call.denied', 'call.denied']);
});
