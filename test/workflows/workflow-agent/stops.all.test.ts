import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { until } from '../../support/until.ts';
import { postStatus, scale, tool } from './model.ts';
import { ANA, World, type Setup } from './world.ts';

const world = new World();
beforeAll(async () => {
  const config = { enforcement: { policy: { high: 'DEFER', ceiling: 'DEFER' } } };
  await world.open({ config, env: { MANDATE_CHAOS: 'yes' }, roles: ['worker', 'executor', 'agents'] });
  await world.startWorker();
});
afterAll(() => world.close());

describe.concurrent('a workflow agent', () => {
  it('that ignores its revocation has its events refused, and is terminated', async () => {
    const run = await world.start({ approval: ANA, agent: { id: 'stubborn', workflow: 'stubborn' } });
    // The events come from a sub-agent, because a busy machine may need longer than the grace period.
    (await run.next()).call(tool('spawn'));
    await run.nextInTurn(1);
    (await run.next()).call(scale());
    await run.request();
    await world.client.operate(run.id, { order: 'revoke', by: 'olga' });
    const withdrawn = await run.next();
    const { results } = await withdrawn.step(postStatus(), tool('output', 'notes', 'late'));

    expect([...withdrawn.results, ...results]).toMatchObject([
      { outcome: 'cancelled' },
      { outcome: 'refused' },
      { outcome: 'refused' },
    ]);
    expect(await run.result()).toMatchObject({ status: 'revoked' });
    expect((await run.turn().describe()).status.name).toBe('TERMINATED');
    expect([await run.effects(), await run.entries('output.recorded')]).toEqual([[], []]);
  });

  it.each([
    { type: 'APPLY_WITHOUT_PLAN', call: postStatus() },
    { type: 'ERROR_BUDGET_EXCEEDED', call: tool('error', 'Timeout', 'No metrics') },
  ])('is revoked for $type, which withdraws its proposals and cancels it', async ({ type, call }) => {
    const run = await world.start({
      approval: ANA,
      agent: { id: type, budget: { maxErrors: 0 } },
      stage: { plan: { agent: true } },
    });
    (await run.next()).finish({ actions: ['scale'] });
    (await run.next()).reply({ unawaited: [scale()] });
    const requestId = await run.request();
    (await run.next()).call(call);

    expect(await run.result()).toMatchObject({ status: 'revoked', error: expect.stringContaining(type) });
    expect((await run.state(requestId))?.draft?.status).toBe('cancelled');
    expect((await run.turn(2).describe()).status.name).toBe('CANCELLED');
  });

  it.each<Setup & { name: string }>([
    { name: 'tier', agent: { id: 'observer', tier: 'T0' } },
    { name: 'scope', agent: { id: 'scoped' }, stage: { scope: [{ service: 'search' }] } },
  ])('is held to its $name', async (setup) => {
    const run = await world.start(setup);

    expect((await (await run.next()).step(scale())).results).toMatchObject([{ outcome: 'refused' }]);
    expect(await run.entries('violation')).toMatchObject([{ type: 'FORBIDDEN_ACTION' }]);
  });

  it('starts over with the reason if a detector defers its action', async () => {
    const run = await world.start();
    (await run.next()).call(scale('web-999'));

    expect((await run.nextInTurn(2)).turn.prompt).toMatch(/An earlier turn was stopped.*web-999/s);
  });

  it("can't act from a turn that has ended, whose open proposals are withdrawn", async () => {
    const run = await world.start({ approval: ANA, agent: { budget: { maxRounds: 2 } } });
    (await run.next()).call(tool('spawn'));
    const isChild = ({ workflowId }: { workflowId: string }) => !workflowId.startsWith('agent/');
    (await run.next(isChild)).call(scale());
    const open = await run.request();
    (await run.nextInTurn(1)).call(postStatus());
    await world.client.decide(await run.request(open), {
      by: 'ana',
      verdict: 'reject',
      reason: 'Request changes: be brief',
    });
    expect((await run.nextInTurn(2)).turn).toMatchObject({ feedback: { cause: 'review', message: 'be brief' } });
    const withdrawn = await run.next(isChild);
    withdrawn.call(scale());

    expect([...withdrawn.results, ...(await run.next(isChild)).results]).toMatchObject([
      { outcome: 'cancelled' },
      { outcome: 'refused' },
    ]);
  });

  it('holds its task until it ends, and gets another round after a failed check', async () => {
    const verify = [{ name: 'healthy', command: ['sh', '-c', 'echo still slow; exit 1'] }];
    const holder = await world.start({ agent: { budget: { maxRounds: 2 } }, stage: { task: 'checkout', verify } });
    const first = await holder.next();
    const waiter = await world.start({ stage: { task: 'checkout' } });
    await until('the wait for the task', async () => (await waiter.entries('agent.waits')).length > 0);
    first.finish();

    expect((await holder.next()).turn.prompt).toMatch(/sent back.*still slow/s);
    expect(world.model.list(waiter.id)).toEqual([]);
    await world.client.operate(holder.id, { order: 'cancel', by: 'olga' });
    (await waiter.next()).finish();
    expect(await waiter.result()).toMatchObject({ status: 'completed' });
  });

  it('is struck by an injected fault', async () => {
    const run = await world.start({
      agent: { id: 'struck' },
      request: { chaos: { condition: 'token_revoked', phase: 'EXECUTE' } },
    });

    expect(await run.result()).toMatchObject({ status: 'revoked' });
    expect(world.model.list(run.id)).toEqual([]);
  });

  it('fails its stage with its own error', async () => {
    const run = await world.start();
    (await run.next()).reply({ end: 'fail', result: 'No credit left' });

    expect(await run.result()).toMatchObject({
      status: 'failed',
      error: expect.stringContaining('EXECUTE failed: the workflow oncall ended with an error: No credit left'),
    });
  });
});
