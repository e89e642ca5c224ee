import type { SeparateRequest } from '../../contract/agent/exact-plan.ts';
import type { Approver } from '../../contract/approval/terms.ts';
import { digestOf } from '../../contract/canonical.ts';
import { openApproval } from '../approval/opening.ts';
import { allowsVeto, eligibleApprovers, isBarredFromDeciding } from '../approval/quorum.ts';
import type { ApprovalQuestion } from '../approval/request-state.ts';
import { listLevels } from '../approval/rights.ts';
import { isInSet, openSetText, type OpenSet } from '../approval/sets.ts';
import { currentApprovers, mergeApprovers, type ApprovalState } from '../approval/state.ts';

// Keeps a plan for a large group small.
const MAX_NAMED = 20;

/** Returns how many of which people a request needs. */
function listNeeds({ terms }: ApprovalState, approvers: readonly Approver[]): OpenSet[] {
  const people = eligibleApprovers({ terms, approvers });
  const select = (approvals: number, matches: (person: Approver) => boolean = () => true): OpenSet => ({
    approvals,
    from: people.filter(matches).map(({ id }) => id),
  });
  const { quorum, majority } = terms.rule;
  const sets = (terms.sets ?? []).map((set) => select(set.quorum, (person) => isInSet(person, set)));
  if (typeof quorum === 'number')
    return [...sets, select(majority ? Math.max(quorum, Math.floor(people.length / 2) + 1) : quorum)];

  const byGroup = Object.entries(quorum).map(([name, count]) => select(count, ({ groups }) => groups.includes(name)));
  // Someone who is in two of the groups fills only one place.
  const total = byGroup.reduce((sum, { approvals }) => sum + approvals, 0);
  return [...sets, ...byGroup, select(total, ({ id }) => byGroup.some(({ from }) => from.includes(id)))];
}

/** Returns whether any votes that meet `given` also meet `need`. */
function isImplied(need: OpenSet, given: readonly OpenSet[]): boolean {
  return given.some(
    ({ approvals, from }) => approvals - from.filter((id) => !need.from.includes(id)).length >= need.approvals,
  );
}

function describeNeeds(needs: readonly OpenSet[]): string {
  return needs
    .filter((need, index) => !isImplied(need, needs.slice(0, index)))
    .map(openSetText)
    .join(' and ');
}

/** Says who will be asked about a step, whoever approves the plan. */
export function describeOwnApprovers(own: ApprovalState): string {
  return `It needs its own approval from ${describeNeeds(listNeeds(own, own.approvers))}.`;
}

/** Says who else a step needs. Returns undefined if any approval of the plan is enough for it. */
export function predictOtherApprovers(own: ApprovalState, plan: ApprovalState): SeparateRequest | undefined {
  const needs = listNeeds(own, own.approvers);
  const ofPlan = listNeeds(plan, plan.approvers);
  const open = needs.filter((need) => !isImplied(need, ofPlan));
  if (open.length === 0) return undefined;

  const voters = eligibleApprovers(plan).map(({ id }) => id);
  // A request closes as soon as it has enough votes.
  const votes = Math.max(...ofPlan.map(({ approvals }) => approvals));
  const isPossible = ({ approvals, from }: OpenSet): boolean =>
    approvals <= Math.min(votes, voters.filter((id) => from.includes(id)).length);
  const enough = voters.filter((id) => open.every(({ approvals, from }) => approvals === 1 && from.includes(id)));
  if (!open.every(isPossible) || (votes === 1 && enough.length === 0))
    return { code: 'approvers', text: describeOwnApprovers(own) };

  const text = `It needs approval from ${describeNeeds(open)}. Their approval of this plan counts.`;
  return { code: 'approvers', text, isUncertain: true, unlessBy: enough.slice(0, MAX_NAMED) };
}

/** Returns whether any votes that approve a request would also be enough for the plan. */
function includesPlanApprovers({ approval, askedAs }: ApprovalQuestion, plan: ApprovalQuestion): boolean {
  const { terms } = approval;
  // The request could outvote someone whose rejection would have ended the plan.
  if (allowsVeto(plan.approval.terms) && !allowsVeto(terms)) return false;
  if (digestOf([askedAs, terms.rule]) === digestOf([plan.askedAs, plan.approval.terms.rule])) return true;
  const ownNeeds = listNeeds(approval, mergeApprovers(...listLevels(terms)));
  return listNeeds(plan.approval, currentApprovers(plan.approval)).every((need) => isImplied(need, ownNeeds));
}

/** An edited step is no longer the one in the list, so only the plan's approvers can make that edit. */
export function restrictEdits(own: ApprovalQuestion, plan: ApprovalQuestion): ApprovalQuestion {
  if (includesPlanApprovers(own, plan)) return own;
  return { ...own, approval: { ...own.approval, terms: { ...own.approval.terms, editable: [] } } };
}

/** Returns a new request that needs the plan's approvers as well as its own, or why there can't be one. */
export function addPlanApprovers(own: ApprovalQuestion, plan: ApprovalQuestion): ApprovalQuestion | string {
  const { terms, clockMs } = own.approval;
  const { rule, approvers } = terms;
  const planRule = plan.approval.terms.rule;
  if (includesPlanApprovers(own, plan) && (rule.needsReason || !planRule.needsReason)) return own;

  const everyone = mergeApprovers(...listLevels(terms));
  const added = eligibleApprovers({ ...plan.approval, approvers: currentApprovers(plan.approval) });
  const sets = [...listNeeds(own.approval, everyone), ...listNeeds(plan.approval, added)].map(
    ({ approvals, from }) => ({
      quorum: approvals,
      approvers: from.map((id) => ({ id })),
    }),
  );
  const barsRequester = everyone.some(({ id }) => isBarredFromDeciding(terms, id));
  const joinedRule = {
    ...rule,
    majority: false,
    veto: allowsVeto(terms) || allowsVeto(plan.approval.terms),
    needsReason: rule.needsReason || planRule.needsReason,
    requesterMayDecide: rule.requesterMayDecide || (planRule.requesterMayDecide && !barsRequester),
  };
  // The rules' sets stay too, because they name groups, which someone can leave.
  const joined = { sets: [...(terms.sets ?? []), ...sets], approvers: mergeApprovers(approvers, added) };
  const opened = openApproval({ ...terms, ...joined, rule: joinedRule }, clockMs);
  if (!opened.ok) return opened.message;

  const [first = approvers, ...later] = own.askedAs;
  const askedForPlan = plan.askedAs.slice(0, plan.approval.level + 1).flat();
  return { ...own, approval: opened.state, askedAs: [[...first, ...askedForPlan], ...later] };
}
