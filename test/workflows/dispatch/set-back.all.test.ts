import { randomUUID } from 'node:crypto';
import path from 'node:path';
import type { WorkflowExecutionInfo } from '@temporalio/client';
import Sqlite from 'libsql';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { acceptLostWorkflows, type AcceptedWorkflow } from '../../../src/worker/accept-lost.ts';
import { guardAgainstLoss, findWorkflowsLostFromStore } from '../../../src/activities/recovery/compare.ts';
import { tryRecordingWorkflowEnd } from '../../../src/activities/recovery/record-end.ts';
import { createMandate } from '../../../src/client.ts';
import { runWorkflowId } from '../../../src/contract/ids.ts';
import type { DispatchRequest } from '../../../src/contract/dispatch/dispatch.ts';
import { startEndingOrphanedWork } from '../../../src/worker/orphan-sweep.ts';
import type { BackgroundTask } from '../../../src/worker/role-worker.ts';
import { backUp, type Backup } from '../../support/backup.ts';
import { openSharedStore } from '../../support/databases.ts';
import {
  aDispatch,
  approve,
  outcomeOf,
  requestOf,
  startDispatch,
  type DispatchHandle,
} from '../../support/dispatches.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { anAgentStage, aRunRequest } from '../../support/pipelines.ts';
import { startReceiver, type Receiver } from '../../support/receiver.ts';
import { tokenFor } from '../../support/tokens.ts';
import { until, within } from '../../support/until.ts';

let mandate: Mandate;
let receiver: Receiver;
let sweep: BackgroundTask;
beforeAll(async () => {
  receiver = await startReceiver();
  mandate = await startMandate({ env: receiver.env });
  // The age of a database is that of its last ledger entry, which must follow the first mark in Temporal.
  await guardAgainstLoss({ workflows: mandate.client.workflow, store: mandate.store });
  await tokenFor(mandate.store, 'olga');
  sweep = startEndingOrphanedWork({
    workflows: mandate.client.workflow,
    store: mandate.store,
    everyMs: 500,
    onTrouble: (trouble) => troubles.push(trouble),
  });
});
const troubles: unknown[] = [];
afterEach(async () => {
  vi.useRealTimers();
  await startAgain();
});
afterAll(async () => {
  await sweep.stop();
  await mandate.stop();
  await receiver.close();
});

/** Accepts the lost outcomes and resumes everything, as an operator does. */
async function startAgain(): Promise<AcceptedWorkflow[]> {
  const { client, store } = mandate;
  const deps = { workflows: client.workflow, store, limits: { limits: undefined, perAgent: undefined } };
  await guardAgainstLoss(deps);
  const accepted = await acceptLostWorkflows(deps);
  while ((await store.globalStops.getGlobalStop()) !== undefined) {
    const orderId = randomUUID();
    await store.globalStops.resumeNextStep({ orderId, by: 'olga', reason: 'accepted', time: new Date().toISOString() });
  }
  return accepted;
}

const backUpNow = (): Backup => backUp(path.join(mandate.folder, 'mandate.db'));

/** The time of the backup, for an action whose database is restored during its effect. */
const MOMENTS = ['before its request', 'while people were asked', 'after its approval'] as const;

async function setBackDuring(
  answer: string,
  moment: (typeof MOMENTS)[number],
): Promise<{ readonly handle: DispatchHandle; readonly request: DispatchRequest }> {
  const request = aDispatch(`${receiver.url}${answer}`);
  let backup = backUpNow();
  const handle = await startDispatch(mandate.client, request);
  await requestOf(handle);
  if (moment !== 'before its request') backup = backUpNow();
  if (moment === 'after its approval') await mandate.rest(['executor']);
  await approve(mandate.client, handle);
  if (moment === 'after its approval') {
    await until('its approval', async () => (await outcomeOf(handle)).status === 'approved');
    backup = backUpNow();
    await mandate.work(['executor']);
  }
  await until('the delivery', () => receiver.count(request.draftId) === 1);
  backup.restore();
  return { handle, request };
}

describe.each(MOMENTS)('a database that is set back, to a moment %s, while an effect is under way', (moment) => {
  it('gets the outcome that the attempt knows, with the claim', async () => {
    const { handle, request } = await setBackDuring('/slow/1500', moment);

    expect(await handle.result()).toMatchObject({ status: 'completed', result: 'executed' });
    expect(await outcomeOf(handle)).toMatchObject({ status: 'completed', receipt: { status: 200 } });
    expect(await mandate.store.claims.get(request.draftId)).toMatchObject({ settlement: { outcome: 'completed' } });
    expect((await mandate.recorded(request.run)).slice(-2)).toEqual(['effect.claimed', 'effect.settled']);
    expect(receiver.count(request.draftId)).toBe(1);
    expect(await mandate.verifyLedger()).toMatchObject({ ok: true });
  });

  it('ends a request with an unknown outcome as RequestLost, and notifies operators', async () => {
    const { handle, request } = await setBackDuring('/slow-500/1500', moment);

    await expect(handle.result()).rejects.toMatchObject({ cause: { type: 'RequestLost' } });
    expect(receiver.count(request.draftId)).toBe(1);
    const alerts = (await mandate.store.notifications.listAbout(request.draftId)).filter(
      (each) => each.class === 'effect_refused',
    );
    expect(alerts).toMatchObject([{ message: expect.stringContaining('restored from a backup') }]);
  });
});

it("doesn't take a lost claim for no claim when a message has raised the row to the claim's version", async () => {
  const { handle, request } = await setBackDuring('/slow-500/3000', 'after its approval');

  await handle.signal('goOn');

  await expect(within('the end', handle.result())).rejects.toMatchObject({ cause: { type: 'RequestLost' } });
  expect((await mandate.store.requests.get(request.draftId))?.state.draft?.status).toBe('needs_reconciliation');
  expect(receiver.count(request.draftId)).toBe(1);
});

it('restores the end of a run that changes at the same time', async () => {
  const client = createMandate(mandate.client);
  const { runId } = await client.start(aRunRequest([anAgentStage()]));
  await client.result(runId);
  const database = new Sqlite(path.join(mandate.folder, 'mandate.db'), { timeout: 5_000 });
  database.exec(`update runs set status = 'running', ended_at = null where id = '${runId}'`);
  database.close();
  const { store } = mandate;
  const readBeforeChange = async (id: string) => {
    const run = await store.runs.get(id);
    return run && { ...run, version: run.version - 1 };
  };

  const isRecorded = await tryRecordingWorkflowEnd(runWorkflowId(runId), {
    workflows: mandate.client.workflow,
    store: { ...store, runs: { ...store.runs, get: readBeforeChange } },
    limits: { limits: undefined, perAgent: undefined },
  });

  expect(isRecorded).toBe(true);
  expect((await store.runs.get(runId))?.status).toBe('completed');
});

it('a database that has everything is never taken for one that was set back', async () => {
  const handles = await Promise.all(
    Array.from({ length: 5 }, () =>
      startDispatch(mandate.client, aDispatch(`${receiver.url}/ok`, { approval: 'none' })),
    ),
  );
  await Promise.all(handles.map((handle) => handle.result()));

  await guardAgainstLoss({ workflows: mandate.client.workflow, store: mandate.store });

  expect(await mandate.store.recovery.listUnacceptedLostWorkflows()).toEqual([]);
  expect(await mandate.store.globalStops.getGlobalStop()).toBeUndefined();
  expect(await mandate.store.ledger.listEntries({ type: 'gap.opened' })).toEqual([]);
  expect(troubles).toEqual([]);
});

it('ignores workflows that another database in the namespace has recorded', async () => {
  const other = await openSharedStore();
  try {
    await tokenFor(other.store, 'ana');
    const comparison = { workflows: mandate.client.workflow, store: other.store };
    const ended = await startDispatch(mandate.client, aDispatch(`${receiver.url}/ok`, { approval: 'none' }));
    await ended.result();
    const running = await startDispatch(mandate.client, aDispatch(`${receiver.url}/ok`));
    await requestOf(running);
    const listed = async (): Promise<WorkflowExecutionInfo[]> => {
      const all: WorkflowExecutionInfo[] = [];
      for await (const each of mandate.client.workflow.list({ query: 'WorkflowType = "action"' })) all.push(each);
      return all;
    };
    const ids = [ended.workflowId, running.workflowId];
    await until('both being listed', async () => {
      const infos = await listed();
      return ids.every((id) => infos.some(({ workflowId }) => workflowId === id));
    });

    await guardAgainstLoss(comparison);

    expect(await other.store.recovery.listUnacceptedLostWorkflows()).toEqual([]);
    expect(await other.store.globalStops.getGlobalStop()).toBeUndefined();
    expect(await findWorkflowsLostFromStore(await listed(), comparison)).toEqual([]);
    await running.cancel();
  } finally {
    await other.close();
  }
});

it('a workflow that was deleted while it is still listed keeps no worker from its work', async () => {
  const handle = await startDispatch(mandate.client, aDispatch(`${receiver.url}/ok`, { approval: 'none' }));
  await handle.result();
  const { raw: _raw, ...ended } = await handle.describe();
  const listed = { ...ended, raw: {}, workflowId: 'action/deleted', runId: randomUUID() };

  expect(
    await findWorkflowsLostFromStore([listed], { workflows: mandate.client.workflow, store: mandate.store }),
  ).toEqual([]);
});
