import { newId } from '../lib/new-id.ts';
import type { AskedRequest } from '../client/approval/request.ts';
import type { StartedGrant } from '../client/standing-approval.ts';
import type { ApprovalRequestInput } from '../contract/approval/request.ts';
import { StandingApprovalInput, type GrantRequest } from '../contract/standing-approval.ts';
import { approvalWorkflowId } from '../contract/ids.ts';
import { standingApprovalRequest } from '../policy/standing-approval/admission.ts';
import type { ServerOptions } from './routes.ts';

type Deps = Pick<ServerOptions, 'mandate' | 'store'>;

// The server has no token of the requester, so it saves the request with the requester in the database. Workers accept
// that as proof.

/** Asks people for a decision on behalf of the requester, who must be signed in. */
export async function askForSignedInRequester(
  request: ApprovalRequestInput,
  { mandate, store }: Deps,
  requestId = newId(),
): Promise<AskedRequest> {
  await store.requesters.saveRequester({
    workflowId: approvalWorkflowId(requestId),
    request,
    person: request.requester,
  });
  return mandate.ask(request, { requestId });
}

/** Requests a standing approval on behalf of the requester, who must be signed in. */
export async function requestStandingApprovalAs(
  request: GrantRequest,
  { mandate, store }: Deps,
): Promise<StartedGrant> {
  // For invalid input, `mandate.grant` throws the reasons.
  const { data } = StandingApprovalInput.safeParse(request);
  if (data !== undefined) {
    const workflowId = approvalWorkflowId(data.mandate.id);
    await store.requesters.saveRequester({
      workflowId,
      request: standingApprovalRequest(data),
      person: data.requester,
    });
  }
  return mandate.grant(request);
}

/**
 * Requests a standing approval for the rest of a run, on behalf of the run's requester. The request is proven only if
 * the run was.
 */
export async function requestRunApproval(request: GrantRequest, deps: Deps): Promise<StartedGrant> {
  const run = await deps.store.runs.get(request.mandate.scope.run ?? '');
  const isProven = run?.isRequesterProven === true && run.request.requester === request.requester;
  return isProven ? requestStandingApprovalAs(request, deps) : deps.mandate.grant(request);
}
