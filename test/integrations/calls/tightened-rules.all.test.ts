import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { MinimumApprovalRules } from '../../../src/policy/approval/approval-rules.ts';
import { createChatApi } from '../../server/calls/chat-api.ts';
import { CallWorld } from '../../support/call-world.ts';
import { describeOnSharedDatabases } from '../../support/databases.ts';
import { aDispatch } from '../../support/dispatches.ts';
import { aGate, anAgentStage, aProposal, aRunRequest, DONE } from '../../support/pipelines.ts';
import { startReceiver, type Receiver } from '../../support/receiver.ts';
import { until } from '../../support/until.ts';

const FAY = { approvers: [{ id: 'fay' }] };
const TIGHTENED = MinimumApprovalRules.parse({ irreversible: FAY });
const PLANS = { PLAN: [{ type: 'plan', plan: { steps: ['one'] } }, DONE], EXECUTE: [DONE] };

let world: CallWorld;
let receiver: Receiver;
let session: string;
const { send, decide, lease } = createChatApi(() => ({ world, session }));

async function startWaiting(stage: Parameters<typeof aRunRequest>[0][number]) {
  const { runId } = await world.client.start(aRunRequest([stage]));
  const { requestId } = await until('the request', async () => (await world.client.inbox({ run: runId }))[0]);
  return { runId, requestId };
}

async function openRequests() {
  const approval = { approvers: [{ id: 'lea' }] };
  const { action } = aDispatch(`${receiver.url}/ok`);
  const actions = [{ kind: action.kind, approval }];
  return {
    call: await send('refund', {}),
    later: await send('ship', {}, { later: true }),
    action: await startWaiting(anAgentStage([aProposal({ action }), 'answer', DONE], { actions })),
    gate: await startWaiting(aGate(approval)),
    plan: await startWaiting(anAgentStage(PLANS, { plan: { agent: true, approval } })),
  };
}

const waitForCancellation = (id: string) =>
  until('the cancellation', async () => (await world.client.request(id)).status === 'cancelled');

describeOnSharedDatabases('after a restart with approval rules that name another approver', (useDatabase) => {
  let open: Awaited<ReturnType<typeof openRequests>>;
  beforeAll(async () => {
    session = randomUUID();
    receiver = await startReceiver();
    world = await CallWorld.start({ rules: 'approvers: [lea]', env: { ...receiver.env, ...(await useDatabase()) } });
    await world.mandate.work();
    open = await openRequests();
    await world.mandate.rest(['worker']);
    Object.assign(world.mandate.config.approvalRules, TIGHTENED);
    await world.mandate.work(['worker']);
    for (const id of [open.call.id, open.later.id, open.action.requestId]) await waitForCancellation(id);
  });
  afterAll(async () => {
    await world.stop();
    await receiver.close();
  });

  it('a repeated call asks the new approver', async () => {
    const { id } = await send('refund', {});
    await decide(id, { by: 'fay' });

    expect(await send('refund', {})).toMatchObject({ status: 'run', id });
  });

  it('a poller asks the new approver about a call with later', async () => {
    const due = await lease();
    const { id } = await due.run();
    await decide(id, { by: 'fay' });

    expect(await due.run()).toMatchObject({ status: 'run', id });
  });

  it("a run's action ends with the cause, and its agent continues", async () => {
    await world.client.result(open.action.runId);

    expect(await world.client.draft(open.action.requestId)).toMatchObject({
      status: 'cancelled',
      errorCause: { code: 'approval_rules_changed' },
      error: expect.stringContaining('approvals.rules.irreversible'),
    });
  });

  it.each(['gate', 'plan'] as const)('a %s keeps its approver, because no approval rule covers it', async (name) => {
    const answer = await world.client.decide(open[name].requestId, { by: 'lea', verdict: 'approve' });

    expect(answer).toMatchObject({ outcome: 'accepted', status: 'approved' });
    expect(await world.client.result(open[name].runId)).toMatchObject({ status: 'completed' });
  });

  it('the ledger matches the requests', async () => {
    expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
  });
});
