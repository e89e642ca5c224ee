import { Client, Connection } from '@temporalio/client';
import { expect, it } from 'vitest';
import { createMandate } from '../../src/client.ts';
import { startCutProxy } from '../support/cut-proxy.ts';
import { startMandate } from '../support/mandate.ts';

it('reports within seconds that an order has not reached the Temporal server', async () => {
  const there = await startMandate({ roles: [] });
  const proxy = await startCutProxy(there.address);
  const connection = await Connection.connect({ address: proxy.address });
  const client = new Client({ connection, namespace: there.namespace });
  const withDeadline = client.withDeadline.bind(client);
  const waitsMs: number[] = [];
  client.withDeadline = (deadline, request) => {
    waitsMs.push(Number(deadline) - Date.now());
    return withDeadline(deadline, request);
  };
  const mandate = createMandate(client);
  proxy.cut();

  await expect(mandate.orderAll({ order: 'stop', by: 'ada', reason: 'a fire' })).rejects.toMatchObject({
    type: 'Unavailable',
    message: expect.stringMatching(/^The Temporal server is not responding\./) as string,
  });

  expect(waitsMs).toHaveLength(1);
  expect(waitsMs[0]).toBeLessThanOrEqual(5_000);
  await connection.close();
  await proxy.close();
  await there.stop();
});
