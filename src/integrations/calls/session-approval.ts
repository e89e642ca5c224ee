import { explainApprovalRuleViolation } from '../../activities/approval/approval-rules.ts';
import { ALLOWED_FOR } from '../../contract/agent/agent-call.ts';
import { minimumRuleForCall } from '../../policy/approval/approval-rules.ts';
import { toSessionToolKey, type CallRequest } from '../../policy/call/call-request.ts';
import { getCallStatus } from '../../policy/call/call-status.ts';
import { meetsTerms } from '../../policy/call/terms.ts';
import { wasToldOfGap } from '../../policy/dispatch/gap.ts';
import { toQuestion, type Call } from './call.ts';
import type { CallDeps } from './deps.ts';
import { explainLapse } from './lapsed-approval.ts';
import { hasConcerns, overrule, type Ruling } from './ruling.ts';

// How many decisions about the same call are searched.
const MAX_DECISIONS = 200;

/** Returns the request in which people have approved a call for its whole session, if their approval still suffices. */
export async function findSessionApproval(call: Call, deps: CallDeps): Promise<CallRequest | undefined> {
  const { entrance, identity, given, action } = call;
  if (entrance.isSessionApproval === undefined) return undefined;
  const decided = await deps.store.toolCalls.listAsked(identity, MAX_DECISIONS);
  const approvals = decided.map(({ state }) => state).filter((state) => entrance.isSessionApproval?.(state));
  if (approvals.length === 0) return undefined;
  const [ruling, gap] = [await entrance.judge(given.input), await deps.store.gaps.get()];
  for (const approval of approvals) {
    if (!isInForce(approval) || (gap !== undefined && !wasToldOfGap(approval, gap))) continue;
    if (ruling.isFaulty !== true && !meetsTerms(approval, toQuestion(call, ruling))) continue;
    const violation = await explainApprovalRuleViolation(action, approval.question?.approval.terms ?? 'none', deps);
    if (violation === undefined && (await explainLapse(approval, deps.store)) === undefined) return approval;
  }
  return undefined;
}

/**
 * Allows a call if people have approved its tool for the session under the same rule, and otherwise offers them that.
 * Irreversible calls, concerns and the operator's approval rules need a decision each time.
 */
export async function applyToolApproval(call: Call, ruling: Ruling, deps: CallDeps): Promise<Ruling> {
  const { entrance, given, sessionId, action } = call;
  if (entrance.offersSession !== true || ruling.verdict !== 'ask' || Object.hasOwn(given.input, ALLOWED_FOR))
    return ruling;
  if (ruling.isIrreversible === true || hasConcerns(ruling)) return ruling;
  if (!minimumRuleForCall(deps.approvalRules, action).allowNone) return ruling;
  const needed = toQuestion(call, ruling);
  const approvals = (await deps.store.toolCalls.listToolApprovals(toSessionToolKey(sessionId, given.tool))).map(
    ({ state }) => state,
  );
  for (const approval of approvals) {
    const { draft, requestId } = approval;
    if (!isInForce(approval) || draft.call.rule !== ruling.rule || !meetsTerms(approval, needed)) continue;
    if ((await explainLapse(approval, deps.store)) !== undefined) continue;
    const { approvedBy = '' } = draft;
    const because = `${approvedBy} allowed this tool for the session in request ${requestId}`;
    const grounds = { code: 'session_approval', approvedBy } as const;
    return { ...overrule(ruling, 'allow', { because, grounds }), isApprovedForSession: true };
  }
  return { ...ruling, offersSession: true };
}

/** An approval from a restored backup may have been used or revoked since, unless its own call is known to have run. */
function isInForce(request: CallRequest): boolean {
  const { question, draft } = request;
  if (question?.approval.status !== 'approved' || getCallStatus(request) === 'withdrawn') return false;
  return draft.restoredFrom === undefined || getCallStatus(request) === 'done';
}
