import type { DecisionAnswer, InboxItem } from '../../contract/approval/request.ts';
import type { Verdict } from '../../contract/approval/terms.ts';
import { escapeControls } from '../plain-text.ts';
import { describeVote } from '../review/requested-changes.ts';

/** Returns whether a decision can still change the request. */
export function isOpen({ status }: Pick<InboxItem, 'status'>): boolean {
  return status === 'pending' || status === 'suspended';
}

/** Returns whether this person may decide and has not decided yet. */
export function mayStillDecide(person: string, item: InboxItem): boolean {
  const { approvers, barred, votes } = item;
  return (
    isOpen(item) && approvers.includes(person) && !barred.includes(person) && !votes.some(({ by }) => by === person)
  );
}

/** Returns whether the votes of people have ended the request. */
export function isDecidedByVotes({ status }: Pick<InboxItem, 'status'>): boolean {
  return status === 'approved' || status === 'rejected';
}

/** Returns the status. After a timeout, its effect follows: `expired(approve)`. */
export function statusText({ status, default: applied }: Pick<DecisionAnswer, 'status' | 'default'>): string {
  return applied === undefined ? status : `${status}(${applied})`;
}

export function voteText(vote: InboxItem['votes'][number]): string {
  const { verb, reason } = describeVote(vote);
  return `${escapeControls(vote.by)} ${verb}${reason === undefined ? '' : ` (${escapeControls(reason)})`}`;
}

/** Explains to an approver that the request is closed, how and by whom. */
export function createClosedRequestAnswer(item: InboxItem): DecisionAnswer {
  const { deadline, default: applied, votes } = item;
  const request = `Request ${escapeControls(item.requestId)}`;
  const status = finalStatus(item);
  if (status === 'expired') {
    const message = `${request} has ended as ${statusText(item)}, because the deadline ${deadline} has passed. If a decision is still needed, ask ${escapeControls(item.requester)} for a new request.`;
    return { outcome: 'TooLate', status, message, deadline, ...(applied === undefined ? {} : { default: applied }) };
  }
  const deciding = isDecidedByVotes(item) ? votes : [];
  const why = deciding.map(voteText).join('; ');
  const message = `${request} has ended as ${status}${why === '' ? '' : `: ${why}`}. If a decision is still needed, ask ${escapeControls(item.requester)} for a new request.`;
  return { outcome: 'AlreadyDecided', status, message };
}

/** Returns `accepted` if this person's vote was counted, and otherwise why the request is closed. */
export function answerLateDecision(item: InboxItem, voterId: string | undefined, verdict: Verdict): DecisionAnswer {
  const counted = item.votes.some((vote) => vote.by === voterId && vote.verdict === verdict);
  return counted ? { outcome: 'accepted', status: finalStatus(item) } : createClosedRequestAnswer(item);
}

/** Returns `cancelled` for an open request, whose workflow was terminated before it could record an end. */
function finalStatus(item: InboxItem): InboxItem['status'] {
  return isOpen(item) ? 'cancelled' : item.status;
}
