import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, inject, it } from 'vitest';
import { createMandate } from '../../src/client.ts';
import { createRemoteMandate } from '../../src/client/remote.ts';
import { connectToTemporal } from '../../src/dev/connect.ts';
import { startPageServer } from '../../src/server/server.ts';
import { startCutProxy } from '../support/cut-proxy.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { tokenFor } from '../support/tokens.ts';

let mandate: Mandate;
beforeAll(async () => {
  mandate = await startMandate({ roles: [] });
});
afterAll(() => mandate.stop());

it('fails a request, and not the process, if its connection is closed between two tries', async () => {
  const proxy = await startCutProxy(inject('temporalAddress'));
  const temporal = await connectToTemporal({ address: proxy.address }, mandate.namespace);
  await proxy.close();
  const counting = temporal.client.workflow.count().catch((error: unknown) => error);
  await sleep(300);
  await temporal.close();

  expect(await counting).toMatchObject({ cause: { details: 'The connection was closed' } });
});

it('names Temporal as the cause when the API cannot reach it', async () => {
  const { store, namespace } = mandate;
  const proxy = await startCutProxy(inject('temporalAddress'));
  const temporal = await connectToTemporal({ address: proxy.address }, namespace);
  const options = { store, mandate: createMandate(temporal.client), operators: undefined, log: () => undefined };
  const server = await startPageServer({ ...options, cancelStandingApproval: async () => undefined }, '127.0.0.1', 0);
  const ana = createRemoteMandate({ url: server.localUrl, token: await tokenFor(store, 'ana') });
  proxy.cut();

  const errors = await Promise.all(
    [ana.decide('q1', { verdict: 'approve', digest: `sha256:${'5'.repeat(64)}` }), ana.schedules.show('nightly')].map(
      (call) => call.catch((error: unknown) => error),
    ),
  );

  await Promise.all([server.close(), temporal.close(), proxy.close()]);
  expect(errors).toMatchObject([
    { type: 'Unavailable', message: expect.stringMatching(/^The Temporal server .* was not recorded/) as string },
    { type: 'Unavailable', message: expect.stringMatching(/^The Temporal server/) as string },
  ]);
});
