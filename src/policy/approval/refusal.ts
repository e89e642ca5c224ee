import type { Decision, Refusal } from '../../contract/approval/terms.ts';
import type { CodedReason } from '../../contract/call/grounds.ts';
import { isInterestedParty, isBarredFromDeciding, eligibleApprovers, formatUpToFiveNames } from './quorum.ts';
import { isDecidedByVotes } from './request-state.ts';
import { currentApprovers, isEnded, listValidVotes, type ApprovalState } from './state.ts';

export interface RefusedDecision {
  readonly outcome: Refusal;
  /** One line that says what is wrong and what to do. */
  readonly message: string;
  readonly refusedEdit?: CodedReason;
  /** With `TooLate`: the deadline that has passed. */
  readonly deadlineMs?: number;
}

export function refuseInvalidDecision(message: string): RefusedDecision {
  return { outcome: 'Invalid', message };
}

/** Returns the first reason why a person may not decide this request now. */
export function findDecisionRefusal(state: ApprovalState, { by, digest }: Decision): RefusedDecision | undefined {
  const who = JSON.stringify(by);
  if (isEnded(state)) return refuseDecisionAfterEnd(state);
  if (!currentApprovers(state).some(({ id }) => id === by)) {
    const why = state.approvers.some(({ id }) => id === by)
      ? 'was asked, but has left the group or lost the role that this request needs'
      : 'is not an approver of this request';
    return { outcome: 'NotAnApprover', message: `${who} ${why}; ask ${eligibleApproversText(state)}` };
  }
  if (isBarredFromDeciding(state.terms, by)) {
    const why = isInterestedParty(state.terms, by)
      ? `${who} is the agent that the request is about`
      : `${who} made the request`;
    return {
      outcome: 'SelfApproval',
      message: `${why}, so another person must decide; ask ${eligibleApproversText(state)}`,
    };
  }
  if (digest !== state.digest) {
    const message = `the decision names the digest ${digest}, but the current action has the digest ${state.digest}; read the request again, then decide`;
    return { outcome: 'DigestMismatch', message };
  }
  const vote = listValidVotes(state).find((each) => each.by === by);
  if (vote !== undefined) {
    const message = `${who} has already decided (${vote.verdict}), and votes are final; if the vote was a mistake, tell the other approvers before they decide`;
    return { outcome: 'AlreadyVoted', message };
  }
  return undefined;
}

function refuseDecisionAfterEnd(state: ApprovalState): RefusedDecision {
  const { status, default: applied, deadlineMs } = state;
  if (status === 'expired') {
    const due = new Date(deadlineMs).toISOString();
    const message = `the deadline ${due} has passed, and the request ended with its default, ${applied}; create a new request if a decision is still needed`;
    return { outcome: 'TooLate', message, deadlineMs };
  }
  const deciding = isDecidedByVotes(state) ? listValidVotes(state) : [];
  const by = deciding.map((vote) => `${JSON.stringify(vote.by)} (${vote.verdict})`);
  const message = `the request has ended as ${status}${by.length === 0 ? '' : ` by ${by.join(', ')}`}; create a new request if a decision is still needed`;
  return { outcome: 'AlreadyDecided', message };
}

function eligibleApproversText(state: ApprovalState): string {
  const people = eligibleApprovers({ ...state, approvers: currentApprovers(state) });
  return people.length === 0 ? 'the requester for a new request' : formatUpToFiveNames(people, 'or');
}
