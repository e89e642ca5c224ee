import type { CallRequest } from './call-request.ts';

/** The states of a tool call's action. ARCHITECTURE.md draws them. */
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
  /** It has expired, was cancelled, or is not permitted by the configuration. */
  | 'lapsed'
  /** A change of the rules has ended it. An equal call is judged as if it had never existed. */
  | 'withdrawn'
  /** An outage has ended it before the tool started. The action of the next equal call inherits its approval. */
  | 'interrupted';

/** Returns the state of a call's action. It is stored as the status of the draft, and two marks. */
export function getCallStatus({ draft: { status, call }, question }: CallRequest): CallStatus {
  if (call.isWithdrawn) return call.isInterrupted ? 'interrupted' : 'withdrawn';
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
      return question?.approval.status === 'rejected' ? 'rejected' : 'lapsed';
  }
}

/** The marks that store the two states for which drafts have no status. */
export const STATUS_MARKS = {
  withdrawn: { isWithdrawn: true },
  interrupted: { isWithdrawn: true, isInterrupted: true },
} as const;
