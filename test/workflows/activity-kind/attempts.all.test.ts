import { randomUUID } from 'node:crypto';
import { Context } from '@temporalio/activity';
import type { Client } from '@temporalio/client';
import { ApplicationFailure } from '@temporalio/common';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { digestOf } from '../../../src/contract/canonical.ts';
import { effectActivityId } from '../../../src/contract/ids.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { ruleOutEffect } from '../../../src/activity-kinds/rule-out-effect.ts';
import { runActivityOnce } from '../../../src/activity-kinds/run-once.ts';
import { hasActivityWorker } from '../../../src/lib/pollers.ts';
import { holdDraft } from '../../../src/policy/dispatch/draft-state.ts';
import { createDataConverter } from '../../../src/temporal/encryption.ts';
import { aDispatch, approve, dispatchApproved, startDispatch } from '../../support/dispatches.ts';
import { until } from '../../support/until.ts';
import { World } from '../workflow-agent/world.ts';

// All of this runs with encrypted payloads, which also hide the messages of errors.
const KEYS = `test:${'cd'.repeat(32)}`;
const dataConverter = createDataConverter(KEYS);

const world = new World();
const { taskQueue } = world;
const laterQueue = randomUUID();
const started: string[] = [];
let client: Client;

const activities = {
  /** Throws the listed errors in turn, and then returns `result`. */
  async Pay({ errors = [], result }: { errors?: { type: string; nonRetryable?: boolean }[]; result?: unknown }) {
    const { activityId } = Context.current().info;
    started.push(activityId);
    const error = errors[Number(activityId.split('/').at(-1)) - 1];
    if (error !== undefined) throw ApplicationFailure.create({ message: 'The bank said no.', ...error });
    if (result === 'deep') return JSON.parse('['.repeat(102) + ']'.repeat(102)) as unknown;
    return result === 'huge' ? { id: 2 ** 60, fee: 2 } : result;
  },
  Mail: async () => 'Email delivery [failed: ana@example.com; sent-copy: skipped]',
  Echo: async (...args: unknown[]) => args.map((each) => typeof each),
};
const serve = (queue: string) => world.startWorker({ taskQueue: queue, activities, dataConverter });

beforeAll(async () => {
  const pay = { activity: 'Pay', taskQueue, nothingHappened: ['Busy'], retry: { initialSeconds: 0.1 } };
  const payload = { properties: { a: {}, b: {}, c: {}, d: {} } };
  const kinds = [
    { ...pay, name: 'pay' },
    { ...pay, name: 'pay_or_fail', returnedError: 'failed' },
    { ...pay, name: 'pay_anyway', returnedError: 'success' },
    { ...pay, name: 'pay_later', taskQueue: laterQueue },
    { ...pay, name: 'unserved', taskQueue: randomUUID() },
    { ...pay, name: 'misspelt', activity: 'Pya' },
    { name: 'mail', activity: 'Mail', taskQueue },
    { name: 'echo', activity: 'Echo', taskQueue, payload, args: ['a', 'b', 'c', 'd'] },
  ];
  const options = { config: { kinds }, env: { MANDATE_PAYLOAD_KEYS: KEYS }, namespace: 'encrypted' };
  await world.open(options);
  ({ client } = world.mandate);
  await serve(taskQueue);
});
afterAll(() => world.close());

const identify = (id: string, payload: JsonObject, kind = 'pay') => ({
  id,
  kind,
  digest: digestOf({ kind, target: {}, payload }),
});

async function dispatch(kind: string, payload: JsonObject, draftId = randomUUID()) {
  await dispatchApproved(client, aDispatch('', { draftId, action: { kind, target: {}, payload } }));
  const read = async () => (await world.mandate.store.requests.get(draftId))?.state.draft;
  const reach = (status: string) =>
    until(`the status ${status}`, async () => {
      const draft = await read();
      return draft?.status === status && draft;
    });
  return {
    draft: identify(draftId, payload, kind),
    read,
    reach,
    countStarts: () => started.filter((id) => id.includes(draftId)).length,
  };
}

const BUSY = { type: 'Busy' };

describe.concurrent('an activity kind', () => {
  it.for<[JsonObject, object]>([
    [{ result: { id: 7, error: 'no receipt' } }, { id: 7, error: 'no receipt' }],
    [{ result: true }, { result: true }],
    [{ result: 0 }, { result: 0 }],
    [{}, {}],
    [{ result: 'huge' }, { id: expect.stringContaining('2^53'), fee: 2 }],
  ])('succeeds with any value but an error: %j', async ([payload, receipt]) => {
    const action = await dispatch('pay', payload);

    expect((await action.reach('completed')).receipt).toEqual(receipt);
  });

  it.for<[string, JsonObject | string | boolean, string]>([
    ['pay', false, 'needs_reconciliation'],
    ['pay_or_fail', false, 'needs_reconciliation'],
    ['pay_anyway', false, 'completed'],
    ['pay', 'deep', 'needs_reconciliation'],
    ['pay_anyway', 'deep', 'completed'],
    ['pay', { error: 'declined' }, 'needs_reconciliation'],
    ['pay_anyway', { error: 'declined' }, 'completed'],
    ['pay_or_fail', { error: 'declined' }, 'completed_with_error'],
    ['pay_or_fail', { error: { code: 'DEADLINE_EXCEEDED' } }, 'needs_reconciliation'],
    ['pay_or_fail', { ok: false, error: 'upstream', status: 504 }, 'needs_reconciliation'],
    ['pay', 'Error: declined', 'needs_reconciliation'],
    ['pay_or_fail', { object: 'error', status: 404 }, 'needs_reconciliation'],
    ['pay_anyway', 'Error: declined', 'completed'],
    ['pay', 'Refunded the declined order', 'completed'],
  ])('%s that returns %j is %s, without a retry', async ([kind, result, status]) => {
    const action = await dispatch(kind, { result });

    await action.reach(status);
    expect(action.countStarts()).toBe(1);
  });

  it.for([
    ['happened', { status: 'completed' }],
    ['did_not_happen', { status: 'completed_with_error', error: expect.stringContaining('declined') }],
  ] as const)('that has returned an error can be reconciled as %s', async ([outcome, expected]) => {
    const action = await dispatch('pay', { result: { error: 'declined' } });
    await action.reach('needs_reconciliation');

    await world.client.reconcile(action.draft.id, { by: 'olga', outcome });

    expect(await action.read()).toMatchObject(expected);
  });

  it('that mentions a failure in a short text is unknown, and can be reconciled as did_not_happen', async () => {
    const action = await dispatch('mail', { subject: 'Your payment failed' });
    await action.reach('needs_reconciliation');

    await world.client.reconcile(action.draft.id, { by: 'olga', outcome: 'did_not_happen' });

    expect(await action.read()).toMatchObject({ status: 'completed_with_error' });
  });

  it.for([false, 'deep'])('that returns %j can be reconciled as did_not_happen', async (result) => {
    const action = await dispatch('pay', { result });
    await action.reach('needs_reconciliation');

    await world.client.reconcile(action.draft.id, { by: 'olga', outcome: 'did_not_happen' });

    expect(await action.read()).toMatchObject({ status: 'completed_with_error' });
  });

  it('keeps the success of a returned error if 0.7.0 has started the activity', async () => {
    const [draftId, payload] = [randomUUID(), { result: { error: 'declined' } }];
    const id = effectActivityId(identify(draftId, payload), 1);
    await client.activity.execute('Pay', { id, taskQueue, args: [payload], startToCloseTimeout: 3_600_000 });

    const action = await dispatch('pay', payload, draftId);

    expect((await action.reach('completed')).receipt).toEqual({ error: 'declined' });
  });

  it('keeps the success of a result that looks like an error if 0.8.0 has started the activity', async () => {
    const [draftId, payload] = [randomUUID(), { result: 'Error: declined' }];
    const id = effectActivityId(identify(draftId, payload), 1);
    await client.activity.execute('Pay', { id, taskQueue, args: [payload], startToCloseTimeout: 7_200_000 });

    const action = await dispatch('pay', payload, draftId);

    expect((await action.reach('completed')).receipt).toEqual(payload);
  });

  it('passes separate arguments in their order, and encrypts them', async () => {
    const action = await dispatch('echo', { c: [3], a: 'one' });

    expect((await action.reach('completed')).receipt).toEqual({ result: ['string', 'undefined', 'object'] });
    const query = {
      namespace: world.mandate.namespace,
      activityId: effectActivityId(action.draft, 1),
      includeInput: true,
    };
    const { input } = await client.workflowService.describeActivityExecution(query);
    expect(String(input?.payloads?.[0]?.metadata?.['encoding'])).toBe('binary/encrypted');
  });

  it.for<[JsonObject[], string, number]>([
    [[{ type: 'Other' }], 'needs_reconciliation', 1],
    [[{ ...BUSY, message: 'The bank said no. It timed out.' }], 'needs_reconciliation', 1],
    [
      [{ ...BUSY, message: 'The bank said no. timeout must be a number', nonRetryable: true }],
      'completed_with_error',
      1,
    ],
    [[{ type: 'NotFoundError' }], 'needs_reconciliation', 1],
    [[{ type: 'Mandate.denied' }], 'needs_reconciliation', 1],
    [[BUSY, { type: 'Other' }], 'needs_reconciliation', 2],
    [[{ ...BUSY, nonRetryable: true }], 'completed_with_error', 1],
    [[BUSY, BUSY, BUSY], 'completed_with_error', 3],
  ])('after the errors %j is %s', async ([errors, status, starts]) => {
    const action = await dispatch('pay', { errors });

    expect((await action.reach(status)).error).toContain('The bank said no.');
    expect(action.countStarts()).toBe(starts);
  });

  it('is known to have happened in a later attempt', async () => {
    const action = await dispatch('pay', { errors: [BUSY] });
    await action.reach('completed');

    const objection = await ruleOutEffect(client, { ...action.draft, by: 'olga', workerDied: false });
    expect(objection?.message).toContain('/2 has completed');
  });

  it("never reuses an attempt's ID, even one that has failed", async () => {
    const draftId = randomUUID();
    const options = { id: effectActivityId(identify(draftId, {}), 1), taskQueue, startToCloseTimeout: 60_000 };
    const earlier = client.activity.execute('Pay', {
      ...options,
      args: [{ errors: [{ type: 'Other', nonRetryable: true }] }],
    });
    await expect(earlier).rejects.toThrow('failed');

    const action = await dispatch('pay', {}, draftId);

    await action.reach('needs_reconciliation');
    expect(action.countStarts()).toBe(1);
  });

  it("doesn't take the receipt of another action with its ID", async () => {
    const [draftId, other] = [randomUUID(), { result: 'Ada' }];
    const id = effectActivityId(identify(draftId, other), 1);
    await client.activity.execute('Pay', { id, taskQueue, args: [other], startToCloseTimeout: 60_000 });

    const action = await dispatch('pay', { result: 'Ben' }, draftId);

    expect((await action.reach('completed')).receipt).toEqual({ result: 'Ben' });
  });

  it("can't start late once its start has timed out", async () => {
    const options = { id: randomUUID(), activity: 'Pay', taskQueue, args: [{}], startToCloseTimeout: 60_000 };
    const run = (scheduleByMs: number) =>
      runActivityOnce(client, { ...options, scheduleByMs }, AbortSignal.timeout(60_000));

    expect(await run(Date.now() - 1_000)).toMatchObject({ is: 'not_started', isFinal: false });
    await run(Date.now() + 60_000);
    expect(started).not.toContain(options.id);
  });

  it('asks about a restore before it waits for a worker', async () => {
    const request = aDispatch('', { action: { kind: 'unserved', target: {}, payload: {} } });
    const handle = await startDispatch(client, request);
    const { requests } = world.mandate.store;
    const { state } = await until('the request', () => requests.get(request.draftId));
    await requests.updateRequest({ id: request.draftId, call: 'restore', nowMs: Date.now() }, () => ({
      state: { ...state, draft: holdDraft(state.draft!, new Date().toISOString()) },
      createCallerAnswer: () => null,
    }));
    await approve(client, handle);

    const deferred = await until('the delay', async () => (await requests.get(request.draftId))?.state.draft?.deferred);
    expect(deferred.reason).toContain('was restored');
  });

  it("fails without an effect if the worker doesn't have the activity", async () => {
    const action = await dispatch('misspelt', {});

    expect((await action.reach('completed_with_error')).error).toContain('not registered');
  });

  it("isn't claimed before its worker starts, or right after it has shut down", async () => {
    const waitUnclaimed = async () => {
      const action = await dispatch('pay_later', {});
      await until('the delay', async () => (await action.read())?.deferred);
      const { status, deferred } = await world.client.draft(action.draft.id);
      expect(status).toBe('approved');
      expect(deferred?.awaits).toBe('worker');
      return action;
    };

    const first = await waitUnclaimed();
    const stop = await serve(laterQueue);
    await first.reach('completed');
    await stop();
    await until(
      'the shutdown',
      async () => !(await hasActivityWorker(client, world.mandate.namespace, laterQueue)),
      10,
    );
    const second = await waitUnclaimed();
    await serve(laterQueue);

    await second.reach('completed');
    expect(first.countStarts()).toBe(1);
    expect(second.countStarts()).toBe(1);
  });
});
