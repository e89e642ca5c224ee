import { Client, Connection } from '@temporalio/client';
import { expect, it } from 'vitest';
import { createMandate } from '../../src/client.ts';
import { startCutProxy } from '../support/cut-proxy.ts';
import { startMandate } from '../support/mandate.ts';

it('reports within seconds that an order has not reached the Temporal server', async () => {
  const there = await startMandate({ roles: ['worker'] });
  const proxy = await startCutProxy(there.address);
  const connection = await Connection.connect({ address: proxy.address });
  const mandate = createMandate(new Client({ connection, namespace: there.namespace }));
  proxy.cut();

  const sentAt = performance.now();
  await expect(mandate.orderAll({ order: 'stop', by: 'ada', reason: 'a fire' })).rejects.toMatchObject({
    type: 'Unavailable',
    message: expect.stringMatching(/^The Temporal server does not answer\./) as string,
  });

  expect(performance.now() - sentAt).toBeLessThan(12_000);
  await connection.close();
  await proxy.close();
  await there.stop();
});
