import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { createApiAccessProof } from '../../../src/client/prove-order.ts';
import {
  MAX_CALL_BYTES,
  MAX_CONTEXT_BYTES,
  MAX_REPORT_BYTES,
  type ToolCallInput,
} from '../../../src/contract/call/call.ts';
import { MinimumApprovalRules } from '../../../src/policy/approval/approval-rules.ts';
import { issueAgentKey } from '../../support/agent-key.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { aDispatch } from '../../support/dispatches.ts';
import { tokenFor } from '../../support/tokens.ts';

let world: CallWorld;
beforeAll(async () => {
  const approvalRules = MinimumApprovalRules.parse({
    'tool:wire': { approvers: [{ id: 'cfo' }, { id: 'ceo' }], quorum: 2 },
  });
  world = await CallWorld.start({ approvalRules, roles: ['worker', 'executor'] });
});
beforeEach(() => world.writeRules('allow: [{ tool: ping }, { tool: wire }]'));
afterAll(() => world.stop());

const aCall = (tool = 'ping'): ToolCallInput => ({ session: randomUUID(), tool, input: {} });

async function refusalOf(sent: Promise<Response>): Promise<[number, string]> {
  const response = await sent;
  return [response.status, ((await response.json()) as { error: { type: string } }).error.type];
}

it('refuses a missing, wrong or revoked key, and the proof of a person', async () => {
  const { store } = world.mandate;
  const revoked = await issueAgentKey(store, 'former');
  await store.tokens.revokeWithSessions(revoked.split('_')[1] ?? '', { by: 'ana', time: new Date().toISOString() });
  const wrong = `${world.key.slice(0, -8)}AAAAAAAA`;

  for (const key of ['', wrong, revoked, createApiAccessProof(await tokenFor(store, 'ben'))]) {
    expect(await refusalOf(world.post('/calls', aCall(), { key }))).toEqual([401, 'NotSignedIn']);
    expect(await refusalOf(world.post('/calls/x/outcome', { outcome: 'happened' }, { key }))).toEqual([
      401,
      'NotSignedIn',
    ]);
  }
});

it('lets an agent key neither decide, sign in nor read the inbox', async () => {
  const { id = '' } = await world.call(aCall('other'));
  const headers = { Authorization: `Bearer ${world.key}` };
  const signIn = await fetch(`${world.url}/sign-in`, {
    method: 'POST',
    headers: { origin: world.url },
    body: new URLSearchParams({ token: world.key }),
    redirect: 'manual',
  });

  expect(await refusalOf(world.post(`/requests/${id}/approve`, { proof: world.key }))).toEqual([401, 'NotSignedIn']);
  expect(await refusalOf(fetch(`${world.url}/api/requests`, { headers }))).toEqual([401, 'NotSignedIn']);
  expect(signIn.ok).toBe(false);
  expect(signIn.headers.get('set-cookie')).toBeNull();
  expect(await world.client.decide(id, { by: 'support', verdict: 'approve' })).not.toMatchObject({
    outcome: 'accepted',
  });
});

it.each([
  ['no JSON', '{"session": "s", "tool": '],
  ['arguments that are text', { ...aCall(), input: '{"amount": 5' }],
  ['no session', { tool: 'ping', input: {} }],
  ['a line break in its tool', aCall('ping\nApproved')],
  ['an unknown field', { ...aCall(), approved: true }],
  ['a wait of an hour', { ...aCall(), waitSeconds: 3600 }],
  ['a field twice', '{"session": "s", "tool": "ping", "input": {"amount": 1, "amount": 9000}}'],
])('refuses a call with %s', async (_what, body) => {
  expect(await refusalOf(world.post('/calls', body))).toEqual([400, 'InvalidInput']);
});

it('refuses bodies above the limits, and takes the report again without its result', async () => {
  const call = { ...aCall(), attempt: randomUUID() };
  const large = { ...call, input: { text: 'x'.repeat(MAX_CALL_BYTES + MAX_CONTEXT_BYTES) } };
  expect(await refusalOf(world.post('/calls', large))).toEqual([413, 'InvalidInput']);

  const { id = '' } = await world.call(call);
  const outcome = { attempt: call.attempt, outcome: 'happened' } as const;
  const tooLarge = world.post(`/calls/${id}/outcome`, { ...outcome, result: 'x'.repeat(MAX_REPORT_BYTES) });
  expect(await refusalOf(tooLarge)).toEqual([413, 'InvalidInput']);
  expect(await world.report(id, outcome)).toEqual({ status: 'recorded', id });
});

it('asks about a call at the size limit', async () => {
  const input = { text: 'x'.repeat(MAX_CALL_BYTES - 200) };
  const { id = '', status } = await world.call({ ...aCall('other'), input });

  expect(status).toBe('waiting');
  expect((await world.client.request(id)).action.payload).toEqual(input);
});

it('refuses the outcome of a call that does not exist', async () => {
  expect(await world.report('none', { outcome: 'happened' })).toMatchObject({ status: 'refused' });
});

it('denies every call while the rules file has a mistake, and keeps an approval', async () => {
  const asked = aCall('other');
  const { id = '' } = await world.call(asked);
  await castVote(world.client, id, { by: 'ana', verdict: 'approve' });
  world.writeRules('alow: [{ tool: ping }]');

  expect(await world.call(aCall())).toMatchObject({ status: 'denied', message: expect.stringContaining('alow') });
  expect(await world.call(asked)).toMatchObject({ status: 'denied' });
  world.writeRules('extends: built-in');
  expect(await world.call(asked)).toMatchObject({ status: 'run', id });
});

it('tells at once why people cannot be asked', async () => {
  world.writeRules('ask: [{ tool: ping, approvers: [group:nobody] }]');

  expect(await world.call(aCall())).toMatchObject({ status: 'failed', message: expect.stringContaining('no members') });
});

it("asks the approvers of the operator's rule about a call that a line allows", async () => {
  const { id = '', status } = await world.call(aCall('wire'));

  expect(status).toBe('waiting');
  expect(await world.client.request(id)).toMatchObject({
    approvers: ['cfo', 'ceo'],
    needs: { approvals: 2 },
  });
});

it('lets a standing approval cover a call as often as it was granted', async () => {
  const id = randomUUID();
  const scope = { kinds: ['tool_call'], targets: [{ tool: 'covered' }], agents: ['support'] };
  const mandate = {
    id,
    scope,
    maxUses: 1,
    expiresAt: new Date(Date.now() + 3_600_000).toISOString(),
    reason: 'a trial',
  };
  await world.client.grant({ requester: 'ben', mandate, approval: { approvers: [{ id: 'ana' }] } });
  await castVote(world.client, id, { by: 'ana', verdict: 'approve' });

  expect(await world.call(aCall('covered'))).toMatchObject({ status: 'run' });
  expect(await world.call(aCall('covered'))).toMatchObject({ status: 'waiting' });
});

it('executes no tool_call that a program dispatches', async () => {
  const action = { kind: 'tool_call', target: { tool: 'ping' }, payload: {} };
  const dispatched = await world.client.dispatch(aDispatch('', { action, approval: 'none' }));

  expect(await dispatched.result()).toMatchObject({
    status: 'verify_failed',
    error: expect.stringContaining('/api/calls'),
  });
});
