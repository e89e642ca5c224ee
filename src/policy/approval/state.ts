import type { Action } from '../../contract/action.ts';
import type { ApprovalStatus, ApprovalTerms, Approver, Decision, Verdict } from '../../contract/approval/terms.ts';
import type { ActionError } from '../../contract/dispatch/error-cause.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';

/** The state of a question as plain JSON. */
export interface ApprovalState {
  readonly terms: ApprovalTerms;
  readonly status: ApprovalStatus;
  /** The effect of the deadline. Set with the status `expired`. */
  readonly default?: 'reject' | 'approve' | 'cancelRun';
  /** Says why the timeout rejects, although the request was made with `onTimeout: approve`. */
  readonly objection?: string;
  /** The current action. An approver's edit replaces it. */
  readonly action: Action;
  readonly digest: string;
  /** The digests of the original action and of each edit. The last one is current. */
  readonly digests: readonly string[];
  /** The people who were asked, including those of the reached escalation levels. */
  readonly approvers: readonly Approver[];
  /** For each level, the people who may still decide. Missing while no approver has lost a right. */
  readonly entitled?: readonly (readonly Approver[])[];
  readonly level: number;
  readonly levelReachedAtMs: number;
  readonly deadlineMs: number;
  /** The latest time that the request has seen. It never decreases. */
  readonly clockMs: number;
  readonly endedAtMs?: number;
  /** Set if it ended as it opened, without votes, because the rules allowed every step of an exact plan. */
  readonly allowedBy?: 'rules';
  /** The valid approvals in order. */
  readonly approvals: readonly Vote[];
  readonly rejections: readonly Vote[];
  /** The approver whose rejection took an approval back, or null. */
  readonly takenBackBy: string | null;
  /** All decisions ever accepted, including those that an edit has removed. */
  readonly accepted: readonly AcceptedDecision[];
}

export interface Vote {
  readonly by: string;
  readonly decisionId: string;
  readonly reason?: string;
  /** The group that the vote counts for. */
  readonly group?: string;
  /** The possible duplicates that the approver knew of, besides those in the request's own warning. */
  readonly despite?: readonly string[];
  readonly atMs: number;
}

export interface AcceptedDecision {
  readonly decision: Decision;
  readonly atMs: number;
  /** Its edits as top-level values, if any of them had a path. Up to 0.5.0, every name was a top-level one. */
  readonly expanded?: NonNullable<Decision['edits']>;
}

/** Returns the top-level values that a decision has replaced. */
export function getAppliedEdits(accepted: AcceptedDecision | undefined): Decision['edits'] {
  return accepted?.expanded ?? accepted?.decision.edits;
}

/** The start of the reason of a rejection that takes an approval back. */
export const TAKEN_BACK = 'the approval was taken back';

export function isEnded(state: ApprovalState): boolean {
  return state.status !== 'pending' && state.status !== 'suspended';
}

/** Returns the valid votes of both kinds in order. */
export function listValidVotes(state: ApprovalState): (Vote & { readonly verdict: Verdict })[] {
  const order = new Map(state.accepted.map(({ decision }, index) => [decision.decisionId, index]));
  return [
    ...state.approvals.map((vote) => ({ verdict: 'approve' as const, ...vote })),
    ...state.rejections.map((vote) => ({ verdict: 'reject' as const, ...vote })),
  ].sort((a, b) => (order.get(a.decisionId) ?? 0) - (order.get(b.decisionId) ?? 0));
}

/** Returns the people who were asked and have not lost their right since, with the groups that they are still in. */
export function currentApprovers({
  approvers,
  entitled,
  level,
}: Pick<ApprovalState, 'approvers' | 'entitled' | 'level'>): readonly Approver[] {
  return entitled === undefined ? approvers : mergeApprovers(...entitled.slice(0, level + 1));
}

/** Merges lists of approvers. Each person appears once, with the groups of all lists. */
export function mergeApprovers(...lists: readonly (readonly Approver[])[]): Approver[] {
  const groupsById = new Map<string, Set<string>>();
  for (const { id, groups } of lists.flat()) {
    groupsById.set(id, new Set([...(groupsById.get(id) ?? []), ...groups]));
  }
  return Array.from(groupsById, ([id, groups]) => ({ id, groups: [...groups] }));
}

/** Returns whether a rejection that counts has taken an approval back, in this request or in the one that it repeats. */
export function takesBack({ takenBackBy }: ApprovalState, { by }: Pick<Vote, 'by'>): boolean {
  return by === takenBackBy;
}

export function findTakeBack(approval: ApprovalState): Vote | undefined {
  return approval.rejections.find((vote) => takesBack(approval, vote));
}

/** Describes who rejected the request and why. */
export function rejectionReasonsText(approval: ApprovalState): string {
  return toRejectionError(approval).error;
}

/** `rejectedIn` is the earlier request whose rejection this one repeats. */
export function toRejectionError(approval: ApprovalState, rejectedIn?: string): ActionError {
  const rejections = listValidVotes(approval)
    .filter(({ verdict }) => verdict === 'reject')
    .map(({ by, reason = 'no reason given' }) => ({ by, reason }));
  const error = rejections.map(formatRejection).join('; ');
  if (rejectedIn !== undefined) return { error, errorCause: { code: 'rejected_earlier', rejections, rejectedIn } };
  const takenBackBy = findTakeBack(approval)?.by;
  return { error, errorCause: { code: 'rejected', rejections, ...omitUndefined({ takenBackBy }) } };
}

export function formatRejection({ by, reason }: { readonly by: string; readonly reason: string }): string {
  return `Rejected by ${by}: ${reason}`;
}
