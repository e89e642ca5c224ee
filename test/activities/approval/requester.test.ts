import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { setRequesterFromOptionalProof } from '../../../src/activities/approval/requester.ts';
import { newId } from '../../../src/lib/new-id.ts';
import { proveDecision } from '../../../src/client.ts';
import { signRequest } from '../../../src/client/sign-request.ts';
import { createPromotionAction } from '../../../src/contract/agent/trust.ts';
import type { ApprovalRequestInput } from '../../../src/contract/approval/request.ts';
import type { DispatchOutcome, DispatchRequest } from '../../../src/contract/dispatch/dispatch.ts';
import { standingApprovalAction, StandingApprovalApprovers } from '../../../src/contract/standing-approval.ts';
import { actionWorkflowId, approvalWorkflowId } from '../../../src/contract/ids.ts';
import type { Store } from '../../../src/store/open.ts';
import { aRequest } from '../../support/ask.ts';
import { openSharedStore } from '../../support/databases.ts';
import { aDispatch } from '../../support/dispatches.ts';
import { aMandate } from '../../support/mandates.ts';
import { RequestOnStore } from '../../support/requests.ts';
import { tokenFor } from '../../support/tokens.ts';

let store: Store;
let close: () => Promise<void>;
let ada: string;
beforeAll(async () => {
  ({ store, close } = await openSharedStore());
  ada = await tokenFor(store, 'ada');
  await tokenFor(store, 'ben');
});
afterAll(async () => close());

const untrusted = () => ({ store, trustNamespace: false });
const approval = { approvers: [{ id: 'ada' }, { id: 'ben' }] };

/** Has a program ask for a web hook, which cannot be undone. */
async function propose(
  sign: (request: DispatchRequest, workflowId: string) => DispatchRequest | Promise<DispatchRequest>,
  trustNamespace = false,
): Promise<RequestOnStore> {
  const request = new RequestOnStore(store, { trustNamespace }, actionWorkflowId(newId()));
  const given = aDispatch('https://example.org', { draftId: request.requestId, requester: 'root', approval });
  await request.open(await sign(given, request.workflowId), 'action');
  return request;
}

function outcomeOf({ held: { next } }: RequestOnStore): Partial<DispatchOutcome> {
  return next.do === 'end' ? (next.result as DispatchOutcome) : {};
}

describe('where decisions need proof', () => {
  it('the owner of the token is the requester, and does not approve the action', async () => {
    const request = await propose((given, workflowId) => signRequest(ada, workflowId, given));

    expect(await request.item()).toMatchObject({ requester: 'ada', barred: ['ada'], status: 'pending' });
  });

  it('a final action is refused while nothing proves who asks for it', async () => {
    const request = await propose((given) => given);

    expect(outcomeOf(request)).toMatchObject({
      status: 'rejected',
      error: expect.stringContaining('webhook cannot be undone, but nothing proves that root requested it'),
    });
  });

  it('a person who was signed in to the API is the requester', async () => {
    const request = await propose(async (given, workflowId) => {
      const asked = { ...given, requester: 'ada' };
      await store.requesters.saveRequester({ workflowId, request: asked, person: 'ada' });
      return asked;
    });

    expect(await request.item()).toMatchObject({ requester: 'ada', barred: ['ada'] });
  });

  it.each<[what: string, sign: (given: DispatchRequest, workflowId: string) => DispatchRequest]>([
    ['another action', (given, id) => ({ ...signRequest(ada, id, given), title: 'Something else' })],
    ['another id', (given) => signRequest(ada, 'action/another', given)],
  ])('a proof for %s is refused', async (_what, sign) => {
    await expect(propose(sign)).rejects.toMatchObject({
      type: 'InvalidInput',
      message: expect.stringContaining('requesterProof: '),
    });
  });

  it('a schedule asks for each of its runs in the name of who set it', async () => {
    const signed = signRequest(ada, 'run/nightly', { requester: 'root', pipeline: { name: 'backup' } });
    const later = Date.now() + 30 * 86_400_000;

    const resolved = await setRequesterFromOptionalProof(
      signed,
      'run/nightly-2027-03-01T03:00:00Z',
      later,
      untrusted(),
    );

    expect(resolved).toEqual({
      signer: 'ada',
      given: { requester: 'ada', pipeline: { name: 'backup' } },
      isProven: true,
    });
  });
});

/** A standing approval and a promotion, both requested in the name of ben. */
function requestsForRights(): [what: string, id: string, request: ApprovalRequestInput][] {
  const terms = { requester: 'ben', approvers: [{ id: 'ada' }, { id: 'ben' }] };
  const wanted = aMandate();
  const promotion = createPromotionAction({ agent: 'packer', tier: 'T3', reason: 'It has made no mistake.' });
  return [
    ['a standing approval', wanted.id, aRequest({ ...terms, action: standingApprovalAction(wanted) })],
    ['a promotion', newId(), aRequest({ ...terms, action: promotion })],
  ];
}

describe.each(requestsForRights())('%s, where decisions need proof', (_what, id, request) => {
  const workflowId = approvalWorkflowId(id);

  it('cannot be requested in the name of another person', async () => {
    const asked = new RequestOnStore(store, { trustNamespace: false }, workflowId);
    const operatorNames = { standingApprovers: StandingApprovalApprovers.parse({ approvers: [{ id: 'ada' }] }) };
    const configured = new RequestOnStore(store, { trustNamespace: false, ...operatorNames }, workflowId);

    for (const each of [asked, configured]) {
      await expect(each.open(request)).rejects.toMatchObject({
        type: 'InvalidRequest',
        message: expect.stringMatching(/nothing proves that it is from ben\. Set MANDATE_TOKEN/),
      });
    }
    expect(await store.requests.get(id)).toBeUndefined();
  });

  it('cannot be approved by the owner of the token that requested it', async () => {
    const asked = new RequestOnStore(store, { trustNamespace: false }, workflowId);
    await asked.open(signRequest(ada, workflowId, request));
    const { digest } = await asked.item();
    const decision = { decisionId: newId(), verdict: 'approve', digest } as const;

    const decided = await asked.decide(proveDecision(ada, id, decision));

    expect(await asked.item()).toMatchObject({ requester: 'ada', barred: ['ada'], status: 'pending' });
    expect(decided).toMatchObject({ outcome: 'SelfApproval', status: 'pending' });
  });
});

it('the requester is who is named where the namespace is trusted', async () => {
  const request = await propose((given, workflowId) => signRequest(ada, workflowId, given), true);

  expect(await request.item()).toMatchObject({ requester: 'root', barred: [] });
});
