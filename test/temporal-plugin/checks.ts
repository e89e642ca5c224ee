import { randomUUID } from 'node:crypto';
import { Client, type WorkflowHandle } from '@temporalio/client';
import type { PayloadCodec } from '@temporalio/common';
import { describe, expect, it } from 'vitest';
import { withdraw } from '../../packages/tools/index.ts';
import { effectActivityId } from '../../src/contract/ids.ts';
import { runActivityOnce } from '../../src/activity-kinds/run-once.ts';
import { castVote } from '../support/cast-vote.ts';
import { resetPoints } from '../support/resets.ts';
import { until } from '../support/until.ts';
import type { Shop } from './shop.ts';

// What the plugin does in each language and with each version of the SDK.

const refund = (amount: number, more = {}): unknown[] => ['refund', { amount, ...more }];
const BUSY = { failure: 'BankBusy', cause: 'The bank is busy.', details: [{ code: 503 }] };
const saying = (text: string): unknown => expect.stringContaining(text);

/** The codec of the application's third worker. */
const CODEC: PayloadCodec = {
  encode: async (payloads) =>
    payloads.map(({ metadata, data }) => ({
      metadata: { encoding: Buffer.from('binary/reversed'), inner: metadata?.['encoding'] ?? Buffer.of() },
      data: data?.toReversed() ?? null,
    })),
  decode: async (payloads) =>
    payloads.map(({ metadata, data }) => ({
      metadata: { encoding: metadata?.['inner'] ?? Buffer.of() },
      data: data?.toReversed() ?? null,
    })),
};

export function checkActivities(shop: Shop): void {
  describe.concurrent('an activity', () => {
    it.for([{}, { isLocal: true }, { continuesAfter: 1 }])('runs each time it is scheduled: %j', async (options) => {
      const handle = await shop.start([refund(5), refund(5), refund(5)], options);

      expect(await shop.finish(handle)).toEqual([
        [5, 5, 5],
        ['5', '5', '5'],
      ]);
    });

    it('fails once with a denial or its own error, and keeps a second argument', async () => {
      const rehearse = ['rehearse', { amount: 5 }, { dryRun: true }];
      const steps = [refund(9_000), refund(5, { fault: 'declined' }), rehearse, ['tool', { amount: 9_000 }]];

      expect(await shop.finish(await shop.start(steps))).toMatchObject([
        [
          { failure: 'Mandate.denied', message: saying('it is too much') },
          { failure: 'CardDeclined' },
          'dry run',
          saying('it is too much'),
        ],
        [],
      ]);
    });

    it.for([
      ['refund', {}],
      ['refund', { isLocal: true }],
      ['dynamic', {}],
    ] as const)('that has thrown fails with that error, and a saga compensates: %s %j', async ([name, options]) => {
      const handle = await shop.start([[name, { amount: 5, fault: 'busy' }], refund(-5)], { ...options, attempts: 3 });

      expect(await shop.finish(handle)).toMatchObject([
        [BUSY, -5],
        ['5', '-5'],
      ]);
    });

    it('that has thrown keeps the type of an error that Temporal shortens', async () => {
      const handle = await shop.start([refund(5, { fault: 'verbose' })], { attempts: 3 });

      expect(await shop.finish(handle)).toMatchObject([[{ failure: 'BankBusy' }], ['5']]);
    });

    it('that has thrown gets the result if its outcome is settled while it is retried', async () => {
      const handle = await shop.start([refund(5, { fault: 'busy' })]);
      await shop.retried(handle, 3);
      await shop.settle(handle, 5);

      expect(await shop.finish(handle)).toEqual([[5], ['5']]);
    });

    it('waits for the outcome of a duplicate call that has thrown', async () => {
      const handle = await shop.start([refund(5, { fault: 'busy' }), refund(5, { fault: 'busy' })], { attempts: 2 });
      await shop.polled(handle, 2);

      expect(shop.paidBy(handle)).toEqual(['5']);
      await handle.terminate();
    });

    it('that returns an error passes it on, and has an unknown outcome', async () => {
      const handle = await shop.start([refund(5, { fault: 'returned' })]);

      expect(await shop.finish(handle)).toEqual([[{ error: 'The bank is busy.' }], ['5']]);
      expect(await shop.world.mandate.store.requests.get(shop.read(handle.workflowId))).toMatchObject({
        state: { draft: { status: 'needs_reconciliation' } },
      });
    });

    it('that a dynamic activity runs is governed by its name', async () => {
      const steps = [9_000, 5, 250].map((amount) => ['dynamic', { amount }]);
      const handle = await shop.start([...steps, ['unnamed', { amount: 9_000 }]]);
      await shop.approve(handle, { amount: 200 });

      expect(await shop.finish(handle)).toMatchObject([
        [{ failure: 'Mandate.denied' }, 5, 200, 9_000],
        ['5', '200', '9000'],
      ]);
    });

    it('runs once for a key, and only returns the result to the workflow that ran it', async () => {
      const step = ['keyed', { amount: 5, order: randomUUID() }];
      const handles = await Promise.all([shop.start([step, step]), shop.start([step])]);

      expect(await Promise.all(handles.map((each) => each.result()))).toBeOneOf([
        [[5, 5], [null]],
        [[null, null], [5]],
      ]);
      expect(handles.flatMap((each) => shop.paidBy(each))).toEqual(['5']);
    });

    it.for([
      ['tool', { reason: 'wet box' }],
      ['tool', { reason: 'damaged items' }],
      ['remarked', { order: 'another' }],
    ] as const)('%s asks a person about a repeat with %j', async ([name, change]) => {
      const first = { amount: 5, reason: 'wet box' };
      const handle = await shop.start([first, { ...first, ...change }].map((input) => [name, input]));
      await shop.askedBy(handle);
      const paid = shop.paidBy(handle);
      await shop.approve(handle);

      expect([paid, ...(await shop.finish(handle))]).toEqual([['5'], [5, 5], ['5', '5']]);
    });

    it.for(['refund', 'toggle'])('%s runs equal and reworded calls without asking', async (name) => {
      const handle = await shop.start(['May', 'May', 'June'].map((reason) => [name, { amount: 5, reason }]));

      expect(await handle.result()).toEqual([5, 5, 5]);
    });

    it('is judged with facts, and its retry gets the result that a look-up has found', async () => {
      const handle = await shop.start([['informed', { amount: 5, fault: 'lost' }]]);

      expect(await shop.finish(handle)).toEqual([['found'], ['5']]);
    });

    it('that is judged with facts waits for its turn without a growing backoff', async () => {
      const start = () => shop.start([['informed', { amount: 5, fault: 'slow' }]]);
      const countWaits = async (handle: WorkflowHandle): Promise<number> => {
        await handle.result();
        const scheduled = (await handle.fetchHistory()).events?.map(
          (each) => each.activityTaskScheduledEventAttributes,
        );
        return scheduled?.filter((each) => each?.activityType?.name === 'informed.mandateWait').length ?? 0;
      };

      const waits = await Promise.all(Array.from({ length: 8 }, () => start().then(countWaits)));

      // The workflow sleeps before a third wait.
      expect(Math.max(...waits)).toBeOneOf([1, 2]);
    });

    it('that is watched runs against the rules, and is reported', async () => {
      const handle = await shop.start([['watched', { amount: 9_000 }]]);
      const query = { from: new Date(0).toISOString(), limit: 200 };
      const read = async () => (await shop.world.mandate.store.callLog.list(query)).find(({ isWatched }) => isWatched);

      expect(await shop.finish(handle)).toEqual([[9_000], ['9000']]);
      expect(await until('the report', read)).toMatchObject({ tool: 'watched', verdict: 'deny' });
    });

    it('waits without a growing history, runs with the edit, and replays', async () => {
      const handle = await shop.start([refund(250)]);
      expect(await shop.polled(handle, 2)).toBe(await shop.polled(handle, 4));
      await shop.approve(handle, { amount: 200 });

      expect(await shop.finish(handle)).toEqual([[200], ['200']]);
      expect(await shop.replay(handle)).toEqual(['replayed']);
    });

    it('keeps its arguments if the workflow changes them during the wait', async () => {
      const handle = await shop.start([refund(250)], { changesArgument: true });
      await shop.polled(handle, 2);
      await shop.approve(handle);

      expect(await shop.finish(handle)).toEqual([[250], ['250']]);
    });

    it('from before the plugin replays with it, also if it has ended together with a timer', async () => {
      const handle = await shop.startWorkflow('races', [], '-bare');
      await handle.result();

      expect(await shop.replay(handle)).toEqual(['replayed']);
    });

    it('fails after a rejection', async () => {
      const handle = await shop.start([refund(250)]);
      await castVote(shop.world.client, await shop.askedBy(handle), { by: 'ana', verdict: 'reject', reason: 'No.' });

      expect(await shop.finish(handle)).toMatchObject([[{ failure: 'Mandate.rejected' }], []]);
    });

    it('withdraws its request if the workflow is cancelled', async () => {
      const handle = await shop.start([refund(250)]);
      const id = await shop.askedBy(handle);
      await shop.polled(handle, 2);
      await handle.cancel();

      await expect(handle.result()).rejects.toMatchObject({ cause: { name: 'CancelledFailure' } });
      await shop.withdrawn(id);
      expect(shop.paidBy(handle)).toEqual([]);
      expect(await shop.replay(handle)).toEqual(['replayed']);
    });

    it.for(['completes', 'is terminated'])('loses its request if the workflow %s', async (end) => {
      const handle = await shop.startWorkflow('leaves');
      const id = await shop.askedBy(handle);
      await shop.polled(handle, 2);
      await (end === 'completes' ? handle.signal('leave', 'complete') : handle.terminate());

      await shop.withdrawn(id);
      expect(shop.paidBy(handle)).toEqual([]);
      expect(await shop.replay(handle)).toEqual(['replayed']);
    });

    it('keeps its request if the next run of the workflow waits for it', async () => {
      const handle = await shop.startWorkflow('leaves');
      const id = await shop.askedBy(handle);
      await shop.polled(handle, 2);
      await handle.signal('leave', 'continue');
      // The plugin looks at the first run three seconds after its last question.
      await shop.polled(handle, 6);

      expect(await shop.askedBy(handle)).toBe(id);
      await shop.approve(handle);
      expect(await shop.finish(handle)).toEqual([250, ['250']]);
    });

    it('keeps an approval that arrives before the next run of the workflow has asked', async () => {
      const handle = await shop.startWorkflow('leaves');
      await shop.polled(handle, 2);
      await shop.continueSlowly(handle);
      await shop.approve(handle);

      await until('the payment', async () => shop.paidBy(handle).length > 0);
      expect(await shop.finish(handle)).toEqual([250, ['250']]);
    });

    it("loses its request once it's clear that the next run of the workflow doesn't wait for it", async () => {
      const handle = await shop.startWorkflow('leaves');
      const id = await shop.askedBy(handle);
      await shop.polled(handle, 2);
      await shop.continueSlowly(handle, { asks: false });

      await shop.withdrawn(id);
      expect((await handle.describe()).status.name).toBe('RUNNING');
    });

    it('is not repeated after a reset', async () => {
      const handle = await shop.start([refund(5), refund(250)]);
      await shop.approve(handle);
      await handle.result();
      const { runId } = await shop.client.workflowService.resetWorkflowExecution({
        namespace: shop.client.options.namespace,
        workflowExecution: { workflowId: handle.workflowId },
        workflowTaskFinishEventId: (await resetPoints(handle))[0] as never,
        requestId: randomUUID(),
      });

      expect(await shop.finish(shop.client.workflow.getHandle(handle.workflowId, runId))).toEqual([
        [5, 250],
        ['5', '250'],
      ]);
    });

    it('is governed behind a payload codec', async () => {
      const client = new Client({ ...shop.client.options, dataConverter: { payloadCodecs: [CODEC] } });
      const steps = [refund(9_000), refund(250), refund(5, { fault: 'busy' })];
      const handle = await shop.startWorkflow('calls', [steps, { attempts: 3 }], '-codec', client);
      await shop.polled(handle, 2);
      await shop.approve(handle, { amount: 200 });

      expect(await shop.finish(handle)).toMatchObject([
        [{ failure: 'Mandate.denied' }, 200, BUSY],
        ['200', '5'],
      ]);
    });

    it.for([
      ['is local', { isLocal: true }, ''],
      ['has a workflow without the plugin', {}, '-bare'],
    ] as const)('that %s waits through its retries', async ([, options, worker]) => {
      const handle = await shop.start([refund(9_000), refund(250)], { ...options, queue: shop.taskQueue }, worker);
      await shop.approve(handle);

      expect(await shop.finish(handle)).toMatchObject([[{ failure: 'Mandate.denied' }, 250], ['250']]);
    });

    it('fails on a worker without the plugin, if the plugin has its function or it asks for its action', async () => {
      const handle = await shop.start([['tool', { amount: 5 }], refund(5)], { attempts: 1 }, '-bare');

      expect(await shop.finish(handle)).toMatchObject([
        [{ failure: 'NotFoundError' }, { failure: saying('Error') }],
        [],
      ]);
    });

    it('fails with a wrong key, of which the worker has warned at its start', async () => {
      await until('the warning', () => shop.output.includes('governed activities will fail'));
      const handle = await shop.start([['locked', { amount: 5 }]], { attempts: 2 });

      expect(await shop.finish(handle)).toMatchObject([[{ failure: 'Mandate.invalid', message: saying('key') }], []]);
    });
  });
}

export function checkTemporaryFailures(shop: Shop): void {
  describe.concurrent('a retry after a failure without an effect', () => {
    it.for([
      ['refund', 'down'],
      ['refund', 'returnedDown'],
      ['governed', 'down'],
    ])('of %s keeps the approval if the failure is temporary: %s', async ([name, fault]) => {
      const handle = await shop.start([[name, { amount: 250, fault }]]);
      await shop.approve(handle);

      expect(await handle.result()).toEqual([250]);
      expect(shop.paidBy(handle).filter((each) => each === '250')).toHaveLength(1);
    });

    it('needs a new approval if the failure is unmarked', async () => {
      const handle = await shop.start([refund(250, { fault: 'refused' })]);
      const first = await shop.askedBy(handle);
      await shop.approve(handle);
      await until('the second request', async () => (await shop.askedBy(handle)) !== first);

      expect(shop.paidBy(handle)).toEqual([]);
      await handle.terminate();
    });
  });

  it('fails an activity whose waiting call the application has withdrawn', async () => {
    const handle = await shop.start([refund(250)]);
    await shop.askedBy(handle);
    await withdraw({ session: handle.workflowId, url: shop.world.url, agentKey: shop.world.key });

    expect(await shop.finish(handle)).toMatchObject([[{ failure: 'Mandate.failed' }], []]);
  });
}

/** Older SDKs cannot run these. */
export function checkStandaloneActivities(shop: Shop): void {
  it('governs an activity without a workflow', async () => {
    const [denied, approved] = [{ workflowId: randomUUID() }, { workflowId: randomUUID() }];
    const options = { taskQueue: shop.taskQueue, startToCloseTimeout: 100_000, retry: { maximumInterval: 1_000 } };
    const execute = (id: string, amount: number) =>
      shop.client.activity.execute('refund', { ...options, id, args: [{ amount }] });

    await expect(execute(denied.workflowId, 9_000)).rejects.toMatchObject({ cause: { type: 'Mandate.denied' } });
    const [result] = await Promise.all([execute(approved.workflowId, 250), shop.approve(approved, { amount: 200 })]);

    expect(result).toBe(200);
    expect(shop.paidBy(approved)).toEqual(['200']);
    expect(shop.paidBy(denied)).toEqual([]);
  });

  it.for([
    ['refund', 5, { is: 'completed', result: { result: 5 } }, ['5']],
    ['refund', 250, { is: 'not_started', message: saying('without the plugin'), isFinal: true }, []],
    ['tool', 9_000, { is: 'not_started', message: saying('it is too much'), isFinal: true }, []],
  ] as const)('runs or refuses an activity kind at once: %s of %d', async ([activity, amount, state, paid]) => {
    const actionId = randomUUID();
    const id = effectActivityId({ id: actionId, digest: '0' }, 1);
    const options = { id, activity, args: [{ amount }], taskQueue: shop.taskQueue, startToCloseTimeout: 100_000 };
    const signal = AbortSignal.timeout(100_000);

    const attempt = await runActivityOnce(shop.client, { ...options, scheduleByMs: Date.now() + 60_000 }, signal);

    expect(attempt).toMatchObject(state);
    expect(shop.paidBy({ workflowId: id })).toEqual(paid);
    await until('no open request', async () => !JSON.stringify(await shop.world.client.inbox()).includes(actionId));
  });

  it('fails an activity without a workflow with its own error', async () => {
    const [id, retry] = [randomUUID(), { initialInterval: 100, maximumAttempts: 3 }];
    const options = { id, taskQueue: shop.taskQueue, startToCloseTimeout: 100_000, retry };
    const executing = shop.client.activity.execute('refund', { ...options, args: [{ amount: 5, fault: 'busy' }] });

    await expect(executing).rejects.toMatchObject({ cause: { type: 'BankBusy' } });
    expect(shop.paidBy({ workflowId: id })).toEqual(['5']);
  });
}

/** `activities` call `govern` instead of using the plugin. */
export function checkGovern(shop: Shop, activities: readonly string[]): void {
  describe.concurrent('govern', () => {
    const cases = activities.flatMap((name) => [
      [name, 'is terminated', 'failed'] as const,
      [name, 'goes on', '250'] as const,
    ]);

    it.for(cases)('in %s pays after a wait only if the workflow is open: it %s', async ([name, fate, paid]) => {
      const handle = await shop.start([[name, { amount: 250 }]]);
      await shop.askedBy(handle);
      if (fate === 'is terminated') await handle.terminate();
      await shop.approve(handle);

      expect(await until('the end of the call', () => shop.paidBy(handle)[0])).toBe(paid);
    });

    it('in an activity is not retried after a denial or a final error, which keeps its type', async () => {
      const steps = [{ amount: 9_000 }, { amount: 5, fault: 'declined' }].map((input) => ['governed', input]);

      expect(await shop.finish(await shop.start(steps))).toMatchObject([
        [{ failure: 'Mandate.denied' }, { failure: 'CardDeclined' }],
        [],
      ]);
    });

    it('in a workflow names the cause', async () => {
      expect(await (await shop.startWorkflow('callsGovern')).result()).toContain('cannot run in a Temporal workflow');
    });
  });
}

/** These come last, because only the first worker starts again after the kill. */
export function checkInterruptions(shop: Shop): void {
  it('waits without a growing history while its agent is paused', async () => {
    const agent = { scope: 'agent', agent: 'support' } as const;
    const order = { by: 'ana', reason: 'a drill', time: new Date().toISOString() };
    await shop.world.mandate.store.pauses.pause(agent, order);
    const handle = await shop.start([refund(5)]);
    const lengths = [await shop.polled(handle, 2), await shop.polled(handle, 4)];
    await shop.world.mandate.store.pauses.resume(agent, order);

    expect([lengths[1], ...(await shop.finish(handle))]).toEqual([lengths[0], [5], ['5']]);
  });

  it('waits while Mandate is down', async () => {
    await shop.world.stopServer();
    const handle = await shop.start([refund(5)], { seconds: 8 });
    await shop.polled(handle, 2);
    await shop.world.startServer();

    expect(await shop.finish(handle)).toEqual([[5], ['5']]);
  });

  it('does not pay again after a kill, and goes on when the outcome is settled', async () => {
    // The next worker takes the retry of this one.
    const thrown = await shop.start([refund(5, { fault: 'busy' })], { attempts: 2, retrySeconds: 8 });
    await shop.retried(thrown, 2);
    const handle = await shop.start([refund(5, { fault: 'kill' }), refund(6)], { seconds: 8 });
    await until('the kill', () => shop.worker.signalCode !== null);
    shop.startWorker();
    await shop.polled(handle, 2);
    await shop.settle(handle, 5);

    expect(await shop.finish(handle)).toEqual([
      [5, 6],
      ['5', '6'],
    ]);
    expect(await shop.finish(thrown)).toMatchObject([[BUSY], ['5']]);
  });
}
