import type { ApprovalResult, DecisionAnswer, InboxItem } from '../../contract/approval/request.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { DecisionRecord } from '../../contract/run/run.ts';
import { markQuestion } from '../../contract/approval/question.ts';
import { timeoutOutcome } from './deadline.ts';
import type { DecisionResult } from './decide.ts';
import type { RequestIdentity, ApprovalQuestion } from './request-state.ts';
import { isBarredFromDeciding, remainingVotes } from './quorum.ts';
import { currentApprovers, listValidVotes, type ApprovalState } from './state.ts';

/** Returns a request as an inbox shows it. */
export function toInboxItem(
  { requestId, workflowId, createdAtMs }: RequestIdentity,
  question: ApprovalQuestion,
): InboxItem {
  const { subject, approval, nonDelegable, lastRefusal, withdrawal, sharesComments, converted } = question;
  const { terms, action, digest, digests, status } = approval;
  const { context, reminders: _reminders, channels: _channels, run: runId, ...about } = subject;
  const { nonDelegable: proposed, ...others } = context;
  const refused = nonDelegable ?? proposed;
  const approvers = currentApprovers(approval).map(({ id }) => id);
  return {
    requestId,
    workflowId,
    ...omitUndefined({ ...about, runId }),
    kind: action.kind,
    action,
    context:
      refused === undefined || (Array.isArray(refused) && refused.length === 0)
        ? others
        : { ...others, nonDelegable: refused as string[] },
    digest,
    digests,
    editable: terms.editable,
    irreversible: terms.irreversible,
    requester: terms.requester,
    approvers,
    barred: approvers.filter((id) => isBarredFromDeciding(terms, id)),
    groups: [...new Set(approval.approvers.flatMap(({ groups }) => groups))],
    level: approval.level,
    createdAt: new Date(createdAtMs).toISOString(),
    deadline: new Date(approval.deadlineMs).toISOString(),
    onTimeout: timeoutOutcome(approval),
    needs: remainingVotes(approval),
    votes: toVoteRecords(approval),
    status,
    ...omitUndefined({ default: approval.default, lastRefusal, withdrawal, warningCode: question.warnings?.[0]?.code }),
    ...omitUndefined({ sharesComments, allowedBy: approval.allowedBy }),
    ...markQuestion(action),
    ...(converted && { isRuled: true, converted }),
    overdue: status === 'suspended',
  };
}

/** Returns the result of the workflow `approval`. */
export function toApprovalResult({ requestId }: RequestIdentity, { approval }: ApprovalQuestion): ApprovalResult {
  const { status, action, digest, digests, endedAtMs = approval.clockMs } = approval;
  return {
    requestId,
    status,
    ...omitUndefined({ default: approval.default, allowedBy: approval.allowedBy }),
    action,
    digest,
    digests,
    decisions: toVoteRecords(approval),
    endedAt: new Date(endedAtMs).toISOString(),
  };
}

function toVoteRecords(approval: ApprovalState): DecisionRecord[] {
  return listValidVotes(approval).map(({ by, verdict, reason, group, atMs }) => ({
    by,
    verdict,
    at: new Date(atMs).toISOString(),
    ...omitUndefined({ reason, group }),
  }));
}

/** Returns the answer to an approver's decision. */
export function toDecisionAnswer(
  answer: DecisionResult,
  { status, default: applied, action }: ApprovalState,
): DecisionAnswer {
  const how = { outcome: answer.outcome, status, ...omitUndefined({ default: applied }), ...markQuestion(action) };
  if (answer.outcome === 'accepted') return { ...how, ...(answer.duplicate ? { duplicate: true } : {}) };
  const deadline = answer.deadlineMs === undefined ? undefined : new Date(answer.deadlineMs).toISOString();
  return {
    ...how,
    message: answer.message,
    ...omitUndefined({ deadline, code: answer.code, refusedEdit: answer.refusedEdit }),
  };
}
