// A client gives up on a stalled server, and another server tells its repeat to wait. Then the first one continues.
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { request } from 'node:http';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { ToolCall } from '../../../src/contract/call/call.ts';
import { CallWorld, createCallsOn } from '../../support/call-world.ts';
import { describeOnSharedDatabases } from '../../support/databases.ts';
import { leaveUnnoticed } from '../../support/leave-unnoticed.ts';
import { until } from '../../support/until.ts';
import { createChatApi } from './chat-api.ts';

let world: CallWorld;
let session: string;
const { send, decide, listDue, lease, deliver } = createChatApi(() => ({ world, session }));

const INPUT = { amount: 200 };
const aCall = () => ({ session, tool: 'refund', input: INPUT, context: {}, later: true, attempt: randomUUID() });

/** Starts a call whose server stalls after it has stored the request. */
async function stallCall(): Promise<{ id: string; resume: () => Promise<unknown> }> {
  const { store, folder } = world.mandate;
  let release = (): void => undefined;
  const released = new Promise<void>((resolve) => (release = resolve));
  const waitForChange = vi.fn<(call: { id: string }) => Promise<void>>(() => released);
  const stalling = { ...store, toolCalls: { ...store.toolCalls, waitForChange } };
  const calls = createCallsOn({ ...world.mandate, store: stalling }, join(folder, 'mandate.rules.yaml'));
  const answer = calls.govern('support', ToolCall.parse(aCall()));
  const [{ id }] = await until('the stall', () => waitForChange.mock.calls[0]);
  const resume = (): Promise<unknown> => {
    release();
    return answer;
  };
  return { id, resume };
}

describeOnSharedDatabases('an abandoned request', (useDatabase) => {
  beforeAll(async () => {
    world = await CallWorld.start({ rules: 'approvers: [ana]\nask: [{ tool: refund }]\n', env: await useDatabase() });
  });
  beforeEach(() => {
    session = randomUUID();
  });
  afterAll(() => world.stop());

  it('leaves an approved call to the pollers if its repeat was told to wait', async () => {
    const { id, resume } = await stallCall();
    expect(await send('refund', INPUT, { later: true })).toMatchObject({ status: 'waiting', id });
    await decide(id);

    expect(await resume()).toMatchObject({ status: 'ready' });

    expect(await (await lease()).run()).toMatchObject({ status: 'run', id });
  });

  it('leaves an approved call to the pollers if a pause has made its repeat wait', async () => {
    const { pauses } = world.mandate.store;
    const order = { by: 'ana', reason: 'audit', time: new Date().toISOString() };
    const { id, resume } = await stallCall();
    await decide(id);
    await pauses.pause({ scope: 'agent', agent: 'support' }, order);
    expect(await send('refund', INPUT, { later: true })).toMatchObject({ status: 'waiting', id });
    await pauses.resume({ scope: 'agent', agent: 'support' }, order);
    await until('the end of the delay', async () => (await listDue()).length > 0);

    expect(await resume()).toMatchObject({ status: 'ready' });

    expect(await (await lease()).run()).toMatchObject({ status: 'run', id });
  });

  it('leaves nothing to the pollers if no client has heard that it must wait', async () => {
    const { id, resume } = await stallCall();
    const unheard = await world.calls.govern('support', ToolCall.parse(aCall()), { signal: leaveUnnoticed() });
    expect(unheard).toMatchObject({ status: 'waiting', id });
    await decide(id);

    expect(await resume()).toMatchObject({ status: 'ready' });

    expect(await listDue()).toEqual([]);
  });

  it("doesn't count as having read a rejection", async () => {
    const { id } = await send('refund', INPUT, { later: true });
    await decide(id, { verdict: 'reject', reason: 'too late' });
    const govern = vi.spyOn(world.calls, 'govern');
    onTestFinished(() => govern.mockRestore());

    // The server is in this process, so it finds the request and the end of the connection at once.
    const headers = { Authorization: `Bearer ${world.key}` };
    const sent = request(`${world.url}/api/calls`, { method: 'POST', headers, agent: false });
    sent.on('error', () => undefined).end(JSON.stringify(aCall()));
    await once(sent, 'finish');
    sent.destroy();
    await until('the answer', () => govern.mock.settledResults[0]?.type === 'fulfilled');

    expect(await deliver()).toMatchObject({ status: 'rejected' });
  });
});
