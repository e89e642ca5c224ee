import { ALLOWED_FOR, DECISION_VALID_MS, ONE_CALL } from '../../../contract/agent/agent-call.ts';
import type { ApprovalResult } from '../../../contract/approval/request.ts';
import { toApprovalResult } from '../../../policy/approval/inbox-item.ts';
import type { RequestState } from '../../../policy/approval/request-state.ts';

/**
 * Returns whether the decision about a request still applies: for 24 hours, or until the end of the approved session.
 */
export function hasUnexpiredDecision({ status, action, endedAt }: ApprovalResult): boolean {
  if (status === 'approved' && action.payload[ALLOWED_FOR] !== ONE_CALL) return true;
  return (status === 'approved' || status === 'rejected') && Date.now() - Date.parse(endedAt) < DECISION_VALID_MS;
}

/** Returns whether an approval covers a call of this session. People approve one call or one session. */
export function isApprovalUsableInSession({ action }: ApprovalResult, sessionId: string): boolean {
  const allowedFor = action.payload[ALLOWED_FOR];
  return allowedFor === ONE_CALL || allowedFor === sessionId;
}

/** Returns whether the decision about a request applies to a call of this session now. */
export function appliesToSession(result: ApprovalResult, sessionId: string): boolean {
  return hasUnexpiredDecision(result) && (result.status !== 'approved' || isApprovalUsableInSession(result, sessionId));
}

/** Returns how the question of a request has ended, or undefined if it is open or people were not asked. */
export function readDecision(state: RequestState): ApprovalResult | undefined {
  return state.question?.approval.endedAtMs === undefined ? undefined : toApprovalResult(state, state.question);
}
