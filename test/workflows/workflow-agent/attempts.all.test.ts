import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openDatabase } from '../../../src/store/open.ts';
import { selectRepetitions } from '../../support/repetitions.ts';
import { until } from '../../support/until.ts';
import { postStatus, repeat, scale, tool, type Prompt } from './model.ts';
import { ANA, Run, World, type Setup } from './world.ts';

const world = new World();
beforeAll(async () => {
  await world.open();
  await world.startWorker();
});
afterAll(() => world.close());

const OVERSEEN = { budget: { overseer: ANA } };
const RETRIED = { retry: { initialInterval: 1, maximumAttempts: 2 } };
const COMPLETED = { outcome: 'completed' };

/** Each lets the model add servers once, and returns a request of a model that doesn't know that. */
const FRESH_STARTS: Record<string, (run: Run, first: Prompt) => Promise<Prompt>> = {
  async 'a new turn'(run, first) {
    (await first.step(scale())).call(tool('finding', { title: 'The disk is full' }));
    await run.decide('approve');
    return run.nextInTurn(2);
  },
  async 'a retried sub-agent'(run, first) {
    const child = await first.step(tool('delegate', RETRIED));
    (await child.step(scale())).reply({ end: 'fail' });
    return run.next();
  },
  async 'a new sub-agent after a failed one'(run, first) {
    const child = await first.step(tool('delegate'));
    (await child.step(scale())).reply({ end: 'fail' });
    return (await run.next()).step(tool('delegate'));
  },
  async 'a sub-agent that is started again under its ID'(run, first) {
    const child = await first.step(tool('delegate', { workflowId: `sub-${run.id}` }));
    (await child.step(scale())).finish();
    return (await run.next()).step(tool('delegate', { workflowId: `sub-${run.id}` }));
  },
  async 'a reset to before a continue-as-new'(run, first) {
    first.reply({ end: 'continue as new' });
    (await (await run.next()).step(scale())).reply({ end: 'continue as new' });
    await run.next();
    await run.reset(first);
    return run.next();
  },
  async 'a reset to before a sub-agent'(run, first) {
    const child = await first.step(tool('delegate'));
    (await child.step(scale())).finish();
    await run.next();
    await run.reset(first);
    return (await run.next()).step(tool('delegate'));
  },
  async 'a sub-agent that outlives a reset'(run, first) {
    first.call(tool('spawn'));
    await run.nextInTurn(1);
    const child = await run.next();
    await run.reset(first);
    await (await run.next()).step(scale());
    return child;
  },
};

async function expectWarnedApprover(run: Run, except?: string): Promise<void> {
  const findAsked = async () =>
    (await world.mandate.store.requests.listStates({ run: run.id, limit: 9 })).find(
      ({ draft, requestId }) => draft && requestId !== except,
    );
  expect((await until('the second action', findAsked)).question).toMatchObject({
    warnings: [{ code: 'similar_action' }],
    approval: { terms: { onTimeout: 'reject' } },
  });
}

describe.concurrent.each<Setup & { name: string }>(
  selectRepetitions([
    { name: 'approval: none', approval: 'none' },
    { name: 'onTimeout: approve', approval: { ...ANA, timeoutSeconds: 1, onTimeout: 'approve' } },
  ]),
)('with $name, a reworded action needs a person after', (setup) => {
  it.each(Object.entries(FRESH_STARTS))('%s', async (_, startOver) => {
    const run = await world.start({ ...setup, agent: OVERSEEN });
    const fresh = await startOver(run, await run.next());
    const { draftId } = await run.action('completed');
    fresh.call(scale());

    await expectWarnedApprover(run, draftId);
    expect(await run.effects()).toEqual(['scale']);
  });
});

describe.concurrent('a model that starts over', () => {
  it('is told what ran, and gets the receipt of an identical action once', async () => {
    const run = await world.start({ agent: OVERSEEN });
    const call = scale();
    (await (await run.next()).step(call)).call(tool('finding', { title: 'The disk is full' }));
    await run.decide('approve');
    const fresh = await run.nextInTurn(2);
    expect(fresh.turn).toMatchObject({
      earlier: [{ status: 'completed' }],
      prompt: expect.stringMatching(/"scale".* already ran.*The disk is full/s),
    });
    fresh.call(repeat(call));
    const again = await run.nextInTurn(2);
    expect(again.results).toMatchObject([{ ...COMPLETED, receipt: { done: 'scale' }, note: expect.any(String) }]);
    again.reply({ end: 'continue as new' });
    (await run.nextInTurn(2)).call(repeat(call));

    await expectWarnedApprover(run, fresh.turn.earlier[0]?.actionId);
    expect(await run.effects()).toEqual(['scale']);
  });

  it('in a restarted run needs a person too', async () => {
    const failed = await world.start();
    (await (await failed.next()).step(scale())).reply({ end: 'fail' });
    await failed.result();
    const run = new Run(world, (await world.client.start({ of: failed.id, from: 'work', requester: 'gus' })).runId);
    const fresh = await run.next();
    fresh.call(scale());

    expect(fresh.turn.earlier).toHaveLength(1);
    await expectWarnedApprover(run);
  });

  it('because it cancelled a proposal too late needs a person too', async () => {
    const run = await world.start();
    (await run.next()).reply({ unawaited: [scale('unreachable')] });
    const { draftId } = await run.action('needs_reconciliation');
    const next = await (await run.next()).step(tool('cancel'));
    await world.client.reconcile(draftId, { by: 'olga', outcome: 'happened' });
    await until('the answer', async () => (await run.turn().describe()).raw.pendingChildren?.length === 0);
    next.call(scale());

    await expectWarnedApprover(run, draftId);
    expect(await run.effects()).toEqual(['scale']);
  });

  it("because a sub-agent didn't wait for its answer needs a person too", async () => {
    const run = await world.start({ approval: { ...ANA, onTimeout: 'approve' } });
    (await (await run.next()).step(tool('delegate'))).reply({ unawaited: [scale()] });
    const requestId = await run.request();
    (await run.next()).finish();
    (await run.next()).call(scale());

    await expectWarnedApprover(run, requestId);
    expect(await run.effects()).toEqual([]);
  });

  it('because its proposal was terminated needs a person too', async () => {
    const run = await world.start({ approval: { ...ANA, onTimeout: 'approve' } });
    (await run.next()).call(scale());
    const requestId = await run.request();
    await run.terminateEvent();
    (await run.next()).call(scale());

    await expectWarnedApprover(run, requestId);
    expect(await run.effects()).toEqual([]);
  });
});

describe.concurrent('one attempt may repeat a kind', () => {
  it('in a loop, in parallel, after a continue-as-new and in sub-agents', async () => {
    const run = await world.start();
    const call = scale();
    (await (await run.next()).step(call, scale())).reply({ end: 'continue as new' });
    (await (await run.next()).step(repeat(call))).call(tool('delegate'), tool('delegate'));
    for (const child of [await run.next(), await run.next()]) child.call(scale());
    for (const child of [await run.next(), await run.next()]) child.finish();
    (await (await run.next()).step(scale())).finish();

    expect(await run.result()).toMatchObject({ status: 'completed' });
    expect(await run.effects()).toHaveLength(6);
  });
});

describe.concurrent('after a reset', () => {
  it('the same action is adopted, and the turn continues once its outcome is known', async () => {
    const run = await world.start();
    const [first, call] = [await run.next(), scale('unreachable')];
    first.call(call);
    const { draftId } = await run.action('needs_reconciliation');
    await run.reset(first);
    (await run.next()).call(repeat(call));
    await until('the wait for the outcome', async () => {
      const [event] = (await run.turn().describe()).raw.pendingChildren ?? [];
      const described = event?.runId
        ? await world.mandate.client.workflow.getHandle(event.workflowId ?? '').describe()
        : undefined;
      return described?.raw.pendingActivities?.[0]?.lastFailure ?? undefined;
    });
    await world.client.reconcile(draftId, { by: 'olga', outcome: 'happened' });
    const next = await run.next();
    next.finish();

    expect(next.results).toMatchObject([COMPLETED]);
    expect(await run.result()).toMatchObject({ status: 'completed' });
    expect(await run.effects()).toEqual(['scale']);
  });

  it('a different action under the same number fails the stage', async () => {
    const run = await world.start();
    await run.reset(await (await run.next()).step(scale()));
    (await run.next()).call(scale());

    expect(await run.result()).toMatchObject({
      status: 'failed',
      error: expect.stringContaining('two different actions'),
    });
    expect(await run.effects()).toEqual(['scale']);
  });

  it("a different action doesn't get the outcome of one whose proposal a restore has lost", async () => {
    const run = await world.start();
    const second = await (await run.next()).step(scale());
    const database = await openDatabase({ file: join(world.mandate.folder, 'mandate.db') });
    await database.write((tx) => tx.deleteFrom('proposals').where('agentId', '=', run.agentId).execute());
    await database.close();
    await run.reset(second);

    const next = await (await run.next()).step(postStatus());
    next.finish();

    expect(next.results).toMatchObject([{ receipt: { done: 'post_status' } }]);
    expect(await run.effects()).toEqual(['scale', 'post_status']);
  });

  it.each(selectRepetitions([0, 2, -1]))('to its task %i, agentRun adopts the running turn', async (task) => {
    const run = await world.start({ stage: { plan: { agent: true } } });
    (await run.next()).finish();
    const second = await (await run.next()).step(scale());
    await run.reset({ workflowId: run.agentId }, task);
    (await second.step(postStatus())).finish();

    expect(await run.result()).toMatchObject({ status: 'completed' });
    expect(await run.effects()).toEqual(['scale', 'post_status']);
    expect(world.model.list(run.id)).toHaveLength(4);
  });
});
