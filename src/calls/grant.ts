import { explainApprovalRuleViolation } from '../activities/approval/approval-rules.ts';
import type { CallRequest } from '../policy/call/call-request.ts';
import { meetsTerms } from '../policy/call/terms.ts';
import { wasToldOfGap } from '../policy/dispatch/gap.ts';
import { toQuestion } from './call.ts';
import type { Call } from './call.ts';
import type { CallDeps } from './deps.ts';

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
    const { draft, question } = grant;
    if (draft.call.isWithdrawn && !draft.call.isInterrupted) continue;
    if (gap !== undefined && !wasToldOfGap(grant, gap)) continue;
    if (draft.restoredFrom !== undefined && draft.status !== 'completed') continue;
    if (ruling.isFaulty !== true && !meetsTerms(grant, toQuestion(call, ruling))) continue;
    const violation = await explainApprovalRuleViolation(action, question?.approval.terms ?? 'none', deps);
    if (violation === undefined) return grant;
  }
  return undefined;
}
