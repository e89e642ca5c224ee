import { explainApprovalRuleViolation } from '../activities/approval/approval-rules.ts';
import { ALLOWED_FOR } from '../contract/agent/agent-call.ts';
import { minimumRuleForCall } from '../policy/approval/approval-rules.ts';
import { toGrantKey, type CallRequest } from '../policy/call/call-request.ts';
import { meetsTerms } from '../policy/call/terms.ts';
import { wasToldOfGap } from '../policy/dispatch/gap.ts';
import { toQuestion, type Call } from './call.ts';
import type { CallDeps } from './deps.ts';
import { overrule, type Ruling } from './ruling.ts';

// How many decisions about the same call are searched.
const MAX_DECISIONS = 200;

/** Returns the request in which people have approved a call for its whole session, if their approval still suffices. */
export async function findGrant(call: Call, deps: CallDeps): Promise<CallRequest | undefined> {
  const { entrance, identity, given, action } = call;
  if (entrance.isGrant === undefined) return undefined;
  const decided = await deps.store.toolCalls.listAsked(identity, MAX_DECISIONS);
  const grants = decided.map(({ state }) => state).filter((state) => entrance.isGrant?.(state));
  if (grants.length === 0) return undefined;
  const [ruling, gap] = [await entrance.judge(given.input), await deps.store.gaps.get()];
  for (const grant of grants) {
    if (!isInForce(grant) || (gap !== undefined && !wasToldOfGap(grant, gap))) continue;
    if (ruling.isFaulty !== true && !meetsTerms(grant, toQuestion(call, ruling))) continue;
    const violation = await explainApprovalRuleViolation(action, grant.question?.approval.terms ?? 'none', deps);
    if (violation === undefined) return grant;
  }
  return undefined;
}

/**
 * Allows a call if people have approved its tool for the session under the same rule, and otherwise offers them that.
 * Irreversible calls, concerns and the operator's approval rules need a decision each time.
 */
export async function applyToolGrant(call: Call, ruling: Ruling, deps: CallDeps): Promise<Ruling> {
  const { entrance, given, sessionId, action } = call;
  if (entrance.offersSession !== true || ruling.verdict !== 'ask' || Object.hasOwn(given.input, ALLOWED_FOR))
    return ruling;
  if (ruling.isIrreversible === true || ruling.concern !== undefined) return ruling;
  if (!minimumRuleForCall(deps.approvalRules, action).allowNone) return ruling;
  const needed = toQuestion(call, ruling);
  const grants = (await deps.store.toolCalls.listGrants(toGrantKey(sessionId, given.tool))).map(({ state }) => state);
  const grant = grants.find(
    (each) => isInForce(each) && each.draft.call.rule === ruling.rule && meetsTerms(each, needed),
  );
  if (grant === undefined) return { ...ruling, offersSession: true };
  const because = `${grant.draft.approvedBy} allowed this tool for the session in request ${grant.requestId}`;
  return { ...overrule(ruling, 'allow', because), isGranted: true };
}

function isInForce({ question, draft }: CallRequest): boolean {
  if (question?.approval.status !== 'approved' || (draft.call.isWithdrawn && !draft.call.isInterrupted)) return false;
  return draft.restoredFrom === undefined || draft.status === 'completed';
}
