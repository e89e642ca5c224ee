import type { Decision } from '../../contract/approval/terms.ts';
import type { ApprovalQuestion, RequestState, Subject } from '../approval/request-state.ts';
import { TAKEN_BACK, takesBack, type AcceptedDecision, type ApprovalState, type Vote } from '../approval/state.ts';
import { REMOVED } from '../retention.ts';
import { emptyAction } from './action.ts';
import { emptyDraft } from './draft.ts';
import { eraseFields, type Erasure } from './fields.ts';

const REQUEST: Erasure<RequestState> = {
  requestId: 'keep',
  workflowId: 'keep',
  createdAtMs: 'keep',
  question: (question) => eraseFields(question, QUESTION),
  draft: emptyDraft,
};

const QUESTION: Erasure<ApprovalQuestion> = {
  subject: (subject) => eraseFields(subject, SUBJECT),
  approval: emptyApproval,
  warnings: 'drop',
  askedAs: 'keep',
  approvalRulesDigest: 'keep',
  welcomed: 'keep',
  toNotify: 'keep',
  sharesComments: 'keep',
  remindedAtMs: 'keep',
  refused: 'keep',
  lastRefusal: 'drop',
  withdrawal: 'drop',
  rejectedIn: 'keep',
  converted: 'drop',
  grounds: 'drop',
  approvedIn: 'keep',
  gapUntil: 'keep',
  nonDelegable: 'keep',
};

const SUBJECT: Erasure<Subject> = {
  title: () => REMOVED,
  context: () => ({}),
  priority: 'keep',
  risk: 'drop',
  run: 'keep',
  stage: 'keep',
  reminders: 'keep',
  channels: 'keep',
};

// `emptyReason` replaces the reason in both, because it needs the other votes.
const VOTE: Erasure<Vote> = {
  by: 'keep',
  decisionId: 'keep',
  reason: 'keep',
  group: 'keep',
  despite: 'keep',
  atMs: 'keep',
};

const DECISION: Erasure<Decision> = {
  decisionId: 'keep',
  by: 'keep',
  verdict: 'keep',
  reason: 'keep',
  digest: 'keep',
  group: 'keep',
  edits: 'drop',
  despite: 'keep',
};

/** Removes titles, targets, payloads, receipts and reasons. IDs, people, kind, digests, outcome and times stay. */
export function emptyRequest(request: RequestState): RequestState {
  return eraseFields(request, REQUEST);
}

function emptyApproval(approval: ApprovalState): ApprovalState {
  const emptyVote = (vote: Vote): Vote => ({ ...eraseFields(vote, VOTE), ...emptyReason(approval, vote) });
  const accepted: Erasure<AcceptedDecision> = {
    decision: (decision) => ({ ...eraseFields(decision, DECISION), ...emptyReason(approval, decision) }),
    atMs: 'keep',
    expanded: 'drop',
  };
  return eraseFields(approval, {
    terms: (terms) => ({ ...terms, action: emptyAction(terms.action) }),
    status: 'keep',
    default: 'keep',
    objection: 'keep',
    action: emptyAction,
    digest: 'keep',
    digests: 'keep',
    approvers: 'keep',
    entitled: 'keep',
    level: 'keep',
    levelReachedAtMs: 'keep',
    deadlineMs: 'keep',
    clockMs: 'keep',
    endedAtMs: 'keep',
    allowedBy: 'keep',
    approvals: (votes) => votes.map(emptyVote),
    rejections: (votes) => votes.map(emptyVote),
    takenBackBy: 'keep',
    accepted: (decisions) => decisions.map((each) => eraseFields(each, accepted)),
  });
}

/** Keeps Mandate's own words at the start of a take-back. */
function emptyReason(approval: ApprovalState, vote: Omit<Vote, 'atMs'>): Pick<Vote, 'reason'> {
  const { decisionId, reason } = vote;
  if (reason === undefined) return {};
  const isRejection = approval.rejections.some((each) => each.decisionId === decisionId);
  if (!isRejection || !takesBack(approval, vote)) return { reason: REMOVED };
  return reason === TAKEN_BACK ? {} : { reason: `${TAKEN_BACK}: ${REMOVED}` };
}
