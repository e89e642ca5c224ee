import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { ToolCall, type CallAnswer, type ToolCallInput } from '../../../src/contract/call/call.ts';
import { MAX_REQUEST_BYTES } from '../../../src/contract/request-size.ts';
import { MinimumApprovalRules } from '../../../src/policy/approval/approval-rules.ts';
import { issueAgentKey } from '../../support/agent-key.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { aMandate, grantIn, withdraw } from '../../support/mandates.ts';
import { until } from '../../support/until.ts';

const RULES = `
approvers: [ana]
allow: [{ tool: ping }, { tool: deploy }, { tool: limited }, { tool: paused }]
`;
const CONFIG = `
trust: { environments: { production: [{ tool: deploy }] } }
hardening:
  cooldown: { seconds: 0, byTool: { 'tool:limited': 3600 } }
  hourlyCap: null
  thermal: null
alerts: [log]
`;
const PAST = '2021-03-01T12:00:00.000Z';
const DAY_MS = 86_400_000;

let world: CallWorld;
let folder: string;
beforeAll(async () => {
  folder = mkdtempSync(path.join(tmpdir(), 'mandate-claim-'));
  const file = path.join(folder, 'mandate.yaml');
  writeFileSync(file, CONFIG);
  world = await CallWorld.start({ rules: RULES, env: { MANDATE_CONFIG: file } });
});
afterEach(() => vi.useRealTimers());
afterAll(async () => {
  await world.stop();
  rmSync(folder, { recursive: true });
});

const aCall = (tool: string): ToolCallInput => ({ session: randomUUID(), tool, input: {}, timeoutSeconds: 3_600 });
const askWithoutClaim = (call: ToolCallInput): Promise<CallAnswer> => world.call({ ...call, attempt: undefined });
const isClaimed = async (id = ''): Promise<boolean> => (await world.mandate.store.claims.get(id)) !== undefined;

/** Waits until people are asked about a call, and returns the id of its request. */
function waitForRequest(call: ToolCallInput): Promise<string> {
  return until('the request', async () => {
    const { id = '' } = await askWithoutClaim(call);
    return (await world.mandate.store.requests.get(id))?.state.question !== undefined && id;
  });
}

async function approve(call: ToolCallInput): Promise<string> {
  const id = await waitForRequest(call);
  await castVote(world.client, id, { by: 'ana', verdict: 'approve' });
  await until('the approval', async () => (await askWithoutClaim(call)).status === 'ready');
  return id;
}

it('does not run an approved call after the approval rules have become stricter', async () => {
  const call = aCall('wire');
  const id = await approve(call);
  const stricter = MinimumApprovalRules.parse({ 'tool:wire': { approvers: [{ id: 'cfo' }] } });
  Object.assign(world.mandate.config.approvalRules, stricter);

  expect(await world.call(call)).not.toMatchObject({ status: 'run' });
  expect(await isClaimed(id)).toBe(false);
});

it("does not run an allowed call outside the agent's trust tier", async () => {
  const answer = await world.call(aCall('deploy'));

  expect(answer).toMatchObject({ message: expect.stringContaining('trust tier T1') });
  expect(await isClaimed(answer.id)).toBe(false);
  const stored = await world.mandate.store.requests.get(answer.id ?? '');
  expect(stored?.state.draft?.errorCause).toEqual({ code: 'out_of_scope' });
  expect(await world.call(aCall('ping'))).toMatchObject({ status: 'run' });
});

it('asks people about a call whose standing approval was withdrawn before the claim', async () => {
  const { store } = world.mandate;
  const scope = { kinds: ['tool_call'], targets: [{ tool: 'covered' }], agents: ['support'] };
  const [call, standing] = [aCall('covered'), await grantIn(store, aMandate({}, scope))];
  await until('the standing approval', async () => (await askWithoutClaim(call)).status === 'ready');
  await withdraw(store, standing.id);

  expect(await askWithoutClaim(call)).toMatchObject({ status: 'waiting' });
  expect(await isClaimed(await waitForRequest(call))).toBe(false);
});

it('holds an allowed call while its tool is paused', async () => {
  const order = { by: 'ana', reason: 'a drill', time: new Date().toISOString() };
  await world.mandate.store.pauses.pause({ scope: 'tool', tool: 'paused' }, order);
  const answer = await world.call(aCall('paused'));

  expect(answer).toMatchObject({ status: 'waiting', message: expect.stringContaining('a drill') });
  expect(await isClaimed(answer.id)).toBe(false);
});

it('holds an allowed call during the cooldown of its tool', async () => {
  expect(await world.call(aCall('limited'))).toMatchObject({ status: 'run' });
  expect(await world.call(aCall('limited'))).toMatchObject({
    status: 'waiting',
    message: expect.stringContaining('cooldown'),
  });
});

it('denies an allowed call above the size limit, also if it does not come through the API', async () => {
  const call = ToolCall.parse({
    ...aCall('ping'),
    input: { text: 'x'.repeat(MAX_REQUEST_BYTES) },
    attempt: randomUUID(),
  });

  expect(await world.calls.govern('support', call)).toMatchObject({ status: 'denied' });
});

it('refuses the key of a disabled agent, and an expired key', async () => {
  const { store } = world.mandate;
  const [disabled, expired] = [await issueAgentKey(store, 'former'), await issueAgentKey(store, 'guest', PAST)];
  await store.principals.update('former', { active: false }, { by: 'ana', time: new Date().toISOString() });

  for (const key of [disabled, expired]) expect((await world.post('/calls', aCall('ping'), { key })).status).toBe(401);
});

it('lets no other attempt settle an unknown outcome as failed', async () => {
  const call = { ...aCall('ping'), attempt: randomUUID() };
  const { id = '' } = await world.call(call);
  await world.report(id, { attempt: call.attempt, outcome: 'unknown', error: 'socket hang up' });

  for (const other of [{ attempt: randomUUID() }, {}])
    expect(await world.report(id, { ...other, outcome: 'failed' })).toMatchObject({ status: 'refused' });
  expect(await world.call({ ...call, attempt: randomUUID() })).toMatchObject({ status: 'unknown', id });
});

it('does not use an approval that has expired', async () => {
  const call = aCall('other');
  const id = await approve(call);
  vi.setSystemTime(Date.now() + 30 * DAY_MS);

  expect(await askWithoutClaim(call)).not.toMatchObject({ status: 'ready' });
  expect(await world.client.draft(id)).toMatchObject({ status: 'expired' });
});
