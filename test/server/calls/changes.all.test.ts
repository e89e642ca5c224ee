import { createHash, randomUUID } from 'node:crypto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { ToolCallInput } from '../../../src/contract/call/call.ts';
import { issueAgentKey } from '../../support/agent-key.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { until } from '../../support/until.ts';
import { withVersion } from '../../support/with-version.ts';

const BY_ANA = 'ask: [{ tool: refund, approvers: [ana] }]';
const BY_FINANCE = 'ask: [{ tool: refund, approvers: [ben, cy], quorum: 2 }]';

let world: CallWorld;
beforeAll(async () => {
  world = await CallWorld.start();
});
afterAll(() => world.stop());

const aCall = (tool = 'refund'): ToolCallInput => ({ session: randomUUID(), tool, input: {} });
const approve = (id: string, by: string): Promise<unknown> => castVote(world.client, id, { by, verdict: 'approve' });
const revoke = (key: string): Promise<unknown> =>
  world.mandate.store.tokens.revokeWithSessions(key.split('_')[1] ?? '', { by: 'ana', time: new Date().toISOString() });

/** Waits until people are asked about a call, and returns the id of the open request. */
function findRequest({ session }: ToolCallInput, except = ''): Promise<string> {
  return until('the request', async () => {
    const open = await world.mandate.store.requests.listStates({
      run: `session/support/${session}`,
      openStatus: 'pending',
      limit: 9,
    });
    return open.find(({ requestId, question }) => question !== undefined && requestId !== except)?.requestId;
  });
}

async function ask(rules: string, call: ToolCallInput): Promise<string> {
  world.writeRules(rules);
  await world.call(call);
  return findRequest(call);
}

it('gives a waiting call to the approvers that the rules name now', async () => {
  const call = aCall();
  const former = await ask(BY_ANA, call);
  const waiting = until('the permission', async () => {
    const answer = await world.call({ ...call, waitSeconds: 50 });
    return answer.status !== 'waiting' && answer;
  });
  world.writeRules(BY_FINANCE);
  const id = await findRequest(call, former);

  expect(await world.client.decide(former, { by: 'ana', verdict: 'approve' })).toMatchObject({
    outcome: 'AlreadyDecided',
    status: 'cancelled',
  });
  expect(await world.client.decide(id, { by: 'ana', verdict: 'approve' })).toMatchObject({ outcome: 'NotAnApprover' });
  for (const by of ['ben', 'cy']) await approve(id, by);
  expect(await waiting).toMatchObject({ status: 'run', id });
});

it('uses an earlier approval only if the current terms accept its approver', async () => {
  const [kept, asked] = [aCall(), aCall()];
  const ids = [await ask('approvers: [ana, ben]', kept), await ask('approvers: [ana, ben]', asked)] as const;
  await approve(ids[0], 'ana');
  await approve(ids[1], 'ben');
  world.writeRules(BY_ANA);

  expect(await world.call(kept)).toMatchObject({ status: 'run', id: ids[0] });
  expect(await world.call(asked)).toMatchObject({ status: 'waiting', id: await findRequest(asked) });
  expect(await world.client.draft(ids[1])).toMatchObject({ status: 'cancelled' });
});

it('withdraws the request of an absent agent that a new line denies, and no other', async () => {
  const [denied, other] = [await ask(BY_ANA, aCall()), await ask(BY_ANA, aCall('mail'))];
  world.writeRules('deny: [{ tool: refund, wehn: x }]');
  await world.calls.recheck();
  expect(await world.client.draft(denied)).toMatchObject({ status: 'pending' });

  world.writeRules('deny: [{ tool: refund }]');
  await until('the withdrawal', async () => {
    await world.calls.recheck();
    return (await world.client.draft(denied)).status === 'cancelled';
  });
  expect(await world.client.draft(other)).toMatchObject({ status: 'pending' });
});

it('withdraws an open and an approved request that a new line denies', async () => {
  const [open, approved] = [aCall(), aCall()];
  const ids = [await ask(BY_ANA, open), await ask(BY_ANA, approved)] as const;
  await approve(ids[1], 'ana');
  world.writeRules('deny: [{ tool: refund, because: refunds are closed }]');

  for (const call of [open, approved]) expect(await world.call(call)).toMatchObject({ status: 'denied' });
  for (const id of ids)
    expect(await world.client.draft(id)).toMatchObject({
      status: 'cancelled',
      error: expect.stringContaining('refunds are closed'),
    });
  expect(await world.client.decide(ids[0], { by: 'ana', verdict: 'approve' })).toMatchObject({
    outcome: 'AlreadyDecided',
  });
  expect(await ask(BY_ANA, approved)).not.toBe(ids[1]);
});

it('claims nothing with a key that was revoked during the wait, and keeps the approval', async () => {
  const [call, key] = [aCall(), await issueAgentKey(world.mandate.store, 'support')];
  world.writeRules(BY_ANA);
  const waiting = world.post('/calls', { ...call, attempt: randomUUID(), waitSeconds: 50 }, { key });
  const id = await findRequest(call);
  await revoke(key);
  await approve(id, 'ana');

  expect((await waiting).status).toBe(401);
  expect(await world.call(call)).toMatchObject({ status: 'run', id });
});

it('takes the report of a revoked key only from the holder of the claim', async () => {
  const [call, key] = [{ ...aCall(), attempt: randomUUID() }, await issueAgentKey(world.mandate.store, 'support')];
  world.writeRules('allow: [{ tool: refund }]');
  const { id = '' } = await world.call(call);
  await revoke(key);
  const report = async (attempt: string): Promise<number> =>
    (await world.post(`/calls/${id}/outcome`, { attempt, outcome: 'happened', result: 'paid' }, { key })).status;

  expect(await report(randomUUID())).toBe(401);
  expect(await report(call.attempt)).toBe(200);
  expect(await world.call(call)).toMatchObject({ status: 'done', result: 'paid' });
});

it('names the version and the line that decided', async () => {
  const rules = 'deny:\n  - tool: wipe\nallow:\n  - tool: ping\nask:\n  - tool: refund\n';
  const rulesVersion = createHash('sha256').update(withVersion(rules)).digest('hex');
  const call = aCall();
  world.writeRules('allow: [{ tool: ping }]');
  await world.call({ ...call, tool: 'ping', attempt: undefined });
  const id = await ask(rules, call);
  for (const tool of ['refund', 'wipe', 'ping']) await world.call({ ...call, tool });
  const entries = await world.mandate.store.ledger.listEntries({ run: `session/support/${call.session}` });

  expect(entries.filter(({ type }) => type.startsWith('call.'))).toMatchObject([
    { type: 'call.asked', body: { line: 6, rulesVersion } },
    { type: 'call.denied', body: { line: 2, rulesVersion } },
    { type: 'call.allowed', body: { line: 4, rulesVersion } },
  ]);
  expect((await world.client.request(id)).context).toMatchObject({ line: 6, rulesVersion });
});
