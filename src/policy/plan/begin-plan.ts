// What the approvers' answer does to the list that they were asked about.
import type { Action } from '../../contract/action.ts';
import { readProposedPlan, selectTicked, type ExactPlan, type PlanStep } from '../../contract/agent/exact-plan.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { AgentLifecycle } from '../agent/agent-lifecycle.ts';
import type { ApprovalState } from '../approval/state.ts';
import { correctSteps, explainUnchecked } from './correct-list.ts';
import { listUncheckedSteps } from './corrections.ts';
import { findItemSession } from './items.ts';
import { findUnapprovedList, retirePlan, setUnapprovedList } from './replan.ts';
import { saveList } from './save-list.ts';
import type { ListedStep, ListHead } from './state.ts';

/** Starts applying an approved list. Returns false, and fails the agent, if its request approved another one. */
export function beginPlan(
  changing: AgentLifecycle,
  { action: approved, allowedBy }: ApprovalState,
  steps: readonly ListedStep[],
): boolean {
  const { requestId } = changing.agent;
  const plan = readProposedPlan(approved);
  const list = findUnapprovedList(changing.agent);
  if (plan === undefined || list === undefined || !isSameList(plan, steps)) {
    changing.markAsFailing(
      `Request ${requestId} approved a different list than the database contains, probably because a backup was restored. Check which of its actions ran before you start a new run.`,
    );
    return false;
  }
  if (listUncheckedSteps(plan).length > 0) {
    changing.markAsFailing(explainUnchecked(requestId));
    return false;
  }
  const { revisedList: _revised, ...agent } = retirePlan(
    setUnapprovedList(changing.agent, correctList(changing, list, steps, plan)),
  );
  const fresh = allowedBy && agent.stepList?.allowed?.freshReads;
  const recheck = fresh && ({ id: requestId, status: 'passed', ...fresh } as const);
  const hasItemSession = findItemSession(selectTicked(plan.steps, plan.skip)) !== undefined || undefined;
  const marks = omitUndefined({ allowedBy, recheck, correctedId: agent.stepList?.correctedId, hasItemSession });
  changing.agent = { ...agent, planProgress: { requestId, skip: plan.skip, lastDone: 0, ...marks } };
  return true;
}

function isSameList(plan: ExactPlan, steps: readonly ListedStep[]): boolean {
  const identify = ({ digest, item }: PlanStep): string => JSON.stringify([digest, item]);
  return plan.steps.map(identify).join() === steps.map(({ step }) => identify(step)).join();
}

function correctList(
  changing: AgentLifecycle,
  list: ListHead,
  steps: readonly ListedStep[],
  plan: ExactPlan,
): ListHead {
  const corrected = correctSteps(steps, plan);
  if (corrected.every((listed, index) => listed === steps[index])) return list;
  return saveList(changing, `${list.id}/corrected`, { ...list, steps: corrected });
}

/** Keeps the unticks and the corrections of a list that was sent back, so that its revision doesn't undo them. */
export function keepEdits(changing: AgentLifecycle, sentBack: Action, steps: readonly ListedStep[]): void {
  const [list, plan] = [findUnapprovedList(changing.agent), readProposedPlan(sentBack)];
  if (list === undefined) return;
  const corrected = plan !== undefined && isSameList(plan, steps) ? correctList(changing, list, steps, plan) : list;
  changing.agent = setUnapprovedList(changing.agent, { ...corrected, skip: plan?.skip ?? [] });
}
