import { beforeEach, expect, it } from 'vitest';
import { createDirectSender } from '../../../src/activities/order/direct-orders.ts';
import { proveOrder } from '../../../src/client.ts';
import { createOrders, type Orders } from '../../../src/client/orders.ts';
import type { OrderSender } from '../../../src/contract/orders.ts';
import type { Store } from '../../../src/store/open.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { aGate, aRunRequest } from '../../support/pipelines.ts';
import { RunOnStore } from '../../support/run-on-store.ts';
import { tokenFor } from '../../support/tokens.ts';
import { until } from '../../support/until.ts';

describeOnEachDatabase('orders in a process that has the database', (fresh) => {
  let store: Store;
  let token: string;
  beforeEach(async () => {
    store = await openFresh(fresh);
    token = await tokenFor(store, 'olga');
  });

  /** Returns orders whose workers give this answer to everything. */
  function ordersWith(answer: () => Promise<object>): Orders {
    const sender = { send: answer, operate: answer } as OrderSender;
    const workers = {
      connect: <T>(work: (to: OrderSender) => Promise<T>) => work(sender),
      tellRun: () => Promise.resolve(),
    };
    return createOrders(createDirectSender(workers, { store, trustNamespace: false, operators: undefined }), { token });
  }

  it('reports a revocation as accepted if a slow worker finds it in the database', async () => {
    const orders = ordersWith(async () => {
      await until('the revocation', async () => (await store.trust.get('packer')).revocation);
      return { outcome: 'unchanged', message: 'It was revoked.', goesOn: [] };
    });

    const answer = await orders.orderAgent({ agent: 'packer', order: 'revoke', reason: 'it went astray' });

    expect(answer).toMatchObject({ outcome: 'accepted' });
  });

  it('leaves a pause with a used proof to the workflow, which repeats its first answer', async () => {
    await new RunOnStore(store, 'r1').open(aRunRequest([aGate()]));
    const pause = proveOrder(token, 'r1', { order: 'pause' });
    const first = { outcome: 'accepted', status: 'paused', message: 'Paused.', goesOn: [] };
    await store.proofs.answerOnce(pause.proof, 'r1', () => Promise.resolve(first));

    expect(await ordersWith(() => Promise.resolve(first)).operate('r1', pause)).toEqual(first);
    expect(await store.pauses.list()).toEqual([]);
  });
});
