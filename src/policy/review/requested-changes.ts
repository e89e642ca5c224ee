import { joinRequestedChanges, readRequestedChanges } from '../../contract/agent/rounds.ts';
import type { InboxItem } from '../../contract/approval/request.ts';
import type { StoredError } from '../../contract/dispatch/error-cause.ts';
import type { DecisionRecord } from '../../contract/run/run.ts';
import { formatRejection } from '../approval/state.ts';

interface Vote {
  readonly verdict: DecisionRecord['verdict'];
  readonly reason?: string | undefined;
}

interface VoteWords {
  readonly verb: 'approved' | 'rejected' | 'requested changes' | 'answered' | 'stopped';
  readonly reason: string | undefined;
}

/** Returns what an approver did, and their own words. */
export function describeVote({ verdict, reason }: Vote, isQuestion = false): VoteWords {
  if (isQuestion) return { verb: verdict === 'approve' ? 'answered' : 'stopped', reason };
  if (verdict === 'approve') return { verb: 'approved', reason };
  const changes = readRequestedChanges(reason ?? '');
  return changes === undefined ? { verb: 'rejected', reason } : { verb: 'requested changes', reason: changes };
}

/** Returns whether approvers can send a tool call or an agent's work back. */
export function offersChanges({ mayRequestChanges, review }: InboxItem): boolean {
  return mayRequestChanges === true || review?.mayRequestChanges === true;
}

export const MAY_TAKE_EFFECT_TWICE =
  'another copy of this call may have run, is still waiting or was already sent back, so this could be carried out twice';

export function hasRequestedChanges(votes: readonly Vote[]): boolean {
  return joinRequestedChanges(votes.filter(({ verdict }) => verdict === 'reject')) !== undefined;
}

/** Returns whether the error of an action repeats the decisions of its approvers. */
export function repeatsDecision(stored: StoredError): boolean {
  const code = stored.errorCause?.code;
  return code === 'rejected' || code === 'rejected_earlier';
}

/** Rewords the error of a rejected action as `by NAME: TEXT`. Returns undefined unless changes were requested. */
export function readChangesInError(stored: StoredError): string | undefined {
  const [first, ...others] = stored.errorCause?.rejections ?? [];
  if (first === undefined || joinRequestedChanges([first, ...others]) === undefined) return undefined;
  const changes = readRequestedChanges(first.reason);
  return changes && [`by ${first.by}: ${changes}`, ...others.map(formatRejection)].join('; ');
}
