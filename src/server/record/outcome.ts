import type { ApprovalStatus } from '../../contract/approval/terms.ts';
import type { DraftStatus } from '../../contract/dispatch/dispatch.ts';
import { omitUndefined } from '../../contract/omit-undefined.ts';
import type { DecisionRecord } from '../../contract/run/run.ts';
import { WAITS_FOR_AGENT } from '../../policy/approval/agent-call-text.ts';
import { hasRequestedChanges, readChangesInError } from '../../policy/review/requested-changes.ts';
import { rejectionReasonsText, listValidVotes } from '../../policy/approval/state.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';

/** The state of an action or a request. */
export type OutcomeGroup = 'done' | 'failed' | 'rejected' | 'unknown' | 'open';

export interface ShownOutcome {
  readonly group: OutcomeGroup;
  /** One to three words, such as `Failed`. */
  readonly text: string;
  /** Details, such as the error. */
  readonly reason?: string;
}

const NO_DECISION = 'no decision before the deadline';

const CHANGES: ShownOutcome = { group: 'rejected', text: 'Changes requested' };

const DRAFTS: Readonly<Record<DraftStatus, ShownOutcome>> = {
  pending: { group: 'open', text: 'Waiting' },
  approved: { group: 'open', text: 'Approved, not executed yet' },
  executing: { group: 'open', text: 'Executing' },
  completed: { group: 'done', text: 'Done' },
  completed_with_error: { group: 'failed', text: 'Failed' },
  needs_reconciliation: { group: 'unknown', text: 'Unknown outcome' },
  rejected: { group: 'rejected', text: 'Rejected' },
  expired: { group: 'rejected', text: 'Expired' },
  cancelled: { group: 'rejected', text: 'Withdrawn' },
  verify_failed: { group: 'rejected', text: 'Refused' },
  terminal_unrecoverable: { group: 'failed', text: 'Failed' },
};

const APPROVALS: Readonly<Record<ApprovalStatus, ShownOutcome>> = {
  pending: { group: 'open', text: 'Waiting for people' },
  suspended: {
    group: 'open',
    text: 'Waiting for people',
    reason: 'the deadline has passed, but approvers can still decide',
  },
  approved: { group: 'done', text: 'Approved' },
  rejected: { group: 'rejected', text: 'Rejected' },
  expired: { group: 'rejected', text: 'Rejected', reason: NO_DECISION },
  cancelled: { group: 'rejected', text: 'Withdrawn' },
  superseded: { group: 'rejected', text: 'Replaced by a newer request' },
};

/** Returns whether an operator should check the result. */
export function needsAttention(group: OutcomeGroup): boolean {
  return group === 'failed' || group === 'unknown';
}

export function getDraftOutcome({
  status,
  default: applied,
  error,
}: {
  readonly status: DraftStatus;
  /** The timeout option that was applied, if the deadline passed without a decision. */
  readonly default?: string | undefined;
  readonly error?: string | undefined;
}): ShownOutcome {
  if (status === 'expired' && applied !== undefined) return APPROVALS.expired;
  return withReason(DRAFTS[status], error);
}

function withReason(outcome: ShownOutcome, reason: string | undefined): ShownOutcome {
  const changes = readChangesInError(reason);
  if (changes !== undefined) return { ...CHANGES, reason: `${CHANGES.text} ${changes}` };
  return { ...outcome, ...omitUndefined({ reason }) };
}

export function getApprovalOutcome({
  status,
  default: applied,
  votes = [],
}: {
  readonly status: ApprovalStatus;
  readonly default?: string | undefined;
  readonly votes?: readonly DecisionRecord[];
}): ShownOutcome {
  if (status === 'rejected' && hasRequestedChanges(votes)) return CHANGES;
  const isApproved = status === 'expired' && applied === 'approve';
  return isApproved ? { ...APPROVALS.approved, reason: NO_DECISION } : APPROVALS[status];
}

/** Returns the result of a request: that of its action, or of the approval if it has none. */
export function getRequestOutcome({ question, draft }: RequestState): ShownOutcome {
  const asked = question && getApprovalOutcome(question.approval);
  if (draft?.call !== undefined && draft.status === 'approved')
    return withReason({ group: 'open', text: WAITS_FOR_AGENT }, draft.deferred?.reason);
  if (draft !== undefined) {
    // While approvers are asked, the state of the approval is more exact.
    return draft.status === 'pending' && asked !== undefined ? asked : getDraftOutcome(draft);
  }
  if (asked === undefined || question === undefined) return DRAFTS.pending;
  const reason = rejectionReasonsText(question.approval);
  return reason === '' || asked.group !== 'rejected' ? asked : withReason(asked, reason);
}

/** Returns who approved or rejected a request: people, a standing approval, or rules that need no approval. */
export function decisionSourceText({ question, draft }: RequestState): string {
  const people = question === undefined ? [] : listValidVotes(question.approval).map(({ by }) => by);
  if (people.length > 0) return people.join(', ');
  if (draft?.mandate !== undefined) return `standing approval ${draft.mandate}`;
  return draft?.approvedBy === 'policy' ? 'no approval needed' : '';
}

/** Returns an outcome as one text, for example `Rejected: no decision before the deadline`. */
export function outcomeText({ text, reason }: ShownOutcome): string {
  if (reason === undefined || reason === '') return text;
  // Some reasons repeat the text: `Rejected by ana: …`.
  return reason.startsWith(text) ? reason : `${text}: ${reason}`;
}
