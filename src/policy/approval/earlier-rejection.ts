import type { ActionError } from '../../contract/dispatch/error-cause.ts';
import type { RequestState } from './request-state.ts';
import { isEnded, findTakeBack, toRejectionError, type ApprovalState, type Vote } from './state.ts';

export const UNTICKED_REASON = 'removed from the plan';

/** Rejects a request with the votes of an earlier one about the same action in the same run. */
export function rejectLikeEarlierRequest(earlier: RequestState, approval: ApprovalState, nowMs: number): ApprovalState {
  if (isEnded(approval)) return approval;
  const endedAtMs = Math.max(nowMs, approval.clockMs);
  const takeBack = earlier.question && findTakeBack(earlier.question.approval);
  return {
    ...approval,
    status: 'rejected',
    rejections: addRequestToRejectionReasons(earlier),
    takenBackBy: takeBack?.by ?? null,
    clockMs: endedAtMs,
    endedAtMs,
  };
}

/** Describes who rejected an action, why and in which request, and who can allow it to be requested again. */
export function earlierRejectionText(earlier: RequestState): string {
  return toEarlierRejectionError(earlier).error;
}

export function toEarlierRejectionError(earlier: RequestState): ActionError {
  const { question, requestId } = earlier;
  if (question === undefined)
    return { error: `Rejected in request ${requestId}.`, errorCause: { code: 'rejected_earlier' } };
  const repeated = { ...question.approval, approvals: [], rejections: addRequestToRejectionReasons(earlier) };
  const { error, errorCause } = toRejectionError(repeated, requestId);
  const advice = `Only ${listRejecters(earlier).join(' or ')} can allow a new request for this action`;
  return { error: `${error}. ${advice}${citeAskAgain(requestId)}`, errorCause };
}

/** Approvers read a repeated rejection without the earlier request's ID. */
export function hideEarlierRequest(text: string, requestId: string): string {
  return text.replaceAll(citeRequest(requestId), '(in an earlier request)').replace(citeAskAgain(requestId), '.');
}

/** Returns the people whose votes have rejected a request. */
export function listRejecters(request: RequestState): string[] {
  return listRejections(request).map(({ by }) => by);
}

/** Whoever approves an exact plan rejects its unticked steps, even once retention has erased the list. */
function listRejections({ question }: RequestState): readonly Vote[] {
  if (question === undefined) return [];
  const { status, action, approvals, rejections } = question.approval;
  if (status !== 'approved' || action.kind !== 'plan') return rejections;
  return approvals.map((vote) => ({ ...vote, reason: UNTICKED_REASON }));
}

function addRequestToRejectionReasons(earlier: RequestState): Vote[] {
  return listRejections(earlier).map((vote) => ({ ...vote, reason: citeRejection(vote.reason, earlier.requestId) }));
}

export function citeRejection(reason: string | undefined, requestId: string): string {
  return `${reason ?? 'no reason given'} ${citeRequest(requestId)}`;
}

function citeRequest(requestId: string): string {
  return `(in request ${requestId})`;
}

function citeAskAgain(requestId: string): string {
  return `, with: mandate ask-again ${requestId}`;
}
