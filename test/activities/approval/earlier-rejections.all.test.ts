import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { applyOrder } from '../../../src/activities/order/apply-order.ts';
import { newId } from '../../../src/lib/new-id.ts';
import { proveAskAgain } from '../../../src/client.ts';
import type { DispatchOutcome, DispatchRequest } from '../../../src/contract/dispatch/dispatch.ts';
import { actionWorkflowId } from '../../../src/contract/ids.ts';
import type { Store } from '../../../src/store/open.ts';
import { openSharedStore } from '../../support/databases.ts';
import { aDispatch } from '../../support/dispatches.ts';
import { aMandate, grantIn } from '../../support/mandates.ts';
import { openOn, RequestOnStore } from '../../support/requests.ts';
import { tokenFor } from '../../support/tokens.ts';

const URL = 'https://example.com/hooks/1';
const ACTION = { kind: 'webhook', target: { url: URL }, payload: { body: { text: 'Ship it.', to: 'all' } } };

let store: Store;
let close: () => Promise<void>;
beforeAll(async () => {
  ({ store, close } = await openSharedStore());
});
afterAll(async () => close());

async function propose(run: string, overrides: Partial<DispatchRequest> = {}): Promise<RequestOnStore> {
  const request = new RequestOnStore(store, {}, actionWorkflowId(newId()));
  const approval = { approvers: [{ id: 'ana' }, { id: 'ben' }] };
  const given = aDispatch(URL, { draftId: request.requestId, action: ACTION, run, approval, ...overrides });
  await request.open(given, 'action');
  return request;
}

async function rejected(run: string, overrides: Partial<DispatchRequest> = {}): Promise<RequestOnStore> {
  const request = await propose(run, overrides);
  await request.decide({ by: 'ben', verdict: 'reject', reason: 'not on a Friday' });
  return request;
}

function outcomeOf({ held: { next } }: RequestOnStore): Partial<DispatchOutcome> {
  return next.do === 'end' ? (next.result as DispatchOutcome) : {};
}

const order = (requestId: string, by: string): object => ({ requestId, by, orderId: newId() });
const trusting = () => ({ store, trustNamespace: true });

describe('an action that people rejected', () => {
  const { kind, target, payload } = ACTION;
  it.each<[how: string, overrides: Partial<DispatchRequest>]>([
    ['again', {}],
    ['by another agent in another stage', { agent: 'agent-2', stage: 'later' }],
    [
      'with its members in another order',
      { action: { payload: { body: { to: 'all', text: 'Ship it.' } }, target, kind } },
    ],
    ['for another requester with other approvers', { requester: 'zoe', approval: { approvers: [{ id: 'ana' }] } }],
  ])('is answered with the rejection when it is proposed %s', async (_how, overrides) => {
    const run = `run-${newId()}`;
    const first = await rejected(run);

    const second = await propose(run, overrides);

    expect(outcomeOf(second)).toMatchObject({ status: 'rejected' });
    expect(outcomeOf(second).requestId).toBeUndefined();
    expect(outcomeOf(second).error).toBe(
      `Rejected by ben: not on a Friday (in request ${first.requestId}). ` +
        `Only ben can allow a new request for this action, with: mandate ask-again ${first.requestId}`,
    );
  });

  it('is asked about in another run', async () => {
    await rejected(`run-${newId()}`);

    expect(await (await propose(`run-${newId()}`)).item()).toMatchObject({ status: 'pending' });
  });

  it('stays rejected in a run that continues the first', async () => {
    const [first, second] = [`run-${newId()}`, `run-${newId()}`];
    await rejected(first);

    await store.rejections.copyToRun({ from: first, to: second });

    expect(outcomeOf(await propose(second))).toMatchObject({ status: 'rejected' });
  });

  it('is not approved by a standing approval that is granted later', async () => {
    const run = `run-${newId()}`;
    await rejected(run);
    await grantIn(store, aMandate({}, { run }));

    expect(outcomeOf(await propose(run))).toMatchObject({ status: 'rejected' });
  });

  it('is rejected with each digest that approvers had given it', async () => {
    const run = `run-${newId()}`;
    const approval = { approvers: [{ id: 'ana' }, { id: 'ben' }], rule: { quorum: 2 }, editable: ['body'] };
    const request = await propose(run, { approval });
    await request.decide({ by: 'ana', verdict: 'approve', edits: { body: 'Later.' } });
    const { digest } = await request.item();
    await request.decide({ by: 'ben', verdict: 'reject', reason: 'never', digest });

    const asEdited = await propose(run, { action: { ...ACTION, payload: { body: 'Later.' } } });

    expect(outcomeOf(asEdited)).toMatchObject({ status: 'rejected' });
    expect(outcomeOf(await propose(run))).toMatchObject({ status: 'rejected' });
  });

  it('cannot come back as an edit of another one', async () => {
    const run = `run-${newId()}`;
    await rejected(run);
    const approval = { approvers: [{ id: 'ana' }], editable: ['body'] };
    const other = await propose(run, { action: { ...ACTION, payload: { body: 'Something else.' } }, approval });

    const answer = await other.decide({ by: 'ana', verdict: 'approve', edits: { body: payload.body } });

    expect(answer).toMatchObject({ outcome: 'Invalid', message: expect.stringContaining('Rejected by ben') });
  });

  it('is rejected in each request that was open about it', async () => {
    const run = `run-${newId()}`;
    const [first, second] = [await propose(run), await propose(run)];
    await first.decide({ by: 'ben', verdict: 'reject', reason: 'not on a Friday' });

    const late = await second.decide({ by: 'ana', verdict: 'approve' });

    expect(first.signals).toEqual([
      { workflowId: second.workflowId, name: 'supersede', payload: { by: 'ben', requestId: first.requestId } },
    ]);
    expect(late).toMatchObject({ outcome: 'AlreadyDecided', status: 'rejected' });
    expect(outcomeOf(second)).toMatchObject({
      status: 'rejected',
      error: `Rejected by ben: not on a Friday (in request ${first.requestId})`,
    });
  });

  it('is answered so too where a program only asks about it', async () => {
    const run = `run-${newId()}`;
    const asked = { run, action: { kind: 'refund', target: { order: '1' }, payload: {} } };
    const first = await openOn(store, asked);
    await first.decide({ by: 'ana', verdict: 'reject', reason: 'no receipt' });

    const second = await openOn(store, asked);

    expect(second.held.next).toMatchObject({
      do: 'end',
      result: { status: 'rejected', decisions: [{ by: 'ana', reason: `no receipt (in request ${first.requestId})` }] },
    });
  });

  it.each([
    [
      'the request expired',
      { timeoutSeconds: 1 },
      async (request: RequestOnStore) => request.judge([], { untilMs: Date.now() + 5_000 }),
    ],
    ['it was cancelled', {}, async (request: RequestOnStore) => request.judge([{ kind: 'cancel', atMs: Date.now() }])],
  ])('is asked about again when %s', async (_why, terms, end) => {
    const run = `run-${newId()}`;
    const first = await propose(run, { approval: { approvers: [{ id: 'ana' }], ...terms } });
    if ('timeoutSeconds' in terms) await new Promise((resolve) => setTimeout(resolve, 1_100));
    await end(first);
    expect(outcomeOf(first).status).toMatch(/expired|cancelled/);

    expect(await (await propose(run)).item()).toMatchObject({ status: 'pending' });
  });
});

describe('asking again', () => {
  it('is only possible for those who rejected the action', async () => {
    const run = `run-${newId()}`;
    const { requestId } = await rejected(run);

    const others = await applyOrder('askAgain', order(requestId, 'ana'), { ...trusting(), operators: undefined });
    expect(others).toMatchObject({ outcome: 'NotAnApprover', message: expect.stringContaining('Only ben') });
    expect(outcomeOf(await propose(run))).toMatchObject({ status: 'rejected' });

    expect(
      await applyOrder('askAgain', order(requestId, 'ben'), { ...trusting(), operators: undefined }),
    ).toMatchObject({
      outcome: 'accepted',
    });
    expect(await (await propose(run)).item()).toMatchObject({ status: 'pending' });
    expect(
      await applyOrder('askAgain', order(requestId, 'ben'), { ...trusting(), operators: undefined }),
    ).toMatchObject({
      outcome: 'unchanged',
    });
    const entries = await store.ledger.listEntries({ run, type: 'approval.allowed_again' });
    expect(entries.map(({ body }) => body)).toMatchObject([{ by: 'ben', requestId, rejectedIn: [requestId] }]);
  });

  it('keeps the other requests about the action open when their workflows hear of the rejection late', async () => {
    const run = `run-${newId()}`;
    const [first, second] = [await propose(run), await propose(run)];
    await first.decide({ by: 'ben', verdict: 'reject', reason: 'not on a Friday' });
    await applyOrder('askAgain', order(first.requestId, 'ben'), { ...trusting(), operators: undefined });

    const [signal] = first.signals;
    await second.judge([{ kind: 'supersede', payload: signal?.payload, atMs: Date.now() }]);

    expect(signal).toMatchObject({ workflowId: second.workflowId, name: 'supersede' });
    expect(await second.item()).toMatchObject({ status: 'pending' });
    expect(await second.decide({ by: 'ana', verdict: 'approve' })).toMatchObject({ status: 'approved' });
  });

  it('takes a proof, once, where the namespace is not trusted', async () => {
    const run = `run-${newId()}`;
    const ben = await tokenFor(store, 'ben');
    const { requestId } = await rejected(run);
    const deps = { store, trustNamespace: false };

    const unproven = await applyOrder('askAgain', order(requestId, 'ben'), { ...deps, operators: undefined });
    expect(unproven).toMatchObject({ outcome: 'NotAnApprover' });

    const proven = { requestId, ...proveAskAgain(ben, requestId) };
    expect(await applyOrder('askAgain', proven, { ...deps, operators: undefined })).toMatchObject({
      outcome: 'accepted',
    });
    const again = await rejected(run);
    expect(await applyOrder('askAgain', proven, { ...deps, operators: undefined })).toMatchObject({
      outcome: 'accepted',
    });
    expect(outcomeOf(await propose(run)).error).toContain(again.requestId);
  });
});
