import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { getCopyId } from '../../../src/activities/recovery/claim-copies.ts';
import { guardAgainstLoss } from '../../../src/activities/recovery/compare.ts';
import { tryRecordingWorkflowEnd } from '../../../src/activities/recovery/record-end.ts';
import { readCopy } from '../../../src/integrations/calls/copy.ts';
import { restoreCall } from '../../../src/integrations/calls/restore.ts';
import { createMandate } from '../../../src/client.ts';
import type { ExecutionResult } from '../../../src/kinds/define-kind.ts';
import { replaceConfiguredKinds } from '../../../src/kinds/table.ts';
import { acceptLostWorkflows } from '../../../src/worker/accept-lost.ts';
import { backUp, type Backup } from '../../support/backup.ts';
import { castVote } from '../../support/cast-vote.ts';
import { becomes, requestOf, startDispatch } from '../../support/dispatches.ts';
import { closeGap, resumeEverything } from '../../support/gap.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { configurePayables } from '../../support/payables-workers.ts';
import { anInvoice, createPayablesBank } from '../../support/payables.ts';
import { until } from '../../support/until.ts';

const { kind, vendor } = createPayablesBank();
const answers: (() => Promise<ExecutionResult>)[] = [];
const noAnswer = () => Promise.reject(new Error('no answer'));

let mandate: Mandate;
beforeAll(async () => {
  mandate = await startMandate({ roles: [] });
  configurePayables(mandate, { ...kind, execute: async () => answers.shift()?.() ?? { happened: {} } });
  await mandate.work(['worker', 'executor']);
  await payAgain('first');
});
afterEach(async () => {
  const audit = await mandate.verifyLedger();
  if (!audit.ok) throw new Error(audit.broken.reason);
});
afterAll(async () => {
  await mandate.stop();
  replaceConfiguredKinds([]);
});

const backUpNow = () => backUp(join(mandate.folder, 'mandate.db'));
const getDeps = () => ({
  workflows: mandate.client.workflow,
  store: mandate.store,
  limits: { limits: undefined, perAgent: undefined },
});
const listCharged = async (id: string) =>
  (await mandate.store.budgets.listCharges(id)).map(({ amount }) => amount / 1e6);

async function start(amount = 40, invoice: string = randomUUID()) {
  const request = anInvoice({ invoice, amount });
  return { id: request.draftId, invoice, request, handle: await startDispatch(mandate.client, request) };
}

async function payAgain(invoice: string): Promise<string> {
  const { errorCause, status } = await (await start(1, invoice)).handle.result();
  return errorCause?.code ?? status;
}

async function restore(backup: Backup): Promise<void> {
  backup.restore();
  await until('the restore being noticed', () => mandate.store.recovery.guardLedger().then(() => true));
}

/** Does what an operator does, once Temporal lists all that was lost of the action. */
async function recover(id: string, records: number): Promise<void> {
  await until('the loss being found', async () => {
    await guardAgainstLoss(getDeps());
    const lost = await mandate.store.recovery.listUnacceptedLostWorkflows();
    return lost.filter((each) => each.id.endsWith(id)).length >= records;
  });
  // As if a first "restored --accept" had been killed before its last step.
  await restoreCall(await getCopyId(id, mandate.store), getDeps());
  await acceptLostWorkflows(getDeps());
  await closeGap(mandate.store);
  await resumeEverything(mandate.store);
}

async function settle(id: string, outcome: 'happened' | 'did_not_happen'): Promise<void> {
  await createMandate(mandate.client).reconcile(id, { by: 'olga', outcome });
  await mandate.client.workflow.getHandle(`action/${id}`).result();
}

it.each([
  { result: { happened: {} }, charged: [40], next: 'key_used' },
  { result: { failed: 'account closed' }, charged: [], next: 'completed' },
])("recovers the key and the charges from the workflow's result: $next", async ({ result, charged, next }) => {
  const backup = backUpNow();
  answers.push(async () => result);
  const { id, invoice, handle } = await start();
  await handle.result();

  await restore(backup);
  await tryRecordingWorkflowEnd(handle.workflowId, getDeps());
  expect(await listCharged(id)).toEqual(charged);
  await recover(id, 1);

  expect(await listCharged(id)).toEqual(charged);
  expect(await payAgain(invoice)).toEqual(next);
});

it.each([
  { workflow: 'waits', outcome: 'happened', charged: [40], next: 'key_used' },
  { workflow: 'has failed', outcome: 'did_not_happen', charged: [], next: 'completed' },
] as const)('recovers an unknown outcome whose workflow $workflow', async ({ workflow, outcome, charged, next }) => {
  const backup = backUpNow();
  answers.push(noAnswer);
  const { id, invoice, handle } = await start();
  await becomes(handle, 'needs_reconciliation');

  await restore(backup);
  if (workflow === 'has failed') await handle.cancel().then(() => handle.result().catch(() => undefined));
  await recover(id, 1);
  expect(await listCharged(id)).toEqual([40]);
  expect(await payAgain(invoice)).toBe('key_held');
  await settle(id, outcome);

  expect(await listCharged(id)).toEqual(charged);
  expect(await payAgain(invoice)).toEqual(next);
});

it('holds the key of a running effect, and charges once if its executor survives', async () => {
  const backup = backUpNow();
  let answer: ((result: ExecutionResult) => void) | undefined;
  answers.push(() => new Promise((resolve) => void (answer = resolve)));
  const { id, invoice, handle } = await start();
  await until('the effect', () => answer !== undefined);

  await restore(backup);
  await recover(id, 1);
  const meanwhile = await payAgain(invoice);
  answer?.({ happened: {} });
  await handle.result();

  expect(meanwhile).toBe('key_held');
  expect(await listCharged(id)).toEqual([40]);
  expect(await payAgain(invoice)).toBe('key_used');
});

it('recovers the key of a lost edit, even after the restored database has cancelled the action', async () => {
  const { id, invoice, request, handle } = await start(900);
  await requestOf(handle);
  const backup = backUpNow();
  answers.push(noAnswer);
  await castVote(createMandate(mandate.client), id, { by: 'lea', verdict: 'approve', edits: { invoice: 'R-17' } });
  await becomes(handle, 'needs_reconciliation');

  await restore(backup);
  await handle.terminate();
  expect(await (await startDispatch(mandate.client, request)).result()).toMatchObject({ status: 'cancelled' });
  await restoreCall(await getCopyId(id, mandate.store), getDeps());
  await recover(id, 2);

  expect(await payAgain('R-17')).toBe('key_held');
  expect(await payAgain(invoice)).toBe('completed');
  await settle(id, 'happened');
});

it("doesn't start an action again whose lost claim Temporal has", async () => {
  const backup = backUpNow();
  answers.push(noAnswer, noAnswer);
  const { id, request, handle } = await start();
  await becomes(handle, 'needs_reconciliation');

  await restore(backup);
  await handle.terminate();
  await until('the loss being found', async () => {
    await guardAgainstLoss(getDeps());
    return (await mandate.store.recovery.listUnacceptedLostWorkflows()).length > 0;
  });
  // This leaves the database as it is while Temporal doesn't list the copy yet.
  await mandate.store.recovery.acceptLostWorkflow(await getCopyId(id, mandate.store));
  await closeGap(mandate.store);
  await resumeEverything(mandate.store);
  await becomes(await startDispatch(mandate.client, request), 'needs_reconciliation');

  expect(answers.splice(0)).toHaveLength(1);
  await settle(id, 'happened');
});

it('keeps facts out of Temporal', async () => {
  const { id, handle } = await start(900);
  await requestOf(handle);
  await handle.signal('approve', 'lea');
  await handle.result();

  const history = JSON.stringify(await handle.fetchHistory(), (name, value: unknown) =>
    name === 'data' ? Buffer.from(value as string, 'base64').toString() : value,
  );
  const copy = JSON.stringify(await readCopy(mandate.client, await getCopyId(id, mandate.store)));
  for (const text of [history, copy]) {
    expect(text).toContain('acme');
    expect(text).not.toContain(vendor.iban);
  }
});
