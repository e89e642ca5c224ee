import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { govern, runApproved, type CallError, type GovernOptions } from '../../packages/tools/index.ts';
import { startFakeMandate } from '../../packages/tools/testing/index.ts';
import { CallWorld } from '../support/call-world.ts';
import { castVote } from '../support/cast-vote.ts';
import { describeOnSharedDatabases } from '../support/databases.ts';
import { PYTHON_SOURCE } from '../support/python.ts';
import { until } from '../support/until.ts';

const RULES = `
approvers: [ana]
deny:
  - { tool: refund*, when: input.amount + context.refunded > 80, because: that is more than the order cost }
allow:
  - { tool: refund*, when: input.amount != 7 }
  - { tool: read|undoable, when: context.refunded >= 0, irreversible: false }
  - { tool: tip, budget: { sum: input.amount, max: 100, per: 24h, by: context.refunded } }
`;

/** An order of 80, and a tool of its own that refunds it from a new session each time. */
function anOrder(
  access: { url: string; agentKey: string },
  { name = `refund_${randomUUID().slice(0, 8)}`, ...options }: Omit<GovernOptions, 'lookUp'> = {},
) {
  const order = { refunded: 0, lookUps: 0, running: 0, mostAtOnce: 0 };
  const hooks = { afterLookUp: async () => {}, whileRunning: (_amount: number): Promise<unknown> => sleep(50) };
  async function context() {
    const { refunded } = order;
    order.lookUps += 1;
    await hooks.afterLookUp();
    return { refunded };
  }
  async function pay({ amount }: { amount: number }) {
    order.mostAtOnce = Math.max(order.mostAtOnce, (order.running += 1));
    await hooks.whileRunning(amount);
    order.running -= 1;
    order.refunded += amount;
    return 'paid';
  }
  const toTools = (session: string) => govern({ [name]: pay }, { ...access, session, context, ...options });
  const call = async (session: string, amount: number) => toTools(session)[name]?.({ amount }, { callId: session });
  const refund = (amount: number) => call(randomUUID(), amount).catch((error: CallError) => error.status);
  return { order, hooks, refund, toTools, call };
}

const PYTHON = `
import time, uuid
from concurrent.futures import ThreadPoolExecutor
from mandate_tools import CallError, govern

paid = []

@govern(raises=True, name="refund_python", session=lambda _: uuid.uuid4().hex, context=lambda arguments: {"refunded": sum(paid)})
def refund(amount):
    time.sleep(0.2)
    paid.append(amount)
    return "paid"

def call(amount):
    try:
        return refund(amount)
    except CallError as error:
        return error.status

def race():
    print(*sorted(ThreadPoolExecutor().map(call, [60, 50])))
`;

async function runPython(ending: string, env = {}) {
  return (await execa('python3', ['-Bc', PYTHON + ending], { env: { PYTHONPATH: PYTHON_SOURCE, ...env } })).stdout;
}

describeOnSharedDatabases('calls whose rules read facts', (useDatabase) => {
  let world: CallWorld;
  beforeAll(async () => {
    world = await CallWorld.start({ env: await useDatabase(), rules: RULES });
  });
  afterAll(() => world.stop());
  const access = () => ({ url: world.url, agentKey: world.key });

  it('runs only one of two refunds that exceed the order together', async () => {
    const { refund } = anOrder(access());

    expect((await Promise.all([refund(60), refund(50)])).sort()).toEqual(['denied', 'paid']);
  });

  it('does so in Python', async () => {
    expect(await runPython('race()', { MANDATE_URL: world.url, MANDATE_AGENT_KEY: world.key })).toBe('denied paid');
  });

  it('runs as many of twenty refunds as fit, one at a time, with two look-ups each at most', async () => {
    const { order, refund } = anOrder(access());

    await Promise.all(Array.from({ length: 20 }, () => refund(10)));

    expect(order).toMatchObject({ refunded: 80, mostAtOnce: 1 });
    expect(order.lookUps).toBeLessThanOrEqual(40);
  });

  it('does not trust a look-up during which another refund has started and ended', async () => {
    const { hooks, refund } = anOrder(access());
    hooks.afterLookUp = async () => {
      hooks.afterLookUp = async () => {};
      await refund(60);
    };

    expect(await refund(50)).toBe('denied');
  });

  it('looks facts up once if the tool has been idle', async () => {
    const { order, refund } = anOrder(access());

    expect([await refund(10), order.lookUps]).toEqual(['paid', 1]);
  });

  it('lets others run while a call waits for approval, and then judges it with their effect', async () => {
    const { order, refund } = anOrder(access());
    await refund(1);
    const asking = refund(7);
    const id = await until('the request', async () => (await world.client.inbox()).at(0)?.requestId);

    expect(await refund(75)).toBe('paid');
    await castVote(world.client, id, { by: 'ana', verdict: 'approve' });

    expect([await asking, order.refunded]).toEqual(['denied', 76]);
  });

  it("ends a turn at the call's timeout", async () => {
    const { order, hooks, refund } = anOrder(access(), { timeoutSeconds: 1 });
    hooks.whileRunning = (amount) => (amount === 10 ? new Promise(() => {}) : sleep(0));
    void refund(10);
    await until('the first refund', () => order.running === 1);

    expect(await refund(20)).toBe('paid');
  });

  it('tells a call that may not wait to come again', async () => {
    const { hooks, refund } = anOrder(access(), { waitSeconds: 0 });
    let second;
    hooks.whileRunning = async () => void (second = await refund(20));

    expect([await refund(10), second]).toEqual(['paid', 'waiting']);
  });

  it('lets runApproved wait for its turn', async () => {
    const { order, hooks, refund, toTools, call } = anOrder(access(), { later: true });
    const { actionId } = await call('later', 7).catch((error) => error);
    await castVote(world.client, actionId, { by: 'ana', verdict: 'approve' });
    await until('the approval', async () => (await world.calls.read('support', actionId))?.status === 'ready');
    hooks.whileRunning = (amount) => sleep(amount === 10 ? 1_000 : 0);
    const running = refund(10);
    await until('the other refund', () => order.running === 1);

    const { delivered, errors } = await runApproved({ ...access(), tools: toTools, onOutcome: () => {} });

    expect([delivered.map(({ status }) => status), errors, await running]).toEqual([['done'], [], 'paid']);
    expect(order.mostAtOnce).toBe(1);
  });

  it('leaves a call with later to runApproved if the tool stays busy', async () => {
    const { order, hooks, refund, toTools } = anOrder(access(), { later: true });
    let second;
    hooks.whileRunning = async (amount) => void (amount === 10 && (second = await refund(20)));
    await refund(10);

    const { delivered } = await runApproved({ ...access(), tools: toTools, onOutcome: () => {} });

    expect([second, delivered.map(({ status }) => status), order.refunded]).toEqual(['waiting', ['done'], 30]);
  });

  it('does not leave an aborted call to runApproved', async () => {
    const { order, hooks, refund, toTools } = anOrder(access(), { name: 'refund_aborted', later: true });
    hooks.whileRunning = async () => {
      const aborted = toTools('aborted')['refund_aborted']?.({ amount: 20 }, { signal: AbortSignal.timeout(1_000) });
      await aborted?.catch(() => sleep(1_000));
    };
    await refund(10);

    const { delivered } = await runApproved({ ...access(), tools: toTools, onOutcome: () => {} });

    expect([delivered, order.refunded]).toEqual([[], 10]);
  });

  it("does not deliver an earlier execution as a waiting call's outcome", async () => {
    const name = 'undoable';
    const { order, hooks, refund, toTools } = anOrder(access(), { name, later: true });
    const set = (amount: number) => toTools('seats')[name]?.({ amount }, { callId: randomUUID() });
    await set(1);
    await set(2);
    hooks.whileRunning = (amount) => sleep(amount === 10 ? 6_000 : 0);
    const running = refund(10);
    await until('the other call', () => order.running === 1);

    expect([await set(1), await running, order.refunded]).toEqual(['paid', 'paid', 14]);
  });

  it.each([
    ['reads', { name: 'read', repeatable: true }],
    ['calls whose facts only a budget reads', { name: 'tip' }],
  ])('runs %s in parallel', async (_title, options) => {
    const { order, hooks, refund } = anOrder(access(), options);
    hooks.whileRunning = () => until('both calls', () => order.mostAtOnce === 2);

    expect(await Promise.all([refund(1), refund(2)])).toEqual(['paid', 'paid']);
  });
});

describe('the fakes', () => {
  it('runs only one of two refunds in TypeScript', async () => {
    const fake = await startFakeMandate();
    onTestFinished(() => fake.stop());
    fake.judge(({ input, context }) => (input.amount + context.refunded > 80 ? 'deny' : 'allow'));
    const { refund } = anOrder({ url: fake.url, agentKey: fake.agentKey });

    expect((await Promise.all([refund(60), refund(50)])).sort()).toEqual(['denied', 'paid']);
  });

  it('runs only one of two refunds in Python', async () => {
    const ending = `
from mandate_tools.testing import FakeMandate
with FakeMandate() as fake:
    fake.judge(lambda call: "deny" if call.input["amount"] + call.context["refunded"] > 80 else "allow")
    race()`;

    expect(await runPython(ending)).toBe('denied paid');
  });
});
