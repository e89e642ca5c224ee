import { readRedirectedScope } from '../../agent-runtime/redirected-scope.ts';
import type { ApprovalTerms } from '../../contract/approval/terms.ts';
import { isHookCall } from '../../contract/dispatch/subject.ts';
import { findRedirectViolation, findScopeViolation, pickLowerTier, type TierRules } from '../../policy/agent/tier.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import { withAddedValues, withRunInputs } from '../../policy/dispatch/adjustments.ts';
import type { ClaimFacts } from '../../policy/dispatch/obstacle.ts';
import type { Store } from '../../store/open.ts';
import { explainApprovalRuleViolation, type ApprovalRulesDeps } from '../approval/approval-rules.ts';
import { checkDraftCoverage, type DraftToCover } from '../standing-approval.ts';

export interface ApprovedAction extends DraftToCover {
  readonly expiresAtMs: number;
  /** The terms under which people were asked. */
  readonly asked: ApprovalTerms | 'none';
  /** The standing approval that covers the action, if people were not asked. */
  readonly mandate: string | undefined;
  /** The stage whose agent has proposed the action. */
  readonly stage?: AgentRecord['spec']['stage'] | undefined;
}

interface Deps extends ApprovalRulesDeps {
  readonly store: Store;
  readonly tierRules: TierRules;
}

/** Reads the facts anew, because the current tiers, approval rules and standing approvals apply to earlier approvals. */
export async function readClaimFacts(approved: ApprovedAction, deps: Deps): Promise<ClaimFacts> {
  const { store, tierRules } = deps;
  const { action, agent, expiresAtMs, asked, mandate, stage, adjustments } = approved;
  // Trust tiers apply to the actions that coding agents propose, not to their commands.
  const tier = isHookCall(action) ? undefined : pickLowerTier((await store.trust.get(agent)).tier, stage?.agent.tier);
  // A default in the target, such as `environment: production`, counts like a proposed value.
  const completed = withRunInputs(withAddedValues(action, adjustments?.added), adjustments);
  const redirected = tier && stage && (await readRedirectedScope(approved.run, stage.name, store));
  const outside = tier && findScopeViolation(tierRules, tier, stage?.scope, completed);
  const scopeViolation = (outside ?? findRedirectViolation(redirected?.targets, completed))?.[1];
  return mandate === undefined
    ? { expiresAtMs, scopeViolation, ruleViolation: await explainApprovalRuleViolation(action, asked, deps) }
    : { expiresAtMs, scopeViolation, coverage: await checkDraftCoverage(store, mandate, approved) };
}
