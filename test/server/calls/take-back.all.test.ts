import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createDirectSender } from '../../../src/activities/order/direct-orders.ts';
import { tryRecordingWorkflowEnd } from '../../../src/activities/recovery/record-end.ts';
import { takeBack } from '../../../src/activities/order/take-back.ts';
import type { ToolCallInput } from '../../../src/contract/call/call.ts';
import { actionWorkflowId } from '../../../src/contract/ids.ts';
import { unappliedAnswer, type OrderSender } from '../../../src/contract/orders.ts';
import { createEmptyChanges } from '../../../src/policy/approval/request-state.ts';
import { NO_ANSWER } from '../../../src/store/approval/requests.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { describeOnSharedDatabases } from '../../support/databases.ts';
import { until } from '../../support/until.ts';

describeOnSharedDatabases('taking an approval back', (useDatabase) => {
  let world: CallWorld;
  beforeAll(async () => {
    world = await CallWorld.start({ rules: 'approvers: [ana, ben]', env: await useDatabase() });
  });
  afterAll(() => world.stop());

  async function approvedCall(): Promise<{ call: ToolCallInput; requestId: string }> {
    const call = { session: randomUUID(), tool: 'refund', input: { amount: 90 } };
    const { id: requestId = '' } = await world.call(call);
    await castVote(world.client, requestId, { by: 'ana', verdict: 'approve' });
    return { call, requestId };
  }

  it('gives the agent a rejection, which the same person can lift', async () => {
    const { call, requestId } = await approvedCall();

    expect(await world.client.takeBack({ requestId, by: 'ben' })).toMatchObject({ outcome: 'NotAnApprover' });
    const answer = await world.client.takeBack({ requestId, by: 'ana', reason: 'wrong customer' });
    expect(answer).toMatchObject({ outcome: 'accepted' });
    expect(await world.client.takeBack({ requestId, by: 'ana' })).toMatchObject({ outcome: 'unchanged' });
    expect(await world.call(call)).toMatchObject({
      status: 'rejected',
      message: expect.stringContaining('ana: the approval was taken back: wrong customer'),
    });
    const run = `session/support/${call.session}`;
    expect(await world.mandate.store.ledger.listEntries({ run, type: 'approval.taken_back' })).toMatchObject([
      { body: { requestId, by: 'ana', reason: 'wrong customer' } },
    ]);
    expect(await world.mandate.store.notifications.listAbout(requestId)).not.toContainEqual(
      expect.objectContaining({ class: 'effect_refused' }),
    );
    expect((await world.client.takeBack({ requestId: 'nope', by: 'ana' })).message).toContain('not found');
    await world.client.askAgain(requestId, { by: 'ana' });
    expect(await world.call(call)).toMatchObject({ status: 'waiting' });
  });

  it('is refused after the claim, and never succeeds together with one', async () => {
    const claimed = await approvedCall();
    await world.call(claimed.call);
    expect(await world.client.takeBack({ requestId: claimed.requestId, by: 'ana' })).toMatchObject({
      outcome: 'TooLate',
    });

    for (const delayMs of [0, 5, 15, 40]) {
      const { call, requestId } = await approvedCall();
      const order = { requestId, orderId: randomUUID(), by: 'ana', time: new Date().toISOString() };
      const [{ status }, { outcome }] = await Promise.all([
        world.call(call),
        new Promise((resolve) => setTimeout(resolve, delayMs)).then(() => takeBack(order, world.mandate.store)),
      ]);
      expect(['run TooLate', 'rejected accepted']).toContain(`${status} ${outcome}`);
    }
  });

  it('holds while no worker answers', async () => {
    const { call, requestId } = await approvedCall();
    const { store } = world.mandate;
    const isRejected = async (): Promise<boolean> =>
      (await store.requests.get(requestId))?.state.draft?.status === 'rejected';
    const absent: OrderSender = {
      operate: () => Promise.reject(new Error('No run takes part.')),
      send: (name) => until('the rejection', isRejected).then(() => unappliedAnswer(name, 'Recorded', 'No worker.')),
    };
    const sender = createDirectSender(
      { connect: (work) => work(absent), tellRun: async () => undefined },
      { store, trustNamespace: true, operators: undefined },
    );

    const answer = await sender.send('takeBack', { requestId, by: 'ana' });
    expect(answer).toMatchObject({ outcome: 'Recorded', message: expect.stringContaining('Took back') });
    expect(await world.call(call)).toMatchObject({ status: 'rejected' });
  });

  it('is restored from Temporal into a database that still has the approval', async () => {
    const { call, requestId } = await approvedCall();
    const { store, client } = world.mandate;
    const backup = await store.requests.get(requestId);
    await world.client.takeBack({ requestId, by: 'ana', reason: 'fraud' });
    await client.workflow.getHandle(actionWorkflowId(requestId)).result();
    await world.client.askAgain(requestId, { by: 'ana' });
    await store.requests.updateRequest({ id: requestId, call: 'set back', nowMs: Date.now() }, () => ({
      ...NO_ANSWER,
      ...(backup && { state: backup.state, changes: createEmptyChanges() }),
    }));

    const limits = { limits: undefined, perAgent: undefined };
    await tryRecordingWorkflowEnd(actionWorkflowId(requestId), { workflows: client.workflow, store, limits });
    expect(await world.call(call)).toMatchObject({ status: 'rejected', message: expect.stringContaining('fraud') });
  });
});
