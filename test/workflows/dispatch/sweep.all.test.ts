import Sqlite from 'libsql';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createMandate } from '../../../src/client.ts';
import type { DispatchRequest } from '../../../src/contract/dispatch/dispatch.ts';
import { startEndingOrphanedWork } from '../../../src/worker/orphan-sweep.ts';
import type { BackgroundTask } from '../../../src/worker/role-worker.ts';
import {
  aDispatch,
  becomes,
  outcomeOf,
  reconcile,
  requestOf,
  startDispatch,
  type DispatchHandle,
} from '../../support/dispatches.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { startReceiver, type Receiver } from '../../support/receiver.ts';
import { until } from '../../support/until.ts';

let mandate: Mandate;
let receiver: Receiver;
let sweeps: BackgroundTask[] = [];
const troubles: unknown[] = [];
beforeAll(async () => {
  receiver = await startReceiver();
  mandate = await startMandate({ env: receiver.env });
  // Two sweeps, as with two workers.
  sweeps = [sweep(), sweep()];
});
afterAll(async () => {
  for (const each of sweeps) await each.stop();
  await mandate.stop();
  await receiver.close();
});

function sweep(store = mandate.store): BackgroundTask {
  const { client } = mandate;
  return startEndingOrphanedWork({
    workflows: client.workflow,
    store,
    everyMs: 500,
    onTrouble: (trouble) => troubles.push(trouble),
  });
}

const to = (path: string, overrides: Partial<DispatchRequest> = {}): Promise<DispatchHandle> =>
  startDispatch(mandate.client, aDispatch(`${receiver.url}${path}`, { approval: 'none', ...overrides }));

const idOf = ({ workflowId }: DispatchHandle): string => workflowId.slice('action/'.length);

async function takenUp(handle: DispatchHandle): Promise<DispatchHandle> {
  const current = mandate.client.workflow.getHandle(handle.workflowId) as DispatchHandle;
  await until('it being taken up', async () => (await current.describe()).status.name === 'RUNNING');
  return current;
}

describe('an action whose workflow was terminated', () => {
  it('ends when people were still asked about it, and the question is withdrawn', async () => {
    const handle = await to('/ok', { approval: { approvers: [{ id: 'ana' }] } });
    const requestId = await requestOf(handle);

    await handle.terminate('an operator ended it');

    expect(await becomes(handle, 'cancelled')).toMatchObject({
      error: expect.stringMatching(/before its action started/),
    });
    expect(await createMandate(mandate.client).request(requestId)).toMatchObject({ status: 'cancelled' });
  });

  it('ends when it was approved and not claimed yet', async () => {
    await mandate.rest(['executor']);
    const handle = await to('/ok');
    await becomes(handle, 'approved');

    await handle.terminate('an operator ended it');
    await becomes(handle, 'cancelled');
    await mandate.work(['executor']);

    expect(await mandate.store.claims.get(idOf(handle))).toBeUndefined();
    expect(receiver.count(idOf(handle))).toBe(0);
  });

  it('ends with its true outcome if it was being executed, because the attempt continues', async () => {
    const handle = await to('/hold');
    await until('the start of the effect', () => receiver.count(idOf(handle)) === 1);

    await handle.terminate('an operator ended it');
    await takenUp(handle);
    receiver.release();

    expect(await becomes(handle, 'completed')).toMatchObject({ result: 'executed' });
    expect(receiver.count(idOf(handle))).toBe(1);
    expect(await mandate.recorded((await outcomeOf(handle)).run)).not.toContain('effect.unknown');
  });

  it('stays listed, and is settled by a person, when its outcome was unknown', async () => {
    const handle = await to('/answer/500');
    await becomes(handle, 'needs_reconciliation');

    await handle.terminate('an operator ended it');
    const current = await takenUp(handle);

    const unknowns = await createMandate(mandate.client).unknowns();
    expect(unknowns.map(({ draftId }) => draftId)).toContain(idOf(handle));
    expect(await reconcile(current, 'happened')).toMatchObject({ outcome: 'accepted' });
    expect(await current.result()).toMatchObject({ status: 'completed' });
    expect(receiver.count(idOf(handle))).toBe(1);
  });
});

it('an action whose workflow was deleted ends, and one whose workflow runs is left alone, once all are compared', async () => {
  // Temporal terminates a workflow before it deletes it, and these sweeps could catch it in between.
  for (const each of sweeps.splice(0)) await each.stop();
  const asked = { approval: { approvers: [{ id: 'ana' }] } };
  const [deleted, running] = [await to('/ok', asked), await to('/ok', asked)];
  for (const each of [deleted, running]) await requestOf(each);
  const query = `WorkflowId = "${deleted.workflowId}"`;
  const gone = async (): Promise<boolean> => (await mandate.client.workflow.count(query)).count === 0;
  // A workflow that isn't listed yet would seem to be gone already.
  await until('the workflow being listed', async () => !(await gone()));
  const { workflowService, options } = mandate.client;
  await workflowService.deleteWorkflowExecution({
    namespace: options.namespace,
    workflowExecution: { workflowId: deleted.workflowId },
  });
  await until('the workflow being deleted', gone);
  // The server lists a workflow with a short delay, so younger requests are ignored.
  const database = new Sqlite(join(mandate.folder, 'mandate.db'), { timeout: 5_000 });
  const age = database.prepare('update requests set created_at = ? where id = ?');
  for (const each of [deleted, running]) age.run('2026-01-01', idOf(each));
  database.close();

  // The first look finds an older version, as if an agent had changed the request at that moment.
  const { requests } = mandate.store;
  let looks = 0;
  const get: typeof requests.get = async (id) => {
    const stored = await requests.get(id);
    const isFirst = id === idOf(deleted) && (looks += 1) === 1;
    return stored && isFirst ? { ...stored, version: stored.version - 1 } : stored;
  };
  const comparing = sweep({ ...mandate.store, requests: { ...requests, get } });
  const ended = await becomes(deleted, 'cancelled');
  // It finishes its current page.
  await comparing.stop();

  expect([ended, looks]).toMatchObject([{ requestId: idOf(deleted) }, 2]);
  expect(await outcomeOf(running)).toMatchObject({ status: 'pending' });
  expect(troubles).toEqual([]);
});
