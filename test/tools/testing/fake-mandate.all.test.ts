import { randomUUID } from 'node:crypto';
import type { RequestListener } from 'node:http';
import { execa } from 'execa';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import {
  flushReports,
  govern,
  listWaiting,
  NothingHappened,
  runApproved,
  withdraw,
  type GovernOptions,
} from '../../../packages/tools/index.ts';
import { startFakeMandate, type FakeMandate } from '../../../packages/tools/testing/index.ts';
import { PYTHON_SOURCE } from '../../support/python.ts';
import { catchWarnings, errorOf, startServer } from '../support.ts';

// The table of situations has the fake's answers. These tests are about what only a fake has.

interface Refund {
  readonly order: number;
  readonly amount: number;
}

const INPUT = { order: 7, amount: 90 };

let mandate: FakeMandate;
let warnings: string[];
beforeEach(async () => {
  mandate = await startFakeMandate({ timeoutSeconds: 60 });
  warnings = catchWarnings();
});
afterEach(() => mandate.stop());

const aRefund = (options: GovernOptions<Refund, string> = {}) =>
  govern(async ({ amount }: Refund) => `paid ${amount}`, { name: 'refund', session: 'chat', ...options });

it('asks about a repeat once its result is over a day old', async () => {
  mandate.allow('refund');
  const refund = aRefund({ waitSeconds: 0 });
  await refund(INPUT, { callId: 'first' });
  const now = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 86_401_000);
  onTestFinished(() => now.mockRestore());

  expect(await errorOf(refund(INPUT, { callId: 'second' }))).toMatchObject({ status: 'waiting' });
});

it('lists each call with its status, and lets the latest choice count', async () => {
  mandate.deny(undefined, { because: 'closed' });
  mandate.judge(({ input, context }) => (input['amount'] <= context['limit'] ? 'allow' : undefined));
  mandate.ask('cancel');
  const refund = aRefund({ context: { limit: 50 } });

  await refund({ order: 7, amount: 9 });
  await refund({ order: 7, amount: 9 });
  const denied = await errorOf(refund(INPUT));
  await aRefund({ watch: true })(INPUT);
  await flushReports();

  expect(denied.message).toContain('closed');
  expect(mandate.calls).toMatchObject([
    { status: 'done', session: 'chat', tool: 'refund', input: { amount: 9 }, context: { limit: 50 }, result: 'paid 9' },
    { status: 'denied', error: 'closed' },
    { status: 'watched', would: 'deny' },
  ]);
});

it('lets a test decide a call that waits, also under fake timers', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance', 'Date'] });
  onTestFinished(() => void vi.useRealTimers());
  const refunding = aRefund()(INPUT);

  mandate.approve(await mandate.waitForRequest('refund'), { edits: { amount: 9 } });

  expect(await refunding).toBe('paid 9');
  expect(mandate.calls).toMatchObject([{ status: 'done', input: INPUT, edits: { amount: 9 } }]);
});

it('passes each request to onRequest, after its call has read that it waits', async () => {
  mandate.onRequest((call) => (call.input['order'] === 7 ? mandate.approve(call) : mandate.reject(call)));

  expect(await errorOf(aRefund({ waitSeconds: 0 })(INPUT))).toMatchObject({ status: 'waiting' });
  expect(await aRefund()(INPUT)).toBe('paid 90');
  expect(await errorOf(aRefund()({ ...INPUT, order: 8 }))).toMatchObject({ status: 'rejected' });
});

it('lets runApproved execute a call, or tell that its approval has expired', async () => {
  const refund = aRefund({ later: true });
  await errorOf(refund(INPUT));
  mandate.approve();
  await errorOf(refund({ ...INPUT, order: 8 }));
  mandate.approve();
  mandate.expire(mandate.calls[1]);

  const pass = await runApproved({ tools: refund, onOutcome: () => undefined });

  expect(pass).toMatchObject({ errors: [], delivered: [{ status: 'done', result: 'paid 90' }, { status: 'expired' }] });
});

it('lets a test skip the delay of a retry, and records each attempt', async () => {
  vi.useFakeTimers({ toFake: ['Date'] });
  onTestFinished(() => void vi.useRealTimers());
  const pay = vi
    .fn<() => Promise<string>>(async () => 'paid')
    .mockRejectedValueOnce(new NothingHappened('bank down', { temporary: true }));
  const refund = govern((_input: Refund) => pay(), { name: 'refund', session: 'chat', later: true });
  const runPass = () => runApproved({ tools: refund, onOutcome: () => undefined });
  await errorOf(refund(INPUT));
  mandate.approve();
  expect(() => mandate.skipDelay()).toThrow('no call is awaiting a retry');

  await runPass();
  expect(await runPass()).toEqual({ delivered: [], errors: [] });
  const retryAt = new Date(Date.now() + 1_000).toISOString();
  expect(mandate.calls).toMatchObject([{ status: 'failed', attempt: 1, retryAt }]);
  mandate.skipDelay();

  expect(await runPass()).toMatchObject({ delivered: [{ status: 'done', result: 'paid' }], errors: [] });
  expect(mandate.calls.map((call) => [call.status, call.attempt, call.retryAt])).toEqual([
    ['failed', 1, undefined],
    ['done', 2, undefined],
  ]);
});

it('answers listWaiting and withdraw, and records the withdrawal', async () => {
  const refund = aRefund({ later: true });
  await errorOf(refund(INPUT));

  expect(await listWaiting({ session: 'chat' })).toMatchObject([{ status: 'pending', input: INPUT }]);
  await withdraw({ session: 'chat', reason: 'wrong order' });

  const { delivered } = await runApproved({ tools: refund, onOutcome: () => undefined });
  expect(delivered).toMatchObject([{ status: 'failed', isWithdrawn: true }]);
  expect(mandate.calls).toMatchObject([{ status: 'withdrawn', error: expect.stringContaining('wrong order') }]);
});

it('ends a call that the test does not decide, and fails the test', async () => {
  const impatient = await startFakeMandate({ timeoutSeconds: 0.1 });

  expect(await errorOf(aRefund()(INPUT))).toMatchObject({ status: 'invalid' });
  await expect(impatient.waitForRequest('cancel')).rejects.toThrow(/No call of cancel .*waiting: refund/s);
  await expect(impatient.stop()).rejects.toThrow('The test has not decided about refund within 0.1 seconds.');
  expect(warnings.at(-1)).toContain('allow("refund")');
});

it.each<[string, (fake: FakeMandate) => void, string]>([
  ['a wrong verdict', (fake) => fake.judge(() => 'approve' as never), 'is "approve"'],
  ['an async verdict', (fake) => fake.judge((async () => 'allow') as never), 'is a promise'],
  ['a wrong path', (fake) => fake.ask('refund', { show: ['order.total'] }), 'show is'],
  ['an error in onRequest', (fake) => fake.onRequest(() => Promise.reject(new Error('oops'))), 'oops'],
])('runs nothing after %s, and fails the test', async (_title, prepare, message) => {
  const fake = await startFakeMandate();
  prepare(fake);

  await errorOf(aRefund({ waitSeconds: 0 })(INPUT));

  await expect(fake.stop()).rejects.toThrow(message);
});

it('refuses decisions that no person could make', async () => {
  const refund = aRefund({ waitSeconds: 0, key: ({ order }) => order });
  mandate.judge(({ input }) => (input['amount'] > 100 ? 'deny' : 'ask'));
  expect(() => mandate.approve()).toThrow('no call is waiting');
  await errorOf(refund(INPUT));
  await errorOf(refund({ ...INPUT, order: 8 }));
  const [first] = mandate.calls;

  expect(() => mandate.reject()).toThrow('2 calls are waiting');
  expect(() => mandate.approve({ edits: {} } as never)).toThrow(TypeError);
  expect(() => mandate.approve(first, { edits: { order: 9 } })).toThrow('order is the key');
  expect(() => mandate.approve(first, { edits: { 'order.id': 9 } })).toThrow('Pass all of order');
  expect(() => mandate.approve(first, { edits: { amount: 900 } })).toThrow('denies the edited arguments');
  expect(() => mandate.settle(first, 'happened')).toThrow('is not unknown');
  expect(mandate.calls.map(({ status }) => status)).toEqual(['waiting', 'waiting']);
});

it('ends waiting calls when it stops, and restores the variables in any order', async () => {
  const [second, third] = [await startFakeMandate(), await startFakeMandate({ timeoutSeconds: 60 })];
  const refunding = errorOf(aRefund()(INPUT));
  await third.waitForRequest();

  await second.stop();
  expect(process.env['MANDATE_URL']).toBe(third.url);
  await third.stop();

  expect(await refunding).toMatchObject({ status: 'stopped' });
  expect(process.env).toMatchObject({ MANDATE_URL: mandate.url, MANDATE_AGENT_KEY: mandate.agentKey });
  await mandate.stop();
  expect(process.env).not.toHaveProperty('MANDATE_URL');
});

it("gets the calls of an application that sets its server's URL and key", async () => {
  const listener = vi.fn<RequestListener>((_, response) => response.writeHead(400).end());
  const url = await startServer(listener);
  mandate.allow();
  const program = `from mandate_tools import govern
print(govern(lambda: "paid", name="refund", session="job", url="${url}", agent_key="mdk_real")())`;

  const inTypeScript = await aRefund({ url, agentKey: 'mdk_real' })(INPUT);
  const inPython = await execa('python3', ['-B', '-c', program], { env: { PYTHONPATH: PYTHON_SOURCE } });

  expect([inTypeScript, inPython.stdout]).toEqual(['paid 90', 'paid']);
  expect(mandate.calls).toMatchObject([{ session: 'chat' }, { session: 'job' }]);
  expect(listener).not.toHaveBeenCalled();
});

it('lets tests that overlap choose their own fake', async () => {
  const later = await startFakeMandate();
  onTestFinished(() => later.stop());
  mandate.allow();

  await aRefund({ url: mandate.url, agentKey: mandate.agentKey })(INPUT);

  expect([mandate.calls.length, later.calls.length]).toEqual([1, 0]);
});

it('governs a child process, and refuses the key of another fake', async () => {
  mandate.allow();
  const program = 'from mandate_tools import govern\nprint(govern(lambda: "paid", name="refund", session="job")())';

  const { stdout } = await execa('python3', ['-B', '-c', program], { env: { PYTHONPATH: PYTHON_SOURCE } });

  expect(stdout).toBe('paid');
  expect(await errorOf(aRefund({ agentKey: `fake-${randomUUID()}` })(INPUT))).toMatchObject({ status: 'invalid' });
  expect(mandate.calls).toMatchObject([{ session: 'job', status: 'done' }]);
});
