import { randomUUID } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { ToolCall, type CallAnswer } from '../../../src/contract/call/call.ts';
import { createCalls, type Calls } from '../../../src/integrations/calls/gate.ts';
import { startPageServer } from '../../../src/server/server.ts';
import { createCallDeps } from '../../support/call-deps.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { until } from '../../support/until.ts';
import { withVersion } from '../../support/with-version.ts';

const UNNAMED = 'ask: [{ tool: refund }]';
const NAMED = 'ask: [{ tool: refund, approvers: [lea] }]';
const NO_APPROVERS = expect.stringContaining('the rules name no approvers');

let world: CallWorld;
let session: string;
beforeAll(async () => {
  world = await CallWorld.start();
});
beforeEach(() => {
  session = randomUUID();
  world.writeRules(UNNAMED);
});
afterAll(() => world.stop());

/** Returns the gate of a server that has just started, and whose only default approvers are these. */
function startGate(...invited: string[]): Calls {
  const deps = createCallDeps(world.mandate, join(world.mandate.folder, 'mandate.rules.yaml'));
  return createCalls({ ...deps, user: undefined, listInvited: () => invited });
}

function refund(calls: Calls, waitSeconds = 0): Promise<CallAnswer> {
  const call = { session, tool: 'refund', input: { amount: 90 }, attempt: randomUUID(), waitSeconds };
  return calls.govern('support', ToolCall.parse(call));
}

async function open(calls: Calls): Promise<string> {
  const { id = '' } = await refund(calls);
  await until('the request', async () => (await world.mandate.store.requests.get(id))?.state.question);
  return id;
}

const tryApproval = async (id: string, by: string): Promise<string> =>
  (await world.client.decide(id, { by, verdict: 'approve' })).outcome;

describe('a server without default approvers', () => {
  it('refuses a call until the rules name its approvers', async () => {
    expect(await refund(startGate(), 30)).toMatchObject({ message: NO_APPROVERS });
    world.writeRules(NAMED);

    expect(await world.client.request(await open(startGate()))).toMatchObject({ approvers: ['lea'] });
  });

  it("refuses a hook's call in the same words", async () => {
    const folder = join(world.mandate.folder, 'shop');
    mkdirSync(join(folder, '.git'), { recursive: true });
    writeFileSync(join(folder, 'mandate.rules.yaml'), withVersion('ask: [{ run: make one }]'));
    const hookSecret = randomUUID();
    const options = { store: world.mandate.store, mandate: world.client, operators: undefined, log: () => undefined };
    const cancelStandingApproval = () => Promise.resolve(undefined);
    const server = await startPageServer(
      { ...options, cancelStandingApproval, calls: startGate(), agentCalls: { hookSecret } },
      '127.0.0.1',
      0,
    );
    onTestFinished(() => server.close());

    const answer = await fetch(`${server.localUrl}/agent-calls`, {
      method: 'POST',
      headers: { Authorization: `Bearer ${hookSecret}`, 'X-Agent-Client': 'claude' },
      body: JSON.stringify({
        session_id: session,
        cwd: folder,
        tool_name: 'Bash',
        tool_input: { command: 'make one' },
      }),
    });

    expect(await answer.text()).toEqual(NO_APPROVERS);
  });

  it('lets only those whom a waiting request has asked decide it', async () => {
    const id = await open(startGate('jo'));
    const team = startGate();
    await team.recheck();

    expect(await refund(team)).toMatchObject({ id, status: 'waiting' });
    expect(await tryApproval(id, 'lea')).toBe('NotAnApprover');
    await castVote(world.client, id, { by: 'jo', verdict: 'approve' });
    expect(await refund(team, 30)).toMatchObject({ id, status: 'run' });
  });

  it('hands a waiting request to the approvers that the rules come to name', async () => {
    const id = await open(startGate('jo'));
    world.writeRules(NAMED);
    await startGate().recheck();

    expect(await tryApproval(id, 'jo')).toBe('NotAnApprover');
    await castVote(world.client, id, { by: 'lea', verdict: 'approve' });
    expect(await refund(startGate(), 30)).toMatchObject({ id, status: 'run' });
  });

  it("doesn't use the approval of someone whom the rules no longer name", async () => {
    world.writeRules(NAMED);
    await castVote(world.client, await open(startGate()), { by: 'lea', verdict: 'approve' });
    world.writeRules(UNNAMED);

    expect(await refund(startGate(), 30)).toMatchObject({ message: NO_APPROVERS });
  });
});
