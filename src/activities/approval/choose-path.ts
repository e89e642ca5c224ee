import type { DispatchInput } from '../../contract/dispatch/dispatch.ts';
import { toNamedSets } from '../../judge/terms.ts';
import { treatAsIrreversible } from '../../policy/approval/approval-rules.ts';
import { isMadeIrreversible } from '../../rules/judge-action.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { findStandingApproval } from '../standing-approval.ts';
import { askAboutAction, findMinimumForRules, type NewAction } from './action-request.ts';
import { explainApprovalRuleViolation, explainLowConfidence, explainRoutingUpdateApproval } from './approval-rules.ts';
import type { ApprovalPath, RequestDeps } from './request-deps.ts';
import { explainMissingProof } from './requester.ts';

const UNPROVEN = 'Nothing proves who requested this action, so it needs approval.';

/** Returns the approval that an action needs by itself: none, a standing approval or a request. */
export async function choosePath(proposed: NewAction, nowMs: number, deps: RequestDeps): Promise<ApprovalPath> {
  const { input, admitted, judged, mustAsk, isProven, mayUseStandingApproval, notCoveredBy } = proposed;
  const { action, approval, agent, run, declared, draftId } = input;
  const concern = findConcern(input, deps);
  const lacksProof = !isProven && !admitted.reversible;
  // Anyone who reaches Temporal can waive an approval, or name an agent that has a standing one. An exact plan has votes.
  const needsVote = !isProven && proposed.planTerms === undefined;
  if (!mustAsk && !needsVote && concern === undefined) {
    const isWaived = approval === 'none' && !(lacksProof && proposed.needsProof === true);
    if (isWaived && judged?.verdict !== 'ask') {
      const ruleFault = await explainApprovalRuleViolation(action, 'none', deps);
      if (ruleFault === undefined) return { kind: 'free' };
      if (proposed.planTerms === undefined) return { kind: 'refused', reason: ruleFault };
    }
    // The configured approval rules remain the minimum, and turn `allow` into a request.
    const isAllowed = judged?.verdict === 'allow' && findMinimumForRules(proposed, deps).allowNone;
    if (approval === 'rules' && !lacksProof && isAllowed) return { kind: 'free' };
    const covered = { draftId, action, agent, run, declared, ready: admitted, adjustments: admitted.adjustments };
    const sets = judged?.verdict === 'ask' ? toNamedSets(judged.terms).sets : [];
    const mandate = mayUseStandingApproval ? await findStandingApproval(deps, covered, notCoveredBy, sets) : undefined;
    if (mandate !== undefined) return { kind: 'covered', mandate };
  }
  if (lacksProof) return { kind: 'refused', reason: explainMissingProof(input), lacksProof };
  const shown = concern ?? (needsVote && typeof approval === 'string' ? UNPROVEN : undefined);
  return askAboutAction({ ...proposed, input: { ...input, ...omitUndefined({ concern: shown }) } }, nowMs, deps);
}

/** Returns why only a decision on this very action will do. */
export function findConcern({ concern, action, confidence }: DispatchInput, deps: RequestDeps): string | undefined {
  return concern ?? explainLowConfidence(action, confidence, deps) ?? explainRoutingUpdateApproval(action, deps);
}

/**
 * Applies a rule's `irreversible: true`. No standing approval counts then, because it was granted under the approval
 * rules for a reversible kind.
 */
export function applyIrreversibleMark(proposed: NewAction, deps: RequestDeps): [NewAction, RequestDeps] {
  const { draft, input, admitted, judged } = proposed;
  if (!isMadeIrreversible(draft.kind, judged)) return [proposed, deps];
  return [
    { ...proposed, admitted: { ...admitted, reversible: false }, mayUseStandingApproval: false },
    { ...deps, approvalRules: treatAsIrreversible(deps.approvalRules, draft.kind, input.approval === 'rules') },
  ];
}
