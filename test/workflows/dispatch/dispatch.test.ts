import { NativeConnection } from '@temporalio/worker';
import { afterAll, afterEach, beforeAll, describe, expect, inject, it } from 'vitest';
import { createMandate } from '../../../src/client.ts';
import type { DispatchRequest } from '../../../src/contract/dispatch/dispatch.ts';
import { createWorkers, endUnstartedWorker } from '../../../src/worker/create-workers.ts';
import { describeHost } from '../../../src/worker/host.ts';
import { withClockAhead } from '../../support/clock-ahead.ts';
import { aDispatch, becomes, dispatchApproved, requestOf, startDispatch } from '../../support/dispatches.ts';
import { withEnoughTime } from '../../support/enough-time.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { startReceiver, type Receiver } from '../../support/receiver.ts';

let mandate: Mandate;
let receiver: Receiver;
beforeAll(async () => {
  receiver = await startReceiver();
  mandate = await startMandate({ env: receiver.env });
});
afterEach(async () => mandate.work());
afterAll(async () => {
  await mandate.stop();
  await receiver.close();
});

const to = (path: string, overrides: Partial<DispatchRequest> = {}): DispatchRequest =>
  aDispatch(`${receiver.url}${path}`, overrides);

describe('an approved draft', () => {
  it('is carried out once, signed, and recorded from its request to its outcome', async () => {
    const request = to('/ok', { title: 'Tell everybody' });

    const handle = await dispatchApproved(mandate.client, request);
    const outcome = await handle.result();

    expect(outcome).toMatchObject({
      status: 'completed',
      result: 'executed',
      requestId: request.draftId,
      receipt: { deliveryId: request.draftId, status: 200 },
    });
    expect(receiver.bodies(request.draftId)).toEqual(['{"text":"Ship it on Monday."}']);
    expect(await mandate.recorded(request.run)).toEqual([
      'draft.created',
      'approval.requested',
      'approval.decision',
      'approval.ended',
      'effect.claimed',
      'effect.settled',
    ]);
    expect(await mandate.verifyLedger()).toMatchObject({ ok: true });
  });

  it("starts without a timer if the worker's clock is ahead of the server's", async () => {
    const handle = await withClockAhead(5_000, async () => {
      const started = await startDispatch(mandate.client, to('/ok', { approval: 'none' }));
      expect(await started.result()).toMatchObject({ status: 'completed' });
      return started;
    });

    const { events } = await handle.fetchHistory();
    expect(events?.filter((event) => event.timerStartedEventAttributes)).toEqual([]);
  });
});

it('checks an action without an activity if the process is an executor too', async () => {
  await mandate.rest();
  const { namespace, config, store } = mandate;
  const connection = await NativeConnection.connect({ address: mandate.address });
  const bundle = { codePath: inject('workflowBundle') };
  const roles = ['worker', 'executor'] as const;
  const [worker, executor] = await createWorkers({
    host: describeHost(process.env, process.cwd()),
    connection,
    namespace,
    config,
    store,
    roles,
    bundle,
    makeDraftKey: true,
  });
  // The executor does not poll, so it cannot answer an activity.
  const running = worker?.run();
  try {
    const action = { kind: 'ledger_done', target: { item: 'missing' }, payload: {} };
    const handle = await startDispatch(mandate.client, to('', { action }));

    expect(await handle.result()).toMatchObject({ status: 'rejected', error: expect.stringContaining('"missing"') });
  } finally {
    worker?.shutdown();
    await Promise.all([running, executor && endUnstartedWorker(executor)]);
    await connection.close();
  }
});

// Each role of `mandate` has a worker of its own, as in separate processes.
it('asks no one about actions that a separate executor finds impossible', async () => {
  const action = { kind: 'ledger_done', target: { item: 'missing' }, payload: {} };
  const requests = Array.from({ length: 10 }, () => to('', { action, run: 'run-of-ten' }));

  const handles = await Promise.all(requests.map((request) => startDispatch(mandate.client, request)));
  const outcomes = await Promise.all(handles.map((handle) => handle.result()));

  for (const outcome of outcomes) {
    expect(outcome).toMatchObject({
      status: 'rejected',
      error: expect.stringMatching(/cannot be executed: Run run-of-ten has no item "missing"/),
    });
  }
  expect(await mandate.recorded('run-of-ten')).not.toContain('approval.requested');
});

describe('an unknown outcome', () => {
  it('is settled once: of two settlements at the same time, the first counts', async () => {
    const request = to('/answer/500');
    const handle = await dispatchApproved(mandate.client, request);
    await becomes(handle, 'needs_reconciliation');

    // After the end of the action, the client answers with its settlement.
    const client = createMandate(mandate.client);
    const answers = await Promise.all([
      client.reconcile(request.draftId, { by: 'olga', outcome: 'happened', url: 'https://example.com/seen' }),
      client.reconcile(request.draftId, { by: 'omar', outcome: 'did_not_happen' }),
    ]);

    expect(answers.map(({ outcome }) => outcome).sort()).toEqual(['AlreadySettled', 'accepted']);
    const { status } = await handle.result();
    expect(new Set(answers.map((answer) => answer.status))).toEqual(new Set([status]));
    const types = await mandate.recorded(request.run);
    expect(types.filter((type) => type === 'effect.reconciled')).toHaveLength(1);
  });

  it('outlasts a cancellation: its question is answered, and a person settles it', async () => {
    const request = to('/answer/500');
    const handle = await dispatchApproved(mandate.client, request);
    await becomes(handle, 'needs_reconciliation');
    await handle.cancel();

    const client = createMandate(mandate.client);
    const late = await client.decide(request.draftId, { by: 'ana', verdict: 'reject', reason: 'too late' });
    const settled = await client.reconcile(request.draftId, { by: 'olga', outcome: 'did_not_happen' });

    expect(late).toMatchObject({ outcome: 'AlreadyDecided', status: 'approved' });
    expect(settled).toMatchObject({ outcome: 'accepted', status: 'completed_with_error' });
    expect((await handle.result()).status).toBe('completed_with_error');
  });
});

describe('a draft without an approval', () => {
  it('does nothing when it was cancelled while people were asked, and withdraws the question', async () => {
    const request = to('/ok');
    const handle = await startDispatch(mandate.client, request);
    const requestId = await requestOf(handle);

    await handle.cancel();

    expect(await handle.result()).toMatchObject({ status: 'cancelled' });
    expect(await createMandate(mandate.client).request(requestId)).toMatchObject({ status: 'cancelled' });
    expect(receiver.count(request.draftId)).toBe(0);
  });

  it('does nothing if it was cancelled before people were asked', async () => {
    await mandate.rest();
    const request = to('/ok', { approval: 'none' });
    const handle = await startDispatch(mandate.client, request);

    await handle.cancel();
    await mandate.work();

    expect(await handle.result()).toMatchObject({ status: 'cancelled' });
    expect(receiver.count(request.draftId)).toBe(0);
  });

  it('never runs after its time, even when it was approved in time', async () => {
    await mandate.rest(['executor']);
    await withEnoughTime(async (ttlSeconds) => {
      const request = to('/ok', { ttlSeconds });

      const handle = await startDispatch(mandate.client, request);
      // On a slow machine, the draft expires before its approval, and is not deferred.
      await handle.signal('approve', 'ana').catch(() => undefined);

      expect(await handle.result()).toMatchObject({ status: 'expired' });
      const [deferred] = await mandate.store.ledger.listEntries({ run: request.run, type: 'draft.deferred' });
      if (deferred === undefined) return false;
      await mandate.work();
      expect(receiver.count(request.draftId)).toBe(0);
      expect(await mandate.store.claims.get(request.draftId)).toBeUndefined();
      expect(deferred.body['reason']).toBe(
        'No executor started the action in time. Start an executor with: mandate worker --roles executor',
      );
      return true;
    });
  });

  it('is not started at all on malformed input', async () => {
    const request = to('/ok', { draftId: 'short' });

    const handle = await startDispatch(mandate.client, request);

    await expect(handle.result()).rejects.toMatchObject({
      cause: { type: 'InvalidInput', message: expect.stringMatching(/draftId/) },
    });
  });
});

describe('a draft whose workflow is started again after its end', () => {
  it('has no second effect, and lends its id to no other action', async () => {
    const request = to('/ok', { approval: 'none' });
    const first = await (await startDispatch(mandate.client, request)).result();

    const again = await (await startDispatch(mandate.client, request)).result();
    const other = { ...request, action: { ...request.action, payload: { body: 'something else' } } };
    const another = await startDispatch(mandate.client, other);

    expect(again.receipt).toEqual(first.receipt);
    await expect(another.result()).rejects.toMatchObject({ cause: { type: 'InvalidInput' } });
    expect(receiver.count(request.draftId)).toBe(1);
    expect(await mandate.verifyLedger()).toMatchObject({ ok: true });
  });
});

it('no delivery of this file was badly signed', () => {
  expect(receiver.forged).toBe(0);
});
