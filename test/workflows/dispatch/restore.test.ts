import path from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { acceptLostWorkflows } from '../../../src/activities/recovery/accept-lost.ts';
import { createMandate } from '../../../src/client.ts';
import { startEndingOrphanedWork } from '../../../src/worker/orphan-sweep.ts';
import type { BackgroundTask } from '../../../src/worker/role-worker.ts';
import { NO_LIMITS } from '../../store/facts.ts';
import { backUp } from '../../support/backup.ts';
import { aDispatch, becomes, outcomeOf, reconcile, requestOf, startDispatch } from '../../support/dispatches.ts';
import { startMandate } from '../../support/mandate.ts';
import type { Mandate } from '../../support/mandate.ts';
import { startReceiver } from '../../support/receiver.ts';
import type { Receiver } from '../../support/receiver.ts';
import { until } from '../../support/until.ts';

let mandate: Mandate;
let receiver: Receiver;
let sweep: BackgroundTask;
beforeAll(async () => {
  receiver = await startReceiver();
  mandate = await startMandate({ env: receiver.env, roles: ['worker', 'executor'] });
  const { client, store } = mandate;
  sweep = startEndingOrphanedWork({ workflows: client.workflow, store, everyMs: 300, onTrouble: () => undefined });
});
afterAll(async () => {
  await sweep.stop();
  await mandate.stop();
  await receiver.close();
});

describe('an action whose workflow was terminated', () => {
  it('ends when people were still asked about it, and the question is withdrawn', async () => {
    const handle = await startDispatch(mandate.client, aDispatch(`${receiver.url}/ok`));
    const requestId = await requestOf(handle);

    await handle.terminate('an operator ended it');

    expect(await becomes(handle, 'cancelled')).toMatchObject({
      error: expect.stringMatching(/before its action started/),
    });
    expect(await createMandate(mandate.client).request(requestId)).toMatchObject({ status: 'cancelled' });
  });

  it('stays listed, and is settled by a person, when its outcome was unknown', async () => {
    const request = aDispatch(`${receiver.url}/answer/500`, { approval: 'none' });
    const handle = await startDispatch(mandate.client, request);
    await becomes(handle, 'needs_reconciliation');

    await handle.terminate('an operator ended it');
    const current = mandate.client.workflow.getHandle(handle.workflowId) as typeof handle;
    await until('a new execution', async () => (await current.describe()).status.name === 'RUNNING');

    expect(await createMandate(mandate.client).unknowns()).toMatchObject([{ draftId: request.draftId }]);
    expect(await reconcile(current, 'happened')).toMatchObject({ outcome: 'accepted' });
    expect(await current.result()).toMatchObject({ status: 'completed' });
    expect(receiver.count(request.draftId)).toBe(1);
  });
});

// It comes last, because it leaves everything stopped.
it('stops everything after a restore that has lost an effect, and gets its outcome back from Temporal', async () => {
  const { client, store, folder } = mandate;
  const request = aDispatch(`${receiver.url}/ok`);
  const handle = await startDispatch(client, request);
  await requestOf(handle);
  const backup = backUp(path.join(folder, 'mandate.db'));
  await handle.signal('approve', 'ana');
  const { receipt } = await handle.result();

  backup.restore();
  await until('the lost workflow', async () => (await store.recovery.listUnacceptedLostWorkflows()).length > 0);
  expect(await until('the stop', () => store.globalStops.getGlobalStop())).toMatchObject({ by: 'mandate' });
  await acceptLostWorkflows({ workflows: client.workflow, store, limits: NO_LIMITS });

  expect(await outcomeOf(handle)).toMatchObject({ status: 'completed', receipt });
  expect(await (await startDispatch(client, request)).result()).toMatchObject({ status: 'completed' });
  expect(receiver.count(request.draftId)).toBe(1);
});
