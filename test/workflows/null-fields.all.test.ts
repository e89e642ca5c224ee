import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { isValidProof } from '../../src/activities/approval/decision-proof.ts';
import { proveDecision } from '../../src/client/approval/prove-decision.ts';
import { proveAgentOrder, proveOrder, proveSettlement, signProof } from '../../src/client/prove-order.ts';
import { signRequest } from '../../src/client/sign-request.ts';
import type { ProvenDecision } from '../../src/contract/approval/proof.ts';
import { digestOf } from '../../src/contract/canonical.ts';
import { newId } from '../../src/lib/new-id.ts';
import { parseTokenProof } from '../../src/policy/approval/token.ts';
import { aRequest, ask } from '../support/ask.ts';
import { aDispatch } from '../support/dispatches.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { aGate, aRunRequest } from '../support/pipelines.ts';
import { PlainRun } from '../support/plain-run.ts';
import { startReceiver, type Receiver } from '../support/receiver.ts';
import { tokenFor } from '../support/tokens.ts';
import { until } from '../support/until.ts';

// Other languages send null for every field that isn't set.

let mandate: Mandate;
let receiver: Receiver;
let tokens: Record<'ana' | 'gus', string>;
beforeAll(async () => {
  receiver = await startReceiver();
  const env = { ...receiver.env, MANDATE_TRUST_NAMESPACE: 'no' };
  mandate = await startMandate({ env });
  tokens = { ana: await tokenFor(mandate.store, 'ana'), gus: await tokenFor(mandate.store, 'gus') };
});
afterAll(async () => {
  await mandate.stop();
  await receiver.close();
});

/** Adds null fields, which Mandate's types don't allow. */
function withNulls<T extends object>(value: T, ...names: string[]): T {
  return { ...Object.fromEntries(names.map((name) => [name, null])), ...value };
}

async function start(type: string, workflowId: string, input: object): Promise<PlainRun> {
  return new PlainRun(await mandate.client.workflow.start(type, { taskQueue: 'mandate', workflowId, args: [input] }));
}

describe.concurrent('null means absent', () => {
  it('in a signed decision, whose ledger entry verifies and keeps a null inside the edits', async () => {
    const workflowId = `approval/${newId()}`;
    const request = await start('approval', workflowId, withNulls(aRequest({ editable: ['text'] }), 'risk', 'rule'));
    const { requestId, digest = '' } = await until('the request', async () => (await request.listOpen())[0]);
    const decision = { verdict: 'approve', digest, edits: { text: null } } as const;
    const { verdict: _verdict, ...signed } = proveDecision(tokens.ana, requestId, withNulls(decision, 'reason'));

    await request.signal('approve', withNulls(signed, 'by', 'reason', 'group', 'requestId'));

    expect(await request.result()).toMatchObject({ status: 'approved', action: { payload: { text: null } } });
    const entries = await mandate.store.ledger.listEntries({ run: workflowId });
    const { body } = entries.find(({ type }) => type === 'approval.decision') ?? {};
    const recorded = body as unknown as { proof: string; proven: ProvenDecision };
    expect(recorded.proven).toEqual({ ...decision, requestId, decisionId: signed.decisionId });
    const proof = parseTokenProof(recorded.proof);
    const token = await mandate.store.tokens.get(proof?.token ?? '');
    expect(proof && token && isValidProof(proof, recorded.proven, token.publicKey)).toBe(true);
  });

  it('in the signed orders to a run, as an update and as a signal', async () => {
    const run = await PlainRun.start(mandate.client, aRunRequest([aGate()]));
    await run.waitForRequest();
    const sign = (order: 'pause' | 'cancel') =>
      withNulls(proveOrder(tokens.gus, run.id, withNulls({ order }, 'reason', 'stage')), 'by', 'reason', 'objective');

    expect(await run.handle.executeUpdate('operate', { args: [sign('pause')] })).toMatchObject({ status: 'paused' });
    await run.signal('cancel', sign('cancel'));

    expect((await run.result()).status).toBe('cancelled');
  });

  it('in an order that is an activity', async () => {
    const order = proveAgentOrder(tokens.gus, withNulls({ agent: 'bot', order: 'revoke', reason: 'why' }, 'orderId'));
    const options = { id: randomUUID(), taskQueue: 'mandate', scheduleToCloseTimeout: 60_000 };

    const answer = await mandate.client.activity.execute('orderAgent', { ...options, args: [withNulls(order, 'by')] });

    expect(answer).toMatchObject({ outcome: 'accepted' });
  });

  it('in a signed action, and in the reconciliation of its outcome', async () => {
    const input = withNulls(aDispatch(`${receiver.url}/answer/500`, { approval: 'none' }), 'title', 'declared');
    const workflowId = `action/${input.draftId}`;
    const action = await start('action', workflowId, signRequest(tokens.gus, workflowId, input));
    await until('an unknown outcome', async () => {
      const request = await mandate.store.requests.get(input.draftId);
      return request?.state.draft?.status === 'needs_reconciliation';
    });
    const signed = proveSettlement(tokens.gus, input.draftId, withNulls({ outcome: 'happened' }, 'url'));

    const answer = await action.handle.executeUpdate('reconcile', { args: [withNulls(signed, 'by', 'url', 'reason')] });

    expect(answer).toEqual({ outcome: 'accepted', status: 'completed' });
  });

  it('in the signal supersede', async () => {
    const request = await ask(mandate.client);

    await request.signal('supersede', { by: 'gus', requestId: 'another', reason: null });

    expect((await request.result()).status).toBe('superseded');
  });

  it.each(['with', 'without'])("in a run's input that was signed %s its null fields", async (signed) => {
    const workflowId = randomUUID();
    const fields = { pipeline: aRunRequest([aGate()]).pipeline };
    const input = withNulls(fields, 'requester', 'inputs', 'baseDirectory');
    const digest = digestOf(signed === 'with' ? input : fields);
    const requesterProof = signProof(tokens.gus, { order: 'request', workflowId, digest });

    const run = await start('governedRun', workflowId, { ...input, requesterProof });

    await run.waitForRequest();
    expect(await mandate.store.runs.get(run.id)).toMatchObject({
      isRequesterProven: true,
      request: { requester: 'gus' },
    });
  });
});

it('refuses a null inside a pipeline', async () => {
  const { pipeline, requester } = aRunRequest([aGate()]);

  const run = await start('governedRun', randomUUID(), { requester, pipeline: withNulls(pipeline, 'description') });

  await expect(run.result()).rejects.toMatchObject({ cause: { message: expect.stringContaining('description') } });
});
