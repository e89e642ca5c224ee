import { ApprovalRequest } from '../../contract/approval/request.ts';
import type { Approver } from '../../contract/approval/terms.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { DispatchOutcome } from '../../contract/dispatch/dispatch.ts';
import { ApprovalLifecycle } from '../../policy/approval/approval-lifecycle.ts';
import { openApproval } from '../../policy/approval/opening.ts';
import type { RequestChanges, RequestState } from '../../policy/approval/request-state.ts';
import { listLevels } from '../../policy/approval/rights.ts';
import { listPlainWarnings } from '../../policy/approval/warnings.ts';

/** Closes the question about a draft that has started or ended. A rejection by people is restored, so that it binds again. */
export function closeQuestion(
  state: RequestState,
  outcome: DispatchOutcome,
  changes: RequestChanges,
  endedMs: number,
): Pick<RequestState, 'question'> {
  const { status, requestId, digest, digests = [digest], errorCause: cause } = outcome;
  // `rejected_earlier` repeats the rejection of another request, which is restored by itself.
  const isRejected = status === 'rejected' && requestId !== undefined && cause?.code === 'rejected';
  const rejections = isRejected ? (cause.rejections ?? []) : [];
  const question = state.question ?? rebuildRejectedQuestion(state, rejections);
  if (question === undefined) return {};
  const asked = new ApprovalLifecycle(state, question, changes);
  if (rejections.length === 0) asked.cancel(endedMs);
  else {
    const endedAt = new Date(endedMs).toISOString();
    const decisions = rejections.map((vote) => ({ ...vote, verdict: 'reject' as const, at: endedAt }));
    asked.restoreEnd(
      { status: 'rejected', action: question.approval.action, digest, digests, decisions, endedAt },
      cause?.takenBackBy,
    );
  }
  return { question: asked.question };
}

/** Rebuilds a question that was opened after the backup. Of its terms, only the people who rejected it are known. */
function rebuildRejectedQuestion(
  { draft, createdAtMs }: RequestState,
  rejections: readonly { readonly by: string }[],
): RequestState['question'] {
  if (draft === undefined || rejections.length === 0) return undefined;
  const { action, requester, run, title = action.kind } = draft.request;
  const approvers = [...new Set(rejections.map(({ by }) => by))].map((id) => ({ id }));
  const rule = { requesterMayDecide: true };
  const { data } = ApprovalRequest.safeParse({ title, action, requester, run, approvers, rule });
  return data && rebuildQuestion(data, createdAtMs).question;
}

/** Rebuilds the question. The members that its groups had are unknown, apart from the `voters`. */
export function rebuildQuestion(
  request: ApprovalRequest,
  startedMs: number,
  voters: readonly string[] = [],
): Pick<RequestState, 'question'> {
  const { title, context, priority, run, stage, reminders, requester, rule, timeoutSeconds, onTimeout, action } =
    request;
  const terms = { requester, rule, timeoutSeconds, onTimeout, action };
  const approvers = request.approvers.flatMap((each) =>
    'group' in each ? listKnownMembers(each.group, request, voters) : each,
  );
  const digest = digestOf(action);
  let opened = openApproval({ ...terms, digest, approvers }, startedMs);
  const askedAs = opened.ok ? [request.approvers] : undefined;
  if (!opened.ok) {
    // Terms such as "two of a group" can't be rebuilt, but a rejection or an unticked step must still bind its run.
    const known = { approvers: [...new Set(voters)].map((id) => ({ id })), rule: { requesterMayDecide: true } };
    opened = openApproval({ requester, timeoutSeconds, action, digest, ...known }, startedMs);
  }
  if (!opened.ok) return {};
  const subject = { title, context, priority, reminders, ...(run && { run }), ...(stage && { stage }) };
  const approval = opened.state;
  const warnings = listPlainWarnings(context);
  const asked = { askedAs: askedAs ?? listLevels(approval.terms), remindedAtMs: startedMs, refused: 0 };
  return { question: { subject, approval, warnings, ...asked } };
}

/** A voter whom the request doesn't name was asked through a group. Without one, the group's name stands in. */
function listKnownMembers(group: string, { approvers }: ApprovalRequest, voters: readonly string[]): Approver[] {
  const members = [...new Set(voters)].filter((id) => !approvers.some((each) => 'id' in each && each.id === id));
  return (members.length === 0 ? [group] : members).map((id) => ({ id, groups: [group] }));
}
