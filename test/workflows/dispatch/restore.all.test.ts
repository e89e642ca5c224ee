import { randomUUID } from 'node:crypto';
import path from 'node:path';
import Sqlite from 'libsql';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { acceptLostWorkflows, type AcceptedWorkflow } from '../../../src/worker/accept-lost.ts';
import { guardAgainstLoss } from '../../../src/activities/recovery/compare.ts';
import { omitClaimsOfWorkflows } from '../../../src/activities/recovery/lost-calls.ts';
import { createMandate } from '../../../src/client.ts';
import { agentWorkflowId, runWorkflowId } from '../../../src/contract/ids.ts';
import { startEndingOrphanedWork } from '../../../src/worker/orphan-sweep.ts';
import type { BackgroundTask } from '../../../src/worker/role-worker.ts';
import { backUp, type Backup } from '../../support/backup.ts';
import { aDispatch, approve, outcomeOf, requestOf, startDispatch } from '../../support/dispatches.ts';
import { closeGap } from '../../support/gap.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { aMandate, grantIn } from '../../support/mandates.ts';
import { anAgentStage, aProposal, aRunRequest } from '../../support/pipelines.ts';
import { startReceiver, type Receiver } from '../../support/receiver.ts';
import { until } from '../../support/until.ts';

let mandate: Mandate;
let receiver: Receiver;
let sweep: BackgroundTask;
beforeAll(async () => {
  receiver = await startReceiver();
  mandate = await startMandate({ env: receiver.env });
  sweep = startEndingOrphanedWork({
    workflows: mandate.client.workflow,
    store: mandate.store,
    everyMs: 500,
    onTrouble: () => undefined,
  });
});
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
  // The first backup is older than Temporal's first mark.
  await closeGap(store);
  while ((await store.globalStops.getGlobalStop()) !== undefined) {
    const orderId = randomUUID();
    await store.globalStops.resumeNextStep({ orderId, by: 'olga', reason: 'accepted', time: new Date().toISOString() });
  }
  return accepted;
}

const noticesAbout = async (id: string): Promise<string[]> =>
  (await mandate.store.notifications.listAbout(id)).map((each) => each.class);

const backUpNow = (): Backup => backUp(path.join(mandate.folder, 'mandate.db'));

describe('a database that is set back after an effect', () => {
  it.each(['before its request', 'after its request'])(
    'to a moment %s has its outcome again, once accepted',
    async (when) => {
      const request = aDispatch(`${receiver.url}/ok`);
      const before = backUpNow();
      const handle = await startDispatch(mandate.client, request);
      await requestOf(handle);
      const after = backUpNow();
      await approve(mandate.client, handle);
      const outcome = await handle.result();

      (when === 'before its request' ? before : after).restore();
      await until('it being missed', async () =>
        (await mandate.store.recovery.listUnacceptedLostWorkflows()).some(({ id }) => id === handle.workflowId),
      );
      expect(await mandate.store.globalStops.getGlobalStop()).toMatchObject({ by: 'mandate' });
      const accepted = await startAgain();

      expect(omitClaimsOfWorkflows(accepted).map(({ id }) => id)).toEqual([handle.workflowId]);
      expect(await outcomeOf(handle)).toMatchObject({ status: 'completed', receipt: outcome.receipt });
      expect(await noticesAbout(request.draftId)).toEqual(['database_set_back']);
      expect(receiver.count(request.draftId)).toBe(1);
      const again = await startDispatch(mandate.client, request);
      expect(await again.result()).toMatchObject({ status: 'completed' });
      expect(receiver.count(request.draftId)).toBe(1);
    },
  );
});

it.each([
  ['without approval', 'none' as const],
  ['under a standing approval for one use', { approvers: [{ id: 'ana' }] }],
])('a turn that is repeated after a restore executes its action once: %s', async (_how, approval) => {
  const scope = { agents: ['worker-1'], targets: [{ url: `${receiver.url}/**` }] };
  if (approval !== 'none') await grantIn(mandate.store, aMandate({ maxUses: 1 }, scope));
  const action = { kind: 'webhook', target: { url: `${receiver.url}/ok` }, payload: { body: { pay: 100 } } };
  const stage = anAgentStage([aProposal({ action }), 'answer', 'wait'], { actions: [{ kind: 'webhook', approval }] });
  const client = createMandate(mandate.client);
  const { runId } = await client.start(aRunRequest([{ ...stage, agent: { ...stage.agent, repeatable: true } }]));
  const agentId = agentWorkflowId(runId, 'work');
  const proposed = (): Promise<string> =>
    until('a settled draft', async () => {
      const [draft] = await mandate.store.agents.listProposedDrafts(agentId);
      return draft?.status === 'completed' && draft.draftId;
    });
  const draftId = await proposed();
  const database = new Sqlite(path.join(mandate.folder, 'mandate.db'), { timeout: 5_000 });
  database.exec(`delete from proposals; delete from requests where id = '${draftId}'; delete from effect_claims`);
  for (const table of ['action_digests', 'request_keys'])
    database.exec(`delete from ${table} where request_id = '${draftId}'`);
  database.exec('delete from mandate_uses; update mandates set uses = 0');
  database.close();
  await until('it being missed', async () => (await mandate.store.recovery.listUnacceptedLostWorkflows()).length > 0);
  await startAgain();

  await mandate.rest(['agents']);
  await mandate.work(['agents']);

  expect(await proposed()).toBe(draftId);
  expect(receiver.count(draftId)).toBe(1);
  await mandate.client.workflow.getHandle(runWorkflowId(runId)).cancel();
});

it('ends a request that was opened after the backup, and notifies its requester', async () => {
  const backup = backUpNow();
  const handle = await startDispatch(mandate.client, aDispatch(`${receiver.url}/ok`));
  const requestId = await requestOf(handle);

  backup.restore();
  // The sweep leaves workflows alone that are younger than 30 seconds.
  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 60_000 });

  await expect(handle.result()).rejects.toMatchObject({ cause: { type: 'RequestLost' } });
  expect(await mandate.store.notifications.listAbout(requestId)).toMatchObject([
    { class: 'effect_refused', to: ['gus'] },
  ]);
});
