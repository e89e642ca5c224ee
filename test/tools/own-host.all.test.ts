import { randomUUID } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { govern, mustWait, runCall } from '../../packages/tools/index.ts';
import { CallWorld } from '../support/call-world.ts';
import { until } from '../support/until.ts';
import { createToolHelpers } from './support.ts';

const RULES = `
approvers: [ana]
deny: [{ tool: erase }]
allow: [{ tool: ping }]
ask: [{ tool: refund, editable: [amount] }, { tool: pay_out }]
`;

let world: CallWorld;
beforeAll(async () => {
  world = await CallWorld.start({ rules: RULES });
});
afterAll(() => world.stop());

const { access, aTool, approve } = createToolHelpers(() => world);

function withdrawalOf(id: string): Promise<unknown> {
  return until('the withdrawal', async () => (await world.client.request(id)).status === 'cancelled');
}

it('lets an adapter pause, and then run the approved call once', async () => {
  const session = randomUUID();
  const options = { ...access(), session: (runtime: { chat: string }) => runtime.chat };
  const call = { tool: 'refund', input: { amount: 250 }, runtime: { chat: session } };
  const pay = vi.fn<(input: { amount: number }) => number>(({ amount }) => amount);

  expect(await mustWait(call, options)).toBe(true);
  await approve(await aTool('refund', { session }).asked(), { edits: { amount: 200 } });
  expect(await mustWait(call, options)).toBe(false);
  expect(await runCall(call, pay, options)).toEqual({ result: 200, note: expect.stringContaining('approver changed') });
  expect(await runCall(call, pay, options)).toEqual({
    result: 200,
    note: expect.stringMatching(/^Already ran.*what that result says/),
  });
  expect(pay).toHaveBeenCalledOnce();
});

it.each([
  ['ping', 'erase', 'denied'],
  ['ping', 'pay_out', 'waiting'],
  ['ping', 'unnamed', 'run'],
  ['erase', 'ping', 'denied'],
  ['unnamed', 'ping', 'waiting'],
])('answers %s, which the model calls %s, with %s', async (tool, alias, status) => {
  expect(await world.call({ session: randomUUID(), tool, alias, input: {} })).toMatchObject({ status });
});

it("marks a refusal and a returned error as errors for Claude's SDK", async () => {
  const handler = (_input: object) => Promise.resolve({ isError: true, content: [{ type: 'text', text: 'declined' }] });
  const call = (name: string) => govern({ name, inputSchema: {}, handler }, access()).handler({});

  expect(await Promise.all([call('erase'), call('ping')])).toMatchObject([
    { isError: true, content: [{ text: expect.stringContaining('Denied') }] },
    { isError: true, content: [{ text: expect.stringContaining('declined') }] },
  ]);
});

it('withdraws the request of an aborted run', async () => {
  const { call, spy, asked } = aTool('refund', { withdrawOnAbort: true });
  const aborting = new AbortController();
  const running = call({ amount: 250 }, { signal: aborting.signal });
  const id = await asked();
  aborting.abort();

  await expect(running).rejects.toMatchObject({ name: 'AbortError' });
  await withdrawalOf(id);
  expect(spy).not.toHaveBeenCalled();
});

it('withdraws the request of a cancelled coroutine in Python', async () => {
  const session = randomUUID();
  const program = `import asyncio, sys
from mandate_tools import govern
@govern(session="${session}", withdraw_on_abort=True, retry_seconds=200)
async def refund(amount):
    print("paid")
async def main():
    task = asyncio.ensure_future(refund(250))
    await asyncio.to_thread(sys.stdin.read)
    task.cancel()
    await asyncio.gather(task, return_exceptions=True)
asyncio.run(main())`;
  const PYTHONPATH = fileURLToPath(new URL('../../packages/python', import.meta.url));
  const env = { MANDATE_URL: world.url, MANDATE_AGENT_KEY: world.key, PYTHONPATH };
  const running = execa('python3', ['-Bc', program], { env });
  // The program knows its request when it says where to decide.
  await new Promise((resolve) => void running.stderr.once('data', resolve));
  const id = await aTool('refund', { session }).asked();
  running.stdin.end();

  expect((await running).stdout).toBe('');
  await withdrawalOf(id);
});
