import { Connection } from '@temporalio/client';
import { afterAll, beforeAll, expect, inject, it } from 'vitest';
import { createMandate } from '../../../src/client.ts';
import { registerSearchAttributes } from '../../../src/temporal/registration.ts';
import { SEARCH_ATTRIBUTES } from '../../../src/contract/ids.ts';
import { decideWith } from '../../support/ask.ts';
import { describeOnPostgresql } from '../../support/databases.ts';
import { aDispatch, approve, becomes, reconcile, requestOf, startDispatch } from '../../support/dispatches.ts';
import { openMandate } from '../../support/open-mandate.ts';
import { startProductionServer, type ProductionServer } from '../../support/production-server.ts';
import { startReceiver, type Receiver } from '../../support/receiver.ts';

describeOnPostgresql("Mandate on Temporal's production server", (fresh) => {
  let server: ProductionServer;
  let receiver: Receiver;
  beforeAll(async () => {
    server = await startProductionServer();
    const connection = await Connection.connect({ address: server.address });
    await registerSearchAttributes(connection, server.namespace, SEARCH_ATTRIBUTES);
    await connection.close();
    receiver = await startReceiver();
  }, 2_700_000);
  afterAll(async () => {
    await receiver.close();
    await server.stop();
  });

  it('carries out an approved draft once, lists an unknown outcome, and keeps a ledger that verifies', async () => {
    const { location } = await fresh();
    if (!('url' in location)) throw new Error('not PostgreSQL');
    const where = { address: server.address, namespace: server.namespace, bundle: inject('workflowBundle') };
    const mandate = await openMandate(where, { env: { ...receiver.env, DATABASE_URL: location.url } });
    try {
      const request = aDispatch(`${receiver.url}/answer/503`);
      const handle = await startDispatch(mandate.client, request);
      await requestOf(handle);
      // Larger than a worker may answer. If the server passed it on, the request could no longer be decided.
      await expect(decideWith(mandate.client, handle, 3_000_000)).rejects.toThrow(/deadline exceeded|timed out/i);

      await approve(mandate.client, handle);
      await becomes(handle, 'needs_reconciliation');
      expect(await createMandate(mandate.client).unknowns()).toMatchObject([{ draftId: request.draftId }]);
      await reconcile(handle, 'happened', { url: receiver.url });

      expect(await handle.result()).toMatchObject({ status: 'completed', receipt: { settledBy: 'olga' } });
      expect(receiver.count(request.draftId)).toBe(1);
      expect(await mandate.verifyLedger()).toMatchObject({ ok: true });
      expect(mandate.store.kind).toBe('postgresql');
    } finally {
      await mandate.stop();
    }
  });
});
