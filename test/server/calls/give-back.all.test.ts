import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { Client } from '@temporalio/client';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import type { Calls } from '../../../src/integrations/calls/gate.ts';
import { ToolCall, type CallAnswer, type ToolCallInput } from '../../../src/contract/call/call.ts';
import { govern } from '../../../packages/tools/index.ts';
import { backUp } from '../../support/backup.ts';
import { CallWorld, createCallsOn } from '../../support/call-world.ts';
import { openStore } from '../../../src/store/open.ts';
import { castVote } from '../../support/cast-vote.ts';
import { until } from '../../support/until.ts';

const RULES = `
approvers: [ana]
allow: [{ tool: ping }, { tool: pay, budget: { max: 1, per: 1h } }]
ask: [{ tool: refund, editable: [amount] }]
`;

let world: CallWorld;
beforeAll(async () => {
  world = await CallWorld.start({ rules: RULES });
});
afterAll(() => world.stop());

const aCall = (tool: string, more: Partial<ToolCallInput> = {}): ToolCallInput & { attempt: string } => {
  return { session: randomUUID(), tool, input: { amount: 200 }, timeoutSeconds: 3_600, ...more, attempt: randomUUID() };
};
const again = (call: ToolCallInput): Promise<CallAnswer> => world.call({ ...call, attempt: randomUUID() });
const statusOf = async (id = ''): Promise<string> => (await world.client.draft(id)).status;

/** Returns a gate whose requests to Temporal wait until `release`. */
function stallTemporal(store = world.mandate.store): { calls: Calls; stalled: () => number; release: () => void } {
  const { connection, options } = world.mandate.client;
  let [count, release] = [0, (): void => undefined];
  const released = new Promise<void>((resolve) => (release = resolve));
  const client = new Client({ connection, namespace: options.namespace });
  const start = client.activity.start.bind(client.activity);
  client.activity.start = async (...values: Parameters<typeof start>) => {
    count += 1;
    await released;
    return start(...values);
  };
  const calls = createCallsOn({ ...world.mandate, client, store }, join(world.mandate.folder, 'mandate.rules.yaml'));
  return { calls, stalled: () => count, release };
}

/** Sends an attempt once for each entry while Temporal stalls. The callers of the true ones leave meanwhile. */
async function sendDuringStall(call: ToolCallInput, leaves: readonly boolean[]): Promise<CallAnswer[]> {
  const { calls, stalled, release } = stallTemporal();
  const answers = [];
  for (const isLeaving of leaves) {
    const caller = new AbortController();
    const count = answers.push(calls.govern('support', ToolCall.parse(call), { signal: caller.signal }));
    await until('the claim', () => stalled() === count);
    if (isLeaving) caller.abort();
  }
  release();
  return Promise.all(answers);
}

async function approve(call: ToolCallInput, edits?: { amount: number }): Promise<string> {
  const { id = '' } = await world.call({ ...call, attempt: undefined });
  await castVote(world.client, id, { by: 'ana', verdict: 'approve', ...(edits && { edits }) });
  return id;
}

it('gives a claim back with its budget if its caller has gone before the answer', async () => {
  const call = aCall('pay');

  expect(await sendDuringStall(call, [true])).toMatchObject([{ status: 'failed' }]);

  expect(await again(call)).toMatchObject({ status: 'run' });
  expect(await again(aCall('pay'))).toMatchObject({ status: 'waiting' });
});

it.each([
  [[true, true], 'run'],
  [[true, false], 'waiting'],
  [[false, true], 'waiting'],
])('gives a repeated claim back only if no request got it: callers leave %j', async (leaves, status) => {
  const call = aCall('ping');

  await sendDuringStall(call, leaves);

  expect(await again(call)).toMatchObject({ status });
});

it('passes the approval and its edits to the successor, once', async () => {
  const call = aCall('refund', { repeatable: true, callId: 'first' });
  const id = await approve(call, { amount: 80 });
  await sendDuringStall(call, [true]);

  const attempt = randomUUID();
  const { id: successor = '', ...answer } = await world.call({ ...call, attempt });
  await world.report(successor, { attempt, outcome: 'failed' });

  expect(answer).toMatchObject({ status: 'run', edits: { amount: 80 } });
  const created = await world.mandate.store.ledger.listEntries({
    type: 'draft.created',
    fields: { draftId: successor },
  });
  expect(created).toMatchObject([{ body: { approvedIn: id } }]);
  expect(await again({ ...call, callId: 'second' })).toMatchObject({ status: 'waiting' });
  expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
});

it('passes no approval to other arguments with the same key', async () => {
  const call = aCall('refund', { key: randomUUID() });
  await approve(call);
  await sendDuringStall(call, [true]);

  expect(await again({ ...call, input: { amount: 9_000 } })).toMatchObject({ status: 'waiting' });
});

it('takes the report that a call never started only from its holder, and not after an outcome', async () => {
  const [lost, done] = [aCall('ping'), aCall('ping')];
  const [{ id: lostId = '' }, { id: doneId = '' }] = [await world.call(lost), await world.call(done)];
  await world.report(doneId, { attempt: done.attempt, outcome: 'happened' });

  await again({ ...lost, unstarted: true });
  await world.report(lostId, { attempt: randomUUID(), outcome: 'failed', unstarted: true });
  await world.call({ ...done, unstarted: true });
  expect(await statusOf(lostId)).toBe('executing');
  expect(await statusOf(doneId)).toBe('completed');

  await world.call({ ...lost, unstarted: true });
  expect(await statusOf(lostId)).toBe('completed_with_error');
});

it('takes that report after the outcome has become unknown', async () => {
  const call = aCall('ping', { timeoutSeconds: 1 });
  await world.call(call);
  await until('the unknown outcome', async () => (await again(call)).status === 'unknown');

  await world.call({ ...call, unstarted: true });

  expect(await again(call)).toMatchObject({ status: 'run' });
});

it('lets govern report a claim whose answer was lost, also if Mandate is away at first', async () => {
  const [tool, session, send] = [vi.fn<() => string>(() => 'ok'), randomUUID(), fetch];
  const ping = govern(tool, { url: world.url, agentKey: world.key, name: 'ping', session, retrySeconds: 0 });
  const lost = new Error('the connection broke');
  const spy = vi.spyOn(globalThis, 'fetch');
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementationOnce((url, init) => send(url, { ...init, signal: null }).then(() => Promise.reject(lost)));
  spy.mockRejectedValueOnce(lost);

  await expect(ping({})).rejects.toMatchObject({ status: 'unreachable' });

  const peek = { session, tool: 'ping', input: {}, attempt: undefined };
  await until('the report', async () => (await world.call(peek)).status === 'ready');
  expect(tool).not.toHaveBeenCalled();
});

const PYTHON = `
import sys, urllib.request, mandate_tools
send = urllib.request.OpenerDirector.open
def lose_answer(opener, request, timeout):
    urllib.request.OpenerDirector.open = send
    send(opener, request, timeout=200).read()
    raise OSError("the connection broke")
urllib.request.OpenerDirector.open = lose_answer
ping = mandate_tools.govern(session=sys.argv[1], name="ping", retry_seconds=0)(lambda: "executed")
print(ping(), flush=True)
sys.stdin.read()
`;

it("lets Python's govern report a claim whose answer was lost", async () => {
  const session = randomUUID();
  const folder = fileURLToPath(new URL('../../../packages/python', import.meta.url));
  const env = { PATH: process.env['PATH'], PYTHONPATH: folder, MANDATE_URL: world.url, MANDATE_AGENT_KEY: world.key };
  const running = promisify(execFile)('python3', ['-B', '-c', PYTHON, session], { env });

  const run = `session/support/${session}`;
  await until('the report', async () => (await world.mandate.recorded(run)).includes('effect.settled'));
  running.child.stdin?.end();

  expect((await running).stdout).toMatch(/^Not done/);
  expect(await world.call({ session, tool: 'ping', input: {} })).toMatchObject({ status: 'run' });
});

// It comes last, because it leaves everything stopped.
it('runs no successor if the claim that was given back hides one that a restore has lost', async () => {
  await world.mandate.rest();
  const [call, file] = [aCall('ping'), join(world.mandate.folder, 'mandate.db')];
  const backup = backUp(file);
  await again(call);
  backup.restore();
  const store = await openStore({ file });
  onTestFinished(() => store.close());
  const { calls, stalled, release } = stallTemporal(store);
  const first = calls.govern('support', ToolCall.parse(call));
  await until('the claim', () => stalled() === 1);

  await calls.govern('support', ToolCall.parse({ ...call, unstarted: true }));
  const second = calls.govern('support', ToolCall.parse({ ...call, attempt: randomUUID() }));
  release();

  expect(await second).toMatchObject({ status: 'stopped' });
  expect((await first).status).not.toBe('run');
});
