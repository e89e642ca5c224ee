import { z } from 'zod';
import { CodedReason } from '../call/grounds.ts';

const ActionErrorCode = z.enum([
  'rejected',
  'rejected_earlier',
  'withdrawn',
  'now_denied',
  'undecided',
  'approval_unused',
  'start_overdue',
  'report_overdue',
  'superseded',
  'facts_changed',
  'rules_changed',
  'approval_rules_changed',
  'duplicate_started',
  // The same up to 0.5.0, which only noticed a start after the approval.
  'overtaken',
  'already_done',
  'duplicate_approved',
  // With these six, no new request replaces the action.
  'denied',
  'facts_outdated',
  'approval_missing',
  'key_used',
  'key_held',
  'repeat_unapproved',
  'cancelled_undecided',
  'cancelled_unstarted',
  'run_ended',
  'workflow_terminated',
  'unstarted',
  'restored',
  // The outcome is unknown, and the user's Temporal activity can still report it.
  'activity_open',
  // With these six, the outcome is unknown. A tool's error doesn't say how far it got, or its result only looks like one.
  'returned_error',
  'guessed_error',
  // The tool itself reports a timeout or a lost connection.
  'reported_loss',
  'timed_out',
  'unanswered',
  'worker_lost',
  // An MCP action wasn't sent, because it can't run in the session of the calls before it.
  'session_lost',
  // A restricted action has no valid attestation, or another action has used it.
  'unattested',
  // After the approval, the agent's trust tier or the scope of its stage excludes the action.
  'out_of_scope',
  // An operator has found that this completed action didn't happen, or that an earlier one of its plan's run didn't.
  'corrected',
  'earlier_corrected',
  // Nothing depends on the text. Other errors of a tool or a kind have this code.
  'other',
]);
export type ActionErrorCode = z.infer<typeof ActionErrorCode>;

/** What an action's error means. It's redacted and erased with that sentence, and only `code` stays. */
export const ErrorCause = z.object({
  // A newer version may have more codes.
  code: ActionErrorCode.catch('other'),
  /** With `rejected` and `rejected_earlier`. */
  rejections: z.array(z.object({ by: z.string(), reason: z.string() })).exactOptional(),
  /** With `rejected`: the approver whose rejection took an approval back. */
  takenBackBy: z.string().exactOptional(),
  /** With `rejected_earlier`: the request whose rejection still applies. */
  rejectedIn: z.string().exactOptional(),
  /** With `denied` and `now_denied`. */
  denial: CodedReason.exactOptional(),
  /** With an unknown outcome: the words of the tool, the server or the kind, without Mandate's sentence around them. */
  quote: z.string().exactOptional(),
  /** With an unknown outcome: what the kind's lookup has answered. */
  lookUp: z.string().exactOptional(),
  /** With an unknown outcome: when the last attempt started. */
  sentAt: z.string().exactOptional(),
});
export type ErrorCause = Readonly<z.infer<typeof ErrorCause>>;

export interface ActionError {
  readonly error: string;
  readonly errorCause: ErrorCause;
}

/** An error in a row, a ledger entry or an answer. Entries and results of 0.5.0 and earlier have no cause. */
export interface StoredError {
  readonly error?: string | undefined;
  readonly errorCause?: ErrorCause | undefined;
}
