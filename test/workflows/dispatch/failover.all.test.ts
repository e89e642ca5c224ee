import path from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { guardAgainstLoss } from '../../../src/activities/recovery/compare.ts';
import type { DispatchRequest } from '../../../src/contract/dispatch/dispatch.ts';
import { acceptLostWorkflows } from '../../../src/worker/accept-lost.ts';
import { backUp, type Backup } from '../../support/backup.ts';
import {
  aDispatch,
  approve,
  dispatchApproved,
  outcomeOf,
  requestOf,
  startDispatch,
  type DispatchHandle,
} from '../../support/dispatches.ts';
import { closeGap, resumeEverything } from '../../support/gap.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { startReceiver, type Receiver } from '../../support/receiver.ts';
import { reset, resetPoints } from '../../support/resets.ts';
import { until } from '../../support/until.ts';

// If the worker's sweep happens to notice the failover first, it holds the action before its claim.
const NEEDS_OPERATOR = ['needs_reconciliation', 'held'];

let mandate: Mandate;
let receiver: Receiver;
const getDeps = () => ({
  workflows: mandate.client.workflow,
  store: mandate.store,
  limits: { limits: undefined, perAgent: undefined },
});
const aWebhook = (answer: string): DispatchRequest => aDispatch(`${receiver.url}${answer}`);
const backUpNow = (): Backup => backUp(path.join(mandate.folder, 'mandate.db'));

beforeAll(async () => {
  receiver = await startReceiver();
  mandate = await startMandate({ env: receiver.env });
  // A database without a ledger counts as new.
  await (await dispatchApproved(mandate.client, aWebhook('/ok'))).result();
  await guardAgainstLoss(getDeps());
});
afterAll(async () => {
  await mandate.stop();
  await receiver.close();
});

/** Lifts the stop without recovering anything, as if no process had noticed the failover yet. */
async function failOver(backup: Backup): Promise<void> {
  backup.restore();
  await until('the failover being noticed', () => mandate.store.recovery.guardLedger().then(() => true));
  // An unsettled loss would hold the action before its claim, which is what these tests are about.
  const loss = await mandate.store.gaps.getLoss();
  if (loss !== undefined) await mandate.store.gaps.settleLoss(loss, undefined);
  await resumeEverything(mandate.store);
}

async function resetToStart(handle: DispatchHandle, runId: string): Promise<void> {
  const [first = 0] = await resetPoints(mandate.client.workflow.getHandle(handle.workflowId, runId));
  await reset(mandate, handle, runId, first);
}

/** Returns once the action has either ended or needs an operator. */
async function readEnding(handle: DispatchHandle): Promise<string> {
  const id = handle.workflowId.slice('action/'.length);
  return until('an ending', async () => {
    // The worker's sweep may notice the failover at any time, and its stop would hide a second effect.
    await resumeEverything(mandate.store);
    const { status = 'pending', restoredFrom } = (await mandate.store.requests.get(id))?.state.draft ?? {};
    if (status === 'approved' && restoredFrom !== undefined) return 'held';
    return !['pending', 'approved', 'executing'].includes(status) && status;
  });
}

/** Starts and approves an action, and returns a backup from before its request or before its approval. */
async function startWithBackup(request: DispatchRequest, lacks: string) {
  const before = backUpNow();
  const handle = await startDispatch(mandate.client, request);
  await requestOf(handle);
  const backup = lacks === 'request' ? before : backUpNow();
  await approve(mandate.client, handle);
  return { handle, backup, runId: (await handle.describe()).runId };
}

describe.each(['request', 'claim'])('an action without a key whose %s a failover has lost', (lacks) => {
  it.each([
    { answer: '/ok', status: 'completed' },
    { answer: '/cut', status: 'needs_reconciliation' },
  ] as const)('waits for an operator after each reset, if it was $status', async ({ answer, status }) => {
    const request = aWebhook(answer);
    const { handle, backup, runId } = await startWithBackup(request, lacks);
    expect(await readEnding(handle)).toBe(status);
    if (status === 'completed') await handle.result();

    for (let resets = 0; resets < 2; resets += 1) {
      await failOver(backup);
      await resetToStart(handle, runId);

      expect(await readEnding(handle)).toBeOneOf(NEEDS_OPERATOR);
      expect(receiver.count(request.draftId)).toBe(1);
    }
  });
});

it("doesn't repeat a lost action whose workflow a client starts again", async () => {
  const request = aWebhook('/ok');
  const { handle, backup } = await startWithBackup(request, 'request');
  expect(await readEnding(handle)).toBe('completed');
  await handle.result();

  await failOver(backup);
  const again = await dispatchApproved(mandate.client, request);

  expect(await readEnding(again)).toBeOneOf(NEEDS_OPERATOR);
  expect(receiver.count(request.draftId)).toBe(1);
});

it('executes an action that had not started, after a failover and a reset', async () => {
  const backup = backUpNow();
  const request = aWebhook('/ok');
  const handle = await startDispatch(mandate.client, request);
  await requestOf(handle);

  await failOver(backup);
  await resetToStart(handle, (await handle.describe()).runId);
  await approve(mandate.client, handle);

  expect(await readEnding(handle)).toBe('completed');
  expect(receiver.count(request.draftId)).toBe(1);
});

it('recovers an unfinished action without a key as an unknown outcome', async () => {
  const request = aWebhook('/cut');
  const { handle, backup } = await startWithBackup(request, 'request');
  await readEnding(handle);

  await failOver(backup);
  await until('the lost claim', async () => {
    await guardAgainstLoss(getDeps());
    return (await mandate.store.recovery.listUnacceptedLostWorkflows()).some(({ id }) => id.endsWith(request.draftId));
  });
  await acceptLostWorkflows(getDeps());
  await closeGap(mandate.store);

  expect(await outcomeOf(handle)).toMatchObject({ status: 'needs_reconciliation' });
  expect(await mandate.verifyLedger()).toMatchObject({ ok: true });
});
