import type { Client } from '@temporalio/client';
import type { z } from 'zod';
import { truncateSummary } from '../../contract/temporal-metadata.ts';
import { newId } from '../../lib/new-id.ts';
import { Promotion, createPromotionAction } from '../../contract/agent/trust.ts';
import { ApprovalRequest, type ApprovalRequestInput, type ApprovalResult } from '../../contract/approval/request.ts';
import { digestOf } from '../../contract/canonical.ts';
import { approvalWorkflowId, TASK_QUEUES } from '../../contract/ids.ts';
import type { ApprovalSettings } from '../../contract/run/pipeline.ts';
import { validateRequestSize } from '../../contract/request-size.ts';
import { validateApprovalRequest } from '../../policy/approval/opening.ts';
import { startWorkflowOnce } from '../../lib/start-workflow-once.ts';
import { createSearchAttributes } from '../../workflows/shared/search-attributes.ts';
import { createInvalidInputError, MandateError, parseInput } from '../error.ts';
import { precheckInput } from '../read-from-worker.ts';
import { requireSameAction, requireSameStartedAction } from '../same-action.ts';
import { signRequest } from '../sign-request.ts';
import { convertRequestWorkflowFailure } from './look-up-request.ts';
import { readCheckedResult } from '../../lib/payload-guard.ts';

export interface AskedRequest {
  readonly requestId: string;
  readonly workflowId: string;
  /**
   * Waits for the end of the request. Throws `InvalidRequest` if a worker refused it, and `RequestFailed` if it was
   * terminated.
   */
  readonly result: () => Promise<ApprovalResult>;
}

/**
 * Asks people for a decision. Before anything starts, throws `InvalidInput` with the location of each mistake, or
 * `InvalidRequest` if no decision could satisfy the request, if its timeout must not approve it, or if a group or
 * channel does not exist.
 */
export async function askApprovers(
  client: Client,
  request: ApprovalRequestInput,
  { requestId = newId(), token }: { readonly requestId?: string; readonly token?: string | undefined } = {},
): Promise<AskedRequest> {
  parseApprovalRequest(request);
  await precheckInput(client, 'checkRequest', {
    requestId,
    request: signRequest(token, approvalWorkflowId(requestId), request),
  });
  return startApprovalRequest(client, request, requestId, token);
}

/** Starts a request without asking a worker first. `result` throws what only a worker can check. */
export async function startApprovalRequest(
  client: Client,
  given: ApprovalRequestInput,
  requestId: string,
  token?: string,
): Promise<AskedRequest> {
  const request = parseApprovalRequest(given);
  const digest = digestOf(request.action);
  const start = {
    taskQueue: TASK_QUEUES.worker,
    workflowId: approvalWorkflowId(requestId),
    args: [signRequest(token, approvalWorkflowId(requestId), given)],
    staticSummary: truncateSummary(request.title),
    typedSearchAttributes: createSearchAttributes(given),
  };
  const handle = await startWorkflowOnce(client, 'approval', start, (first) =>
    requireSameStartedAction(first, digest, 'requestId', requestId),
  );
  return {
    requestId,
    workflowId: handle.workflowId,
    async result() {
      const result: ApprovalResult = await readCheckedResult(handle).catch((error: unknown) => {
        throw convertRequestWorkflowFailure(requestId, error);
      });
      requireSameAction(result, digest);
      return result;
    },
  };
}

/** A request to change an agent's tier, with its requester and approvers. */
export interface PromotionRequest extends Promotion {
  readonly requester: string;
  readonly approval: z.input<typeof ApprovalSettings>;
}

/** Asks people to promote an agent. The promotion applies as soon as the request is approved. */
export async function requestAgentPromotion(
  client: Client,
  promotion: PromotionRequest,
  token?: string,
): Promise<AskedRequest> {
  return askApprovers(client, createAgentPromotionRequest(promotion), { token });
}

export function createAgentPromotionRequest(input: PromotionRequest): ApprovalRequestInput {
  const { requester, approval, ...promotion } = input;
  const action = createPromotionAction(parseInput(Promotion, promotion));
  const title = approval.title ?? `Give agent ${input.agent} the tier ${input.tier}`;
  return { ...approval, title, requester, action, irreversible: true };
}

function parseApprovalRequest(input: ApprovalRequestInput): ApprovalRequest {
  const request = parseInput(ApprovalRequest, input);
  const message = validateRequestSize(input);
  if (message !== undefined) throw createInvalidInputError([{ path: '', segments: [], message }]);
  const fault = validateApprovalRequest(request);
  if (fault !== undefined) throw new MandateError('InvalidRequest', fault.message);
  return request;
}
