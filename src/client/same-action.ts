import { Action } from '../contract/action.ts';
import type { ApprovalResult } from '../contract/approval/request.ts';
import { digestOf } from '../contract/canonical.ts';
import type { DispatchOutcome } from '../contract/dispatch/dispatch.ts';
import { DIFFERENT_START, explainExistingRun, isSameWorkflowInput } from '../policy/run/same-start.ts';
import { isRecord } from '../values/own-value.ts';
import { MandateError } from './error.ts';

/** Throws `InvalidInput` if an earlier request with this id was about another action. */
export function requireSameAction(
  { requestId, digests: [first] }: Pick<ApprovalResult, 'requestId' | 'digests'>,
  digest: string,
): void {
  if (first !== digest) throw createUsedIdError('requestId', requestId, String(first), digest);
}

/** Throws `InvalidInput` if an earlier draft with this id was another action. */
export function requireSameDraft(outcome: DispatchOutcome, digest: string): void {
  // An approver may have edited the action, so the original digest is compared.
  if ((outcome.digests?.[0] ?? outcome.digest) === digest) return;
  throw createUsedIdError('draftId', outcome.draftId, outcome.digest, digest);
}

/** Throws `InvalidInput` if the workflow with this ID was started for another action. */
export function requireSameStartedAction(
  firstInput: unknown,
  digest: string,
  field: 'draftId' | 'requestId',
  id: string,
): void {
  // The workflow of an agent's proposal has no action in its input.
  const action = isRecord(firstInput) ? firstInput['action'] : undefined;
  const first = Action.safeParse(action).data;
  if (first === undefined || digestOf(first) === digest) return;
  throw createUsedIdError(field, id, digestOf(first), digest);
}

function createUsedIdError(field: 'draftId' | 'requestId', id: string, first: string, digest: string): MandateError {
  const message =
    field === 'draftId'
      ? `The draftId ${id} is already used for another action (${first}, not ${digest}). Use a new draftId for each action.`
      : `Request ${id} already exists for another action (${first}, not ${digest}). Use a new request id.`;
  return new MandateError('InvalidInput', message);
}

/** Throws `InvalidInput` if the workflow of this run was started with another input. */
export function requireSameStartedRun(firstInput: unknown, request: object, runId: string): void {
  if (isSameWorkflowInput(firstInput, request, runId)) return;
  throw new MandateError('InvalidInput', explainExistingRun(runId, DIFFERENT_START));
}
