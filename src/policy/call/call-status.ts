import type { ActionRequest } from '../approval/request-state.ts';
import { isErased } from '../retention.ts';
import type { CallRequest } from './call-request.ts';

/** The states of a tool call's action. src/integrations/README.md draws them. */
export type CallStatus =
  /** People have not decided yet. */
  | 'pending'
  /** A line or people have approved it, and no caller has claimed it. */
  | 'approved'
  /** A caller has claimed it, and executes the tool. */
  | 'running'
  /** The tool was started, and may or may not have had its effect. */
  | 'unknown'
  | 'done'
  /** The tool was started, and certainly had no effect. */
  | 'failed'
  /** People have rejected it. */
  | 'rejected'
  /** It has expired, the configuration does not permit it, or its agent or an operator has cancelled it. */
  | 'lapsed'
  /** The rules have changed, or an approver was disabled. A duplicate call is judged as if it had never existed. */
  | 'withdrawn'
  /** An outage or a temporary failure has ended it without an effect. The next duplicate call inherits its approval. */
  | 'interrupted';

/** Returns the state of a call's action. It is stored as the status of the draft, and two marks. */
export function getCallStatus({
  draft: { status, call },
  question,
}: Pick<ActionRequest, 'draft' | 'question'>): CallStatus {
  const isRejected = question?.approval.status === 'rejected';
  // An approver can take back the approval that an interrupted action has kept.
  if (call?.isInterrupted) return isRejected ? 'rejected' : 'interrupted';
  if (call?.isWithdrawn) return 'withdrawn';
  switch (status) {
    case 'pending':
    case 'approved':
      return status;
    case 'executing':
      return 'running';
    case 'needs_reconciliation':
      return 'unknown';
    case 'completed':
      return 'done';
    case 'completed_with_error':
      return 'failed';
    case 'rejected':
    case 'expired':
    case 'cancelled':
    case 'verify_failed':
    case 'terminal_unrecoverable':
      return isRejected ? 'rejected' : 'lapsed';
  }
}

/** Returns whether an action's tool is running, has run, or may have had its effect. */
export function hasStarted(action: CallRequest): boolean {
  return ['running', 'unknown', 'done'].includes(getCallStatus(action));
}

/** Returns whether an action's status is final. An unknown outcome still awaits its settlement. */
export function hasCallEnded(action: CallRequest): boolean {
  return !['pending', 'approved', 'running', 'unknown'].includes(getCallStatus(action));
}

/** Returns whether its agent has withdrawn an action, and it has ended without an effect. */
export function hasEndedWithdrawn(action: CallRequest): boolean {
  return action.draft.call.isWithdrawnByAgent === true && hasCallEnded(action) && !hasStarted(action);
}

/** Returns whether an interrupted action has people's approval, which the next duplicate call can still use. */
export function keepsApproval(request: CallRequest, nowMs: number): boolean {
  const { question, draft } = request;
  const isUsable = draft.call.endedAs === undefined && nowMs < draft.expiresAtMs;
  return getCallStatus(request) === 'interrupted' && question?.approval.status === 'approved' && isUsable;
}

/** Returns whether an action has ended without a decision against its call, which a new action then continues. */
export function isReplaceable(request: CallRequest, nowMs: number): boolean {
  const { call, expiresAtMs } = request.draft;
  const status = getCallStatus(request);
  if (status !== 'withdrawn' && status !== 'interrupted') return false;
  return call.endedAs === undefined && !isErased(call) && nowMs < expiresAtMs;
}

/** The marks that store the states for which drafts have no status. */
export const STATUS_MARKS = {
  withdrawn: { isWithdrawn: true },
  denied: { isWithdrawn: true, endedAs: 'denied' },
  superseded: { isWithdrawn: true, endedAs: 'failed' },
  interrupted: { isWithdrawn: true, isInterrupted: true },
} as const;
