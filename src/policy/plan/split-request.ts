import type { Action } from '../../contract/action.ts';
import { readExactPlan, type PlanStep } from '../../contract/agent/exact-plan.ts';
import type { ApprovalQuestion, RequestState } from '../approval/request-state.ts';
import { getAppliedEdits, type ApprovalState } from '../approval/state.ts';

/** A plan's request without anything that grows with its list. */
export interface PlanVotes {
  readonly question: ApprovalQuestion;
  readonly createdAtMs: number;
}

/** Separates the votes from the steps that they have approved, which are by number and have their corrections. */
export function splitPlanRequest({
  question,
  createdAtMs,
}: RequestState): { readonly votes: PlanVotes; readonly approved: ReadonlyMap<number, PlanStep> } | undefined {
  if (question === undefined) return undefined;
  const { steps = [], skip = [] } = readExactPlan(question.approval.action) ?? {};
  const ticked = steps.map((step, index) => [index + 1, step] as const).filter(([number]) => !skip.includes(number));
  const votes = { question: { ...question, approval: omitList(question.approval) }, createdAtMs };
  return { votes, approved: new Map(question.approval.status === 'approved' ? ticked : []) };
}

function omitList(approval: ApprovalState): ApprovalState {
  const action: Action = { ...approval.action, payload: { exact: true, steps: [] } };
  const accepted = approval.accepted.map((each) => {
    const skip = getAppliedEdits(each)?.['skip'];
    const { expanded: _expanded, ...others } = each;
    const { edits: _edits, ...decision } = each.decision;
    return { ...others, decision: skip === undefined ? decision : { ...decision, edits: { skip } } };
  });
  return { ...approval, action, terms: { ...approval.terms, action }, accepted };
}
