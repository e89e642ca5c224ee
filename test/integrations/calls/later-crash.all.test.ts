import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { ToolCall } from '../../../src/contract/call/call.ts';
import { createChatApi } from '../../server/calls/chat-api.ts';
import { CallWorld } from '../../support/call-world.ts';
import { describeOnSharedDatabases } from '../../support/databases.ts';
import { aMandate, grantIn } from '../../support/mandates.ts';
import { until } from '../../support/until.ts';

const RULES = `
version: 2
approvers: [ana]
allow:
  - { tool: seat }
  - { tool: mail, budget: { max: 1, per: 30d } }
ask:
  - { tool: refund }
  - { tool: covered }
`;

let world: CallWorld;
let session: string;
const { send, decide, listDue, lease, deliver } = createChatApi(() => ({ world, session }));

/** Makes a call whose server does nothing more once the action is stored as waiting. */
async function crashDuring(tool: string): Promise<void> {
  const call = ToolCall.parse({ session, tool, input: {}, context: {}, later: true, attempt: randomUUID() });
  const beforeWait = (): never => {
    throw new Error('crashed');
  };
  await expect(world.calls.govern('support', call, { beforeWait })).rejects.toThrow('crashed');
}

async function approve(tool: string, by = 'ana'): Promise<void> {
  // Opens the request now, which a worker would do after a delay.
  const { id } = await send(tool, {}, { attempt: undefined });
  await decide(id, { by });
}

/** Runs the only due call as a poller, and returns the status of its delivered outcome. */
async function runDueCall(): Promise<string> {
  const due = await lease();
  const claim = await due.run();
  expect(claim.status).toBe('run');
  await claim.report('happened');
  await due.release();
  return (await deliver()).status;
}

describeOnSharedDatabases('a call with later', (useDatabase) => {
  beforeAll(async () => {
    world = await CallWorld.start({ rules: RULES, env: await useDatabase() });
  });
  beforeEach(() => {
    session = randomUUID();
    world.writeRules(RULES);
  });
  afterAll(() => world.stop());

  it('runs once after a crash while its request was opened', async () => {
    await crashDuring('refund');
    await approve('refund');

    expect(await runDueCall()).toBe('done');
  });

  it('runs once if it is repeated after the crash', async () => {
    await crashDuring('refund');
    await decide((await send('refund', {}, { later: true })).id);

    expect(await runDueCall()).toBe('done');
  });

  it('runs once after a crash over its budget', async () => {
    await (await send('mail', { to: 'ben' })).report('happened');
    await crashDuring('mail');
    await approve('mail');

    expect(await runDueCall()).toBe('done');
  });

  it('runs once after a crash during a pause', async () => {
    const { pauses } = world.mandate.store;
    const order = { by: 'ana', reason: 'audit', time: new Date().toISOString() };
    await pauses.pause({ scope: 'agent', agent: 'support' }, order);
    await crashDuring('seat');
    await pauses.resume({ scope: 'agent', agent: 'support' }, order);

    expect(await world.mandate.store.laterCalls.listOfSession('support', session)).toHaveLength(1);
    await until('the end of the delay', async () => (await listDue()).length > 0);

    expect(await runDueCall()).toBe('done');
  });

  it('runs once after a crash while its allowed action was sent for approval', async () => {
    await send('seat', {}, { attempt: undefined });
    world.writeRules('ask: [{ tool: seat }]');
    await crashDuring('seat');
    await approve('seat');

    expect(await runDueCall()).toBe('done');
  });

  it.each([true, false])('runs once after a crash while it replaced a request with later: %s', async (later) => {
    await send('refund', {}, { later });
    world.writeRules(RULES.replace('[ana]', '[ben]'));
    await crashDuring('refund');
    await approve('refund', 'ben');

    expect(await runDueCall()).toBe('done');
  });

  it('runs at once, and is not left to pollers, if a standing approval covers it', async () => {
    const scope = { kinds: ['tool_call'], targets: [{ tool: 'covered' }], agents: ['support'] };
    await grantIn(world.mandate.store, aMandate({}, scope));
    await decide((await send('refund', {}, { later: true })).id);

    const claim = await send('covered', {}, { later: true, context: undefined });
    expect(claim.status).toBe('run');
    await claim.report('failed', { unstarted: true });
    expect(await listDue()).toMatchObject([{ tool: 'refund' }]);
  });
});
