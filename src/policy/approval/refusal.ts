import type { InvalidDecisionCode } from '../../contract/approval/request.ts';
import type { ApprovalTerms, Decision, Refusal } from '../../contract/approval/terms.ts';
import type { CodedReason } from '../../contract/call/grounds.ts';
import { mayBeSamePerson } from '../../contract/github-login.ts';
import { isInterestedParty, isBarredFromDeciding, eligibleApprovers, formatUpToFiveNames } from './quorum.ts';
import { explainClosedRequest } from './closed-text.ts';
import { currentApprovers, isEnded, listValidVotes, type ApprovalState } from './state.ts';

export interface RefusedDecision {
  readonly outcome: Refusal;
  /** One line that says what is wrong and what to do. */
  readonly message: string;
  readonly code?: InvalidDecisionCode;
  readonly refusedEdit?: CodedReason;
  /** With `TooLate`: the deadline that has passed. */
  readonly deadlineMs?: number;
}

export function refuseInvalidDecision(message: string, code?: InvalidDecisionCode): RefusedDecision {
  return { outcome: 'Invalid', message, ...(code && { code }) };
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
    return {
      outcome: 'SelfApproval',
      message: `${who} ${explainBar(state.terms, by)}, so another approver must decide; ask ${eligibleApproversText(state)}`,
    };
  }
  if (digest !== state.digest) {
    const message = `the decision names the digest ${digest}, but the current action has the digest ${state.digest}; read the request again, then decide`;
    return { outcome: 'DigestMismatch', message };
  }
  const vote = listValidVotes(state).find((each) => each.by === by);
  if (vote !== undefined) {
    const message = `${who} already ${vote.verdict === 'approve' ? 'approved' : 'rejected'} this, and votes are final`;
    return { outcome: 'AlreadyVoted', message };
  }
  return undefined;
}

function explainBar(terms: ApprovalTerms, id: string): string {
  if (isInterestedParty(terms, id)) return 'is the agent that the request is about';
  return mayBeSamePerson(terms.requester, id) ? 'made the request' : 'started this work and counts as its requester';
}

function refuseDecisionAfterEnd(state: ApprovalState): RefusedDecision {
  const { status, deadlineMs } = state;
  const message = explainClosedRequest('the request', {
    status,
    default: state.default,
    deadline: new Date(deadlineMs).toISOString(),
    requester: state.terms.requester,
    // The ledger records each refusal, and shouldn't repeat the approvers' reasons.
    votes: listValidVotes(state).map(({ by, verdict }) => ({ by, verdict })),
  });
  return status === 'expired' ? { outcome: 'TooLate', message, deadlineMs } : { outcome: 'AlreadyDecided', message };
}

function eligibleApproversText(state: ApprovalState): string {
  const people = eligibleApprovers({ ...state, approvers: currentApprovers(state) });
  return people.length === 0 ? 'the requester for a new request' : formatUpToFiveNames(people, 'or');
}
