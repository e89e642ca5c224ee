import type { TurnEnd } from '../../contract/agent/workflow-turn.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import { readTurnResult, type TurnResult } from '../../policy/agent/turn-result.ts';
import { isTurnOpen } from '../../policy/agent/workflow-turn.ts';
import { isPlanKept, withdrawApprovedPlan } from '../../policy/plan/recheck.ts';
import { listReturnedSteps } from '../../policy/plan/recheck-turn.ts';
import { mayReplan } from '../../policy/plan/replan.ts';
import type { RequestDeps } from '../approval/request-deps.ts';
import { finishList } from './finish-list.ts';
import { withdrawOpenStep } from './withdraw-step.ts';

const NO_DECISION =
  "returned nothing, so its plan didn't run. When turn.rechecksPlan is set, call keepPlan or clearPlan.";
const NEVER_DECIDES =
  "didn't confirm its plan twice in a row, so none of it ran. When turn.rechecksPlan is set, call keepPlan or clearPlan. If it can't, set recheck: false in the pipeline.";

/** Returns the result of a turn about changed reads that has ended without an error or a new list. Safe to repeat. */
export async function takeRecheckResult(
  id: string,
  before: AgentRecord,
  end: TurnEnd,
  deps: RequestDeps,
): Promise<TurnResult> {
  const { store } = deps;
  if (isPlanKept(before)) return { isKept: true };
  const reply = readTurnResult('EXECUTE', end);
  const { output = '' } = reply;
  // A model that was cut off or filtered returns nothing.
  const isSilent = typeof output === 'string' && output.trim() === '';
  const isUndecided = before.planProgress?.stop === undefined;
  // An agent that doesn't know of rechecks may return nothing too, and its approvers then judge the differences.
  if (isUndecided && isSilent && before.spec.rechecksByDefault !== true) return { problem: NO_DECISION };
  // With reads that always differ, they would approve the same list again and again.
  if (isUndecided && before.spec.rechecksByDefault === true && before.stepList?.isReturned === true)
    return { problem: NEVER_DECIDES };

  const number = before.workflowTurn?.number ?? 0;
  const agent = await store.agents.update(id, (changing) => {
    if (isTurnOpen(changing.agent, number)) withdrawApprovedPlan(changing, true);
  });
  await withdrawOpenStep(agent, store);
  const { planProgress, requestId } = agent;
  if (planProgress?.recheck?.isReturned !== true || !mayReplan(agent) || !isTurnOpen(agent, number)) return reply;

  // The same steps go back to the approvers, with the facts that they showed.
  await store.callLog.copyFacts(planProgress.requestId, requestId);
  const list = await finishList(id, agent, listReturnedSteps(await store.agents.withSteps(agent)), deps);
  return { ...readTurnResult('EXECUTE', end, true), stepList: { ...list, isReturned: true } };
}
