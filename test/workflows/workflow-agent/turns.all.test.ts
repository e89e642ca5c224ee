import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { TurnPacket } from '../../../src/contract/agent/workflow-protocol.ts';
import { until } from '../../support/until.ts';
import { postStatus, scale, tool } from './model.ts';
import { ANA, World } from './world.ts';

const world = new World();
beforeAll(async () => {
  await world.open();
  await world.startWorker();
});
afterAll(() => world.close());

describe.concurrent('a workflow agent', () => {
  it('adds up the tokens that its turns report', async () => {
    const run = await world.start({ stage: { plan: { agent: true } } });
    const report = tool('usage', { inputTokens: 1_000, outputTokens: 200 });
    (await (await run.next()).step(report)).finish();
    const next = await (
      await run.next()
    ).step(report, tool('usage', { outputTokens: 5 }), tool('usage', { inputTokens: -1 }));
    next.finish();

    expect(next.results).toMatchObject(['recorded', 'recorded', 'refused'].map((outcome) => ({ outcome })));
    expect((await world.client.result(run.id)).stages[0]?.usage).toMatchObject({ tokens: 2_405 });
  });

  it('has no usage if its provider reports no tokens', async () => {
    const run = await world.start();
    const next = await (await run.next()).step(tool('usage', {}));
    next.finish();

    expect(next.results).toEqual([{ outcome: 'recorded' }]);
    expect((await world.client.result(run.id)).stages[0]).not.toHaveProperty('usage');
  });

  it('plans, acts and answers without a worker in the agents role', async () => {
    const run = await world.start({ approval: ANA, stage: { plan: { agent: true, approval: ANA } } });
    const planning = await run.next();
    expect(planning).toMatchObject({ tools: ['give_up'], turn: { phase: 'PLAN' } });
    planning.finish('Add servers, then tell customers.');
    await run.decide('approve');

    const first = await run.next();
    expect(first.tools).toEqual(['scale', 'post_status', 'finish', 'give_up']);
    expect(TurnPacket.parse(first.turn)).toMatchObject({
      phase: 'EXECUTE',
      plan: { text: 'Add servers, then tell customers.' },
      prompt: expect.stringMatching(/^Checkout is slow\..*Add servers, then tell customers\./s),
      actions: [
        { description: 'Adds servers to a service.', schema: { properties: { payload: { required: ['why'] } } } },
        {},
      ],
    });
    first.call(scale());
    await run.decide('approve');
    const second = await run.next();
    expect(second.results).toMatchObject([{ outcome: 'completed', receipt: { done: 'scale' } }]);
    second.call(postStatus());
    await run.decide('approve');
    (await run.next()).finish('Checkout is fast again.');

    expect(await run.result()).toMatchObject({ status: 'completed', summary: 'Checkout is fast again.' });
    expect(await run.effects()).toEqual(['scale', 'post_status']);
    expect((await run.entries('phase.entered')).map(({ phase }) => phase)).toEqual(
      'BOOTSTRAP PREFLIGHT PLAN EXECUTE VERIFY PACKAGE REPORT EXIT'.split(' '),
    );
    expect(await world.mandate.store.outputs.list({ run: run.id })).toContainEqual(
      expect.objectContaining({ name: 'result', content: { content: 'Checkout is fast again.' } }),
    );
  });

  it('gets a rejection and a timeout default as the results of its tools', async () => {
    const actions = [
      { kind: 'scale', approval: ANA },
      { kind: 'post_status', approval: { ...ANA, timeoutSeconds: 1 } },
    ];
    const run = await world.start({ stage: { actions } });
    (await run.next()).call(scale());
    await run.decide('reject', { reason: 'too expensive' });
    const rejected = await run.next();
    const expired = await rejected.step(postStatus());

    expect(rejected.results).toMatchObject([{ outcome: 'rejected', reason: expect.stringContaining('too expensive') }]);
    expect(expired.results).toMatchObject([{ outcome: 'expired' }]);
    expect(await run.effects()).toEqual([]);
  });

  it("doesn't hear of an unknown outcome until it's reconciled", async () => {
    const run = await world.start();
    (await run.next()).call(scale('unreachable'));
    const { draftId } = await run.action('needs_reconciliation');
    await world.client.reconcile(draftId, { by: 'olga', outcome: 'happened' });

    expect((await run.next()).results).toMatchObject([{ outcome: 'completed' }]);
    expect(await run.effects()).toEqual(['scale']);
  });

  it('keeps working during a pause, while its effects are held', async () => {
    const run = await world.start();
    const first = await run.next();
    await world.client.operate(run.id, { order: 'pause', by: 'olga' });
    (await first.step(tool('readMetrics'))).call(scale());
    await until('the held action', async () => (await world.mandate.recorded(run.id)).includes('draft.deferred'));
    expect(await run.effects()).toEqual([]);
    await world.client.operate(run.id, { order: 'resume', by: 'olga' });

    expect((await run.next()).results).toMatchObject([{ outcome: 'completed' }]);
  });

  it('gets new instructions with its next decision', async () => {
    const run = await world.start();
    const first = await run.next();
    const { message } = await world.client.operate(run.id, {
      order: 'redirect',
      by: 'olga',
      adjustments: 'Use web-417.',
    });

    expect(message).toBe(
      'Agent oncall will receive the instructions with its next decision, or at the start of its next turn.',
    );
    expect((await first.step(scale('web-417'))).results).toMatchObject([
      { outcome: 'completed', clarifiedPlans: [{ adjustments: 'Use web-417.' }] },
    ]);
    expect(await run.entries('plan.acknowledged')).toHaveLength(1);
  });

  it("gets another turn for instructions that it hasn't received", async () => {
    const run = await world.start();
    const first = await run.next();
    await world.client.operate(run.id, { order: 'redirect', by: 'olga', adjustments: 'Tell customers.' });
    first.finish();
    const second = await run.nextInTurn(2);
    second.finish('Told them.');

    expect(second.turn.prompt).toContain('Tell customers.');
    expect(await run.result()).toMatchObject({ status: 'completed', summary: 'Told them.' });
  });

  it('may use the IDs from its read tools and its approved plan, but never an invented one', async () => {
    const run = await world.start({ stage: { plan: { agent: true, approval: ANA } } });
    (await run.next()).finish('Scale web-417.');
    await run.decide('approve');
    const invented = await (await run.next()).step(tool('readMetrics'), scale('i-9f8e7d6c5b'));
    const { results } = await invented.step(scale('i-9f8e7d6c5b'), scale('i-0a1b2c3d4e'), scale('web-417'));

    expect(JSON.stringify(invented.results)).toContain('i-9f8e7d6c5b');
    expect(results).toMatchObject([{ outcome: 'refused' }, { outcome: 'completed' }, { outcome: 'completed' }]);
  });

  it("can't vouch for an ID with a plan that nobody approved", async () => {
    const run = await world.start({ stage: { plan: { agent: true } } });
    (await run.next()).finish('Scale web-417.');
    const withheld = await (await run.next()).step(scale('web-417'));
    // An invalid action corrects nothing.
    (await withheld.step(tool('scale', { target: {}, payload: {} }))).finish();

    expect(await run.result()).toMatchObject({
      status: 'completed',
      warnings: [{ code: 'action_withheld' }, { code: 'action_not_run' }],
    });
  });
});

describe.concurrent('an event that the workflow', () => {
  it("doesn't await is handled, and the stage waits for its action", async () => {
    const run = await world.start({ approval: ANA });
    (await run.next()).reply({ unawaited: [scale(), tool('output', 'notes', 'late')], end: 'return' });
    await until('the end of the turn', async () => (await world.mandate.store.agents.get(run.agentId))?.hasWorked);
    await run.decide('approve');

    expect(await run.result()).toMatchObject({ status: 'completed' });
    expect(await run.effects()).toEqual(['scale']);
    expect(await run.entries('output.recorded')).toMatchObject([{ name: 'notes' }]);
  });

  it.each(['continues', 'returns'])('cancels is withdrawn if the workflow then %s', async (then) => {
    const run = await world.start({ approval: ANA });
    (await run.next()).reply({ unawaited: [scale()] });
    const requestId = await run.request();
    (await run.next()).reply({ unawaited: [tool('cancel')], ...(then === 'returns' && { end: 'return' }) });

    expect(await run.action('cancelled')).toMatchObject({ draftId: requestId });
  });

  it('gets wrong is refused, and the turn continues', async () => {
    const run = await world.start();
    const large = (length: number) =>
      tool('post_status', { target: { service: 'shop' }, payload: { text: 'x'.repeat(length) } });
    const next = await (await run.next()).step(tool('confidence', 7), large(300_000), large(500_000));
    next.finish();

    expect(next.results).toMatchObject(
      [/value/, /256 KiB|262/, /500000 characters/].map((text) => ({
        outcome: 'refused',
        reason: expect.stringMatching(text),
      })),
    );
    expect(await run.result()).toMatchObject({ status: 'completed' });
    expect(await run.entries('message.refused')).toHaveLength(1);
  });
});

describe.concurrent('Mandate refuses', () => {
  it('a workflow that is not registered, before the run starts', async () => {
    await expect(world.start({ agent: { workflow: 'oncal' } })).rejects.toThrow(
      `the workflow "oncal" isn't registered as an agent; did you mean oncall?`,
    );
  });

  it("events from a workflow that only has the ID of an agent's turn", async () => {
    const run = await world.start();
    const { turn } = await run.next();
    await world.mandate.client.workflow.start('oncall', {
      taskQueue: world.taskQueue,
      workflowId: `stranger-${run.id}`,
      args: [turn],
    });
    const child = await (await run.next()).step(tool('delegate', { workflowId: run.turn(0).workflowId }));

    expect((await child.step(scale())).results).toEqual([
      expect.stringContaining('Only a workflow that Mandate started'),
    ]);
    expect(await run.effects()).toEqual([]);
  });

  it('a huge result', async () => {
    const run = await world.start();
    (await run.next()).finish('x'.repeat(250_000));

    expect(await run.result()).toMatchObject({
      status: 'failed',
      error: expect.stringContaining('longer than 250000'),
    });
  });

  it('to start a turn with a huge packet', async () => {
    const run = await world.start({ agent: { objective: '{{inputs.log}}' }, inputs: { log: '€'.repeat(120_000) } });

    expect(await run.result()).toMatchObject({ status: 'failed', error: expect.stringContaining('exceed 1 MiB') });
  });
});
