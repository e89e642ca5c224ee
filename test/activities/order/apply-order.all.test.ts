import type { Client } from '@temporalio/client';
import { beforeEach, expect, it } from 'vitest';
import { createOrderActivities, type OrderActivities } from '../../../src/activities/index.ts';
import { proveAgentOrder, proveStandstill } from '../../../src/client.ts';
import { signOrder, signProof } from '../../../src/client/prove-order.ts';
import type { Store } from '../../../src/store/open.ts';
import { createActivityEnvironment } from '../../support/activity-environment.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { tokenFor } from '../../support/tokens.ts';

describeOnEachDatabase('an order that had no effect', (fresh) => {
  let store: Store;
  let token: string;
  beforeEach(async () => {
    store = await openFresh(fresh);
    token = await tokenFor(store, 'olga');
  });

  /** Starts the activity alone, as any client can. */
  function order(name: keyof OrderActivities, given: unknown): Promise<unknown> {
    const activities = createOrderActivities({ store, trustNamespace: false, operators: undefined });
    return createActivityEnvironment({ scheduledTimestampMs: Date.now() }).run(() => activities[name](given));
  }

  it.each([
    ['orderAll', { order: 'start', reason: 'go on' }, { everything: true }, 'unchanged'],
    ['orderAgent', { agent: 'worker-1', order: 'reinstate', reason: 'it may' }, {}, 'unchanged'],
    // The request does not exist, which only an authenticated author learns.
    ['askAgain', { requestId: 'r1' }, { order: 'ask again' }, 'Invalid'],
  ] as const)('%s accepts the proof that released clients sign', async (name, fields, added, outcome) => {
    const given = { ...fields, orderId: 'o1' };
    const proof = signProof(token, { ...given, ...added } as Parameters<typeof signProof>[1]);

    expect(await order(name, { ...given, proof })).toMatchObject({ outcome });
    expect((await store.proofs.findAnswers([proof])).size).toBe(1);
    expect(await store.ledger.listEntries({ type: 'message.refused' })).toEqual([]);
  });

  it('is refused with the proof of another order that has the same fields', async () => {
    const given = signOrder(token, 'orderLimits', { order: 'pause', reason: 'a drill' });

    expect(await order('orderPause', given)).toMatchObject({ outcome: 'Invalid', changed: false });
    expect(await store.pauses.list()).toEqual([]);
  });

  it('cannot be replayed after everything was stopped', async () => {
    const early = proveStandstill(token, { order: 'start', reason: 'go on' });
    const first = await order('orderAll', early);
    await order('orderAll', proveStandstill(token, { order: 'stop', reason: 'a fire' }));

    expect(first).toMatchObject({ outcome: 'unchanged' });
    expect(await order('orderAll', early)).toEqual(first);
    expect((await store.globalStops.getGlobalStop())?.still).toEqual(['decisions', 'effects', 'runs']);
  });

  it('cannot be replayed after its agent was revoked', async () => {
    const early = proveAgentOrder(token, { agent: 'worker-1', order: 'reinstate', reason: 'it may' });
    const first = await order('orderAgent', early);
    await order('orderAgent', proveAgentOrder(token, { agent: 'worker-1', order: 'revoke', reason: 'it may not' }));

    expect(first).toMatchObject({ outcome: 'unchanged' });
    expect(await order('orderAgent', early)).toEqual(first);
    expect((await store.trust.get('worker-1')).revocation).toMatchObject({ by: 'olga' });
  });

  it('is recorded with the claimed name if it has no proof, and notifies operators once', async () => {
    for (const orderId of ['o1', 'o2', 'o3']) {
      const refused = await order('orderAll', { order: 'stop', orderId, by: 'eve', reason: 'for fun' });
      expect(refused).toMatchObject({ outcome: 'NotAnOperator' });
    }

    const entries = await store.ledger.listEntries({ type: 'message.refused' });
    expect(entries.map(({ body }) => body)).toMatchObject(
      Array.from({ length: 3 }, () => ({ message: 'stop', outcome: 'NotAnOperator' })),
    );
    const notices = await store.notifications.listAbout('operators');
    expect(notices).toHaveLength(3);
    expect(notices[0]).toMatchObject({ class: 'order_refused', severity: 'medium' });
    const later = new Date(Date.now() + 60_000).toISOString();
    expect(await store.notifications.listDueIds({ before: later, limit: 10 })).toEqual([notices[0]?.id]);
  });

  it('is recorded with the name of its author, if a token proves it', async () => {
    const activities = createOrderActivities({ store, trustNamespace: false, operators: [{ id: 'gus' }] });
    for (const given of [
      proveStandstill(token, { order: 'stop', reason: 'a fire' }),
      { order: 'stop', reason: 'a fire', orderId: 'claimed', by: 'gus' },
    ])
      await createActivityEnvironment({ scheduledTimestampMs: Date.now() }).run(() => activities.orderAll(given));

    const entries = await store.ledger.listEntries({ type: 'message.refused' });
    expect(entries.map(({ body }) => body['by'])).toEqual(['olga', undefined]);
    expect((await store.notifications.listAbout('operators'))[0]?.message).toContain('olga');
  });

  it('resumes after a stop although the clock of the Temporal server is slow', async () => {
    await order('orderAll', proveStandstill(token, { order: 'stop', reason: 'a fire' }));
    const slowNow = Date.now() - 60_000;
    const describe = (): Promise<object> => Promise.resolve({ lastStartedTime: new Date(slowNow) });
    const withAbortSignal = (_signal: AbortSignal, work: () => Promise<unknown>): Promise<unknown> => work();
    const client = { withAbortSignal, activity: { getHandle: () => ({ describe }) } } as unknown as Client;
    const activities = createOrderActivities({ store, trustNamespace: false, operators: undefined });

    const resumed = await createActivityEnvironment({ scheduledTimestampMs: slowNow }, { client }).run(() =>
      activities.orderAll(proveStandstill(token, { order: 'start', reason: 'go on' })),
    );

    expect(resumed).toMatchObject({ outcome: 'accepted' });
  });
});
