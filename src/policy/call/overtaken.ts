import type { Vote } from '../approval/state.ts';
import { findDuplicateWarning, listRequestWarnings } from '../approval/warnings.ts';
import { getApprovalId, getArguments, type CallRequest } from './call-request.ts';
import { hasStarted } from './call-status.ts';
import { isIdenticalRetry } from './possible-repeat.ts';

// Lea gets an email about a refund. Tom then approves a reworded copy, which is paid. Lea's email says nothing about
// that, so her reply isn't consent to a second refund.

/** Returns whether a possible duplicate has started, and one of the action's approvers may not have known that. */
export function isOvertaken(own: CallRequest, others: readonly CallRequest[]): boolean {
  if (own.question === undefined) return false;
  const { approvals, endedAtMs = Infinity } = own.question.approval;
  const firstVoteMs = Math.min(endedAtMs, ...approvals.map(({ atMs }) => atMs));
  return others.filter(hasStarted).some((other) => {
    const startedLater = (other.draft.begunAtMs ?? 0) >= firstVoteMs;
    // An MCP client that makes the same call twice waits for both, so they start in either order.
    if (startedLater && !isIdenticalRetry(other, getArguments(own.draft))) return true;
    if (wasAskedAbout(own, other)) return false;
    return approvals.length === 0 || !approvals.every((vote) => knowsOf(vote, own, other));
  });
}

/** Returns whether a request has warned from the start that the other action is approved. */
export function wasAskedAbout(own: CallRequest, other: CallRequest): boolean {
  const { approvedIds = [] } = findDuplicateWarning(listRequestWarnings(own)) ?? {};
  return approvedIds.includes(getApprovalId(other));
}

function knowsOf({ by, despite = [] }: Vote, own: CallRequest, other: CallRequest): boolean {
  if (despite.includes(getApprovalId(other))) return true;
  const approvedBoth = other.question?.approval.approvals.some((vote) => vote.by === by) === true;
  // The later request has warned of the earlier one, unless it took an edit to make them alike.
  return approvedBoth && own.draft.call.gist === other.draft.call.gist;
}
