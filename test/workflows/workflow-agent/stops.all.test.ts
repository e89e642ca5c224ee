import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { until } from '../../support/until.ts';
import { postStatus, repeat, scale, tool } from './model.ts';
import { ANA, World, type Setup } from './world.ts';

const TOKEN = `ghp_${'a1B2'.repeat(9)}`;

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
    const { status, closeTime } = await run.turn().describe();
    const [revoked] = await world.mandate.store.ledger.listEntries({ run: run.id, type: 'agent.revoked' });
    expect(status.name).toBe('TERMINATED');
    expect(Date.parse(revoked?.time ?? '')).toBeLessThan(Number(closeTime));
    expect(await run.effects()).toEqual([]);
    expect(await run.entries('output.recorded')).toEqual([]);
  });

  it.each([
    { type: 'APPLY_WITHOUT_PLAN', call: tool('propose', { action: { kind: 'post_status', target: {}, payload: {} } }) },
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
    const next = await run.next();
    expect(next.tools).toEqual(['scale', 'finish', 'give_up']);
    next.call(call);

    expect(await run.result()).toMatchObject({ status: 'revoked', error: expect.stringContaining(type) });
    expect((await run.state(requestId))?.draft?.status).toBe('cancelled');
    expect((await run.turn(2).describe()).status.name).toBe('CANCELLED');
  });

  it.each<Setup & { name: string; type: string }>([
    { name: 'tier', type: 'FORBIDDEN_ACTION', agent: { id: 'observer', tier: 'T0' } },
    { name: 'scope', type: 'SCOPE_VIOLATION', agent: { id: 'scoped' }, stage: { scope: [{ service: 'search' }] } },
  ])('is held to its $name', async (setup) => {
    const run = await world.start(setup);

    expect((await (await run.next()).step(scale())).results).toMatchObject([{ outcome: 'refused' }]);
    expect(await run.entries('violation')).toMatchObject([{ type: setup.type }]);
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

  it('may propose an action again that was withdrawn before its workflow had started', async () => {
    const run = await world.start({ agent: { budget: { overseer: ANA } } });
    const [first, call] = [await run.next(), scale()];
    const release = run.holdAcceptedProposals();
    first.reply({ unawaited: [call] });
    await run.action('pending');
    (await run.next()).call(tool('finding', { title: 'The disk is full' }));
    await run.action('cancelled');
    release();
    await run.decide('approve');
    const fresh = await run.nextInTurn(2);
    expect(fresh.turn.earlier).toMatchObject([
      { status: 'cancelled', reason: expect.stringContaining('turn was stopped') },
    ]);
    fresh.call(repeat(call));

    expect((await run.nextInTurn(2)).results).toMatchObject([{ outcome: 'completed' }]);
    expect(await run.effects()).toEqual(['scale']);
  });

  it('may use an ID from a reviewer, but not one from its own final answer', async () => {
    const verify = [{ name: 'healthy', command: ['false'] }];
    const actions = [
      { kind: 'scale', approval: 'none' as const },
      { kind: 'post_status', approval: ANA },
    ];
    const run = await world.start({ agent: { budget: { maxRounds: 3 } }, stage: { verify, actions } });
    (await run.next()).finish("I couldn't scale web-999.");
    (await run.next()).call(postStatus());
    await run.decide('reject', { reason: 'Request changes: scale web-417 first' });
    (await run.nextInTurn(3)).call(scale('web-417'));
    (await run.nextInTurn(3)).call(scale('web-999'));

    expect((await run.nextInTurn(4)).turn.prompt).toMatch(/An earlier turn was stopped.*web-999/s);
    expect(await run.effects()).toEqual(['scale']);
  });

  it('holds its task until it ends, and gets another round after a failed check', async () => {
    const verify = [{ name: 'healthy', command: ['sh', '-c', `echo still slow ${TOKEN}; exit 1`] }];
    const holder = await world.start({ agent: { budget: { maxRounds: 2 } }, stage: { task: 'checkout', verify } });
    const first = await holder.next();
    const waiter = await world.start({ stage: { task: 'checkout' } });
    await until('the wait for the task', async () => (await waiter.entries('agent.waits')).length > 0);
    first.finish();

    const { turn } = await holder.next();
    expect(turn.prompt).toMatch(/sent back.*still slow/s);
    expect(JSON.stringify(turn)).not.toContain(TOKEN);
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
      error: expect.stringMatching(/^No credit left/),
    });
  });
});
