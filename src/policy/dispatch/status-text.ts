import type { ApprovalStatus } from '../../contract/approval/terms.ts';
import type { DraftStatus, Deferral } from '../../contract/dispatch/dispatch.ts';
import type { ErrorCause } from '../../contract/dispatch/error-cause.ts';
import { isAllowedStep, type DraftState, type PlanApproval } from './draft-state.ts';

/** The states of tool calls that say more than the status of their draft. */
type CallDetail = 'waits_for_agent' | 'interrupted' | 'failed_temporarily' | 'allowed';

/** What people read for the status of an action or a request, on the page and in the terminal. */
export const STATUS_LABELS: Readonly<Record<DraftStatus | ApprovalStatus | CallDetail, string>> = {
  pending: 'Waiting for a decision',
  suspended: 'Waiting for a decision',
  approved: 'Approved',
  waits_for_agent: 'Approved, not carried out yet',
  allowed: 'Allowed to run',
  interrupted: 'Not started',
  failed_temporarily: 'Failed temporarily',
  executing: 'Executing',
  completed: 'Done',
  completed_with_error: 'Failed',
  terminal_unrecoverable: 'Failed',
  needs_reconciliation: 'Unknown outcome',
  rejected: 'Rejected',
  expired: 'Expired',
  cancelled: 'Withdrawn',
  superseded: 'Replaced',
  verify_failed: 'Refused',
};

/** What tells a denial from a rejection, and a missing verdict from a missing decision. */
export interface StatusCause {
  readonly errorCause?: ErrorCause | undefined;
  readonly deferred?: Pick<Deferral, 'awaits'> | undefined;
  /** A report's entry has `allowedBy`, and a stored action has `planApproval`. */
  readonly allowedBy?: 'rules' | undefined;
  readonly planApproval?: PlanApproval | undefined;
}

/** An approval ends a request, but not an action. */
export function actionLabel(status: DraftStatus, cause: StatusCause = {}): string {
  const { errorCause, deferred, allowedBy } = cause;
  if (deferred?.awaits === 'rules' || deferred?.awaits === 'recheck') return 'Waiting to be checked';
  if (deferred?.awaits === 'key') return 'Waiting for another action';
  if (errorCause?.code === 'denied') return 'Denied';
  if (errorCause?.code === 'key_used' || errorCause?.code === 'key_held') return STATUS_LABELS.verify_failed;
  // A report lists an action as pending until it's claimed.
  const isUnclaimed = status === 'approved' || status === 'pending';
  if (isUnclaimed && (allowedBy !== undefined || isAllowedStep(cause))) return 'Allowed by the rules, not executed yet';
  return status === 'approved' ? `${STATUS_LABELS.approved}, not executed yet` : STATUS_LABELS[status];
}

/** Returns the label for the terminal, which lists actions beside runs. The ends that both have keep one name. */
export function actionStatusText(status: DraftStatus, cause?: StatusCause): string {
  return status === 'completed' || status === 'cancelled' ? status : actionLabel(status, cause).toLowerCase();
}

/** An action that a rule allows has the status `approved`, although nobody has approved it. */
export function namePermission({ approvedBy, ruling, key }: DraftState): 'allowed' | 'approved' {
  return approvedBy === 'policy' && (ruling ?? key) !== undefined ? 'allowed' : 'approved';
}
