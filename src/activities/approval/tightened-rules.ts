import { ApprovalLifecycle } from '../../policy/approval/approval-lifecycle.ts';
import { advanceRequest } from '../../policy/approval/deadline.ts';
import type { ApprovalQuestion, RequestChanges, RequestState } from '../../policy/approval/request-state.ts';
import { isEnded } from '../../policy/approval/state.ts';
import { isCall } from '../../policy/call/call-request.ts';
import { STATUS_MARKS } from '../../policy/call/call-status.ts';
import { toActionError } from '../../policy/dispatch/action-error.ts';
import { digestApprovalRules, explainApprovalRuleViolation } from './approval-rules.ts';
import { findEntitled, type RightsDeps } from './current-rights.ts';
import { cancelUnstartedParts } from './request-change.ts';

// Only workers end these requests, because workers also open them. A web server with other approval rules would
// withdraw each new request again.

const TIGHTENED = 'The approval rules have changed, and this request no longer meets them';

/** Returns how an open request falls short of approval rules that have changed since it was opened. */
export async function findNewViolation(
  { question, draft }: RequestState,
  deps: RightsDeps,
): Promise<string | undefined> {
  if (question === undefined || isEnded(question.approval)) return undefined;
  const { terms } = question.approval;
  // Someone who leaves a group only loses their own right to decide.
  if (question.approvalRulesDigest === digestApprovalRules(terms, deps)) return undefined;
  const violation = await explainApprovalRuleViolation(terms.action, terms, deps);
  // The check before an action's claim would find the same violation, whoever approves.
  if (violation === undefined || draft !== undefined) return violation;
  return (await hasEnoughApproversLeft(question, deps)) ? undefined : violation;
}

/** If Lea or Fay may decide and the new rule names Fay, the request can go on without Lea. */
async function hasEnoughApproversLeft(question: ApprovalQuestion, deps: RightsDeps): Promise<boolean> {
  const { terms } = question.approval;
  const [approvers = [], ...levels] = await findEntitled(question, deps);
  const escalation = terms.escalation.map((level, index) => ({ ...level, to: levels[index] ?? [] }));
  return (await explainApprovalRuleViolation(terms.action, { ...terms, approvers, escalation }, deps)) === undefined;
}

/** Cancels a request that is still open. A tool call gets a new request when its caller or a poller makes it again. */
export function cancelForViolation(
  state: RequestState,
  violation: string,
  changes: RequestChanges,
  nowMs: number,
): RequestState {
  const { question } = state;
  if (question === undefined || isEnded(question.approval)) return state;
  const asked = new ApprovalLifecycle(state, question, changes);
  if (isEnded(advanceRequest(question.approval, nowMs))) {
    asked.advanceTo(nowMs);
    return { ...state, question: asked.question };
  }

  const cause = `${TIGHTENED}: ${violation}`;
  // Approvers don't need the details, but a request without an action has no other place for them.
  asked.withdraw(state.draft === undefined ? cause : `${TIGHTENED}.`, nowMs);
  const error = toActionError('approval_rules_changed', cause);
  const ended = cancelUnstartedParts({ ...state, question: asked.question }, error, changes, nowMs);
  if (!isCall(ended)) return ended;
  return { ...ended, draft: { ...ended.draft, call: { ...ended.draft.call, ...STATUS_MARKS.withdrawn } } };
}
