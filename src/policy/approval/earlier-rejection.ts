import type { RequestState } from './request-state.ts';
import { isEnded, rejectionReasonsText, type ApprovalState, type Vote } from './state.ts';

/** Rejects a request with the votes of an earlier one about the same action in the same run. */
export function rejectLikeEarlierRequest(earlier: RequestState, approval: ApprovalState, nowMs: number): ApprovalState {
  if (isEnded(approval)) return approval;
  const endedAtMs = Math.max(nowMs, approval.clockMs);
  return {
    ...approval,
    status: 'rejected',
    rejections: addRequestToRejectionReasons(earlier),
    clockMs: endedAtMs,
    endedAtMs,
  };
}

/** Describes who rejected an action, why and in which request, and who can allow it to be requested again. */
export function earlierRejectionText(earlier: RequestState): string {
  const { question, requestId } = earlier;
  if (question === undefined) return `Rejected in request ${requestId}.`;
  const reasons = rejectionReasonsText({
    ...question.approval,
    approvals: [],
    rejections: addRequestToRejectionReasons(earlier),
  });
  return `${reasons}. Only ${listRejecters(earlier).join(' or ')} can allow a new request for this action, with: mandate ask-again ${requestId}`;
}

/** Returns the people whose votes have rejected a request. */
export function listRejecters({ question }: RequestState): string[] {
  return (question?.approval.rejections ?? []).map(({ by }) => by);
}

function addRequestToRejectionReasons({ question, requestId }: RequestState): Vote[] {
  const votes = question?.approval.rejections ?? [];
  return votes.map((vote) => ({ ...vote, reason: citeRejection(vote.reason, requestId) }));
}

export function citeRejection(reason: string | undefined, requestId: string): string {
  return `${reason ?? 'no reason given'} (in request ${requestId})`;
}
