// How a plan goes on without one of its items. A step that is set aside counts as missed until the plan has no step left
// to run, however early its outcome is known. So what runs never depends on when an operator answers.
import type { PlanStep } from '../../contract/agent/exact-plan.ts';
import { countText } from '../../values/count-text.ts';
import type { AgentLifecycle } from '../agent/agent-lifecycle.ts';
import { markOutcomeReceived } from '../agent/program.ts';
import type { AgentRecord } from '../agent/record.ts';
import { hasFailedInARow, listMissedSteps, MAX_FAILED_IN_A_ROW } from './items.ts';
import { findCurrentStep, findDueNumber, stopAtStep, type CurrentStep } from './progress.ts';
import type { ItemFailure, PlanProgress } from './state.ts';
import { toStoredStop, type StopCause } from './step-end.ts';

type SetAsideStep = ItemFailure & Required<Pick<ItemFailure, 'actionId'>>;

/** Returns the step's label, unless its failure would stop the whole plan. */
export function findSeparateItem({ planProgress }: AgentRecord, { step }: CurrentStep): string | undefined {
  return planProgress?.hasItemSession === true ? undefined : step.item;
}

/** Leaves out the rest of the step's item, and whatever may depend on it. Does nothing if the plan has moved on. */
export function failItem(
  changing: AgentLifecycle,
  current: CurrentStep,
  steps: readonly PlanStep[],
  given: StopCause,
): void {
  const { agent } = changing;
  const { planProgress: before } = agent;
  const { number: step, actionId, planId } = current;
  if (before === undefined || findCurrentStep(agent)?.actionId !== actionId) return;
  const { cause, reason, plainReason } = toStoredStop(step, given);
  const missed = listMissedSteps(steps, before, step);
  const failures = [...(before.failures ?? []), { step, cause, ...(cause === 'unknown' && { actionId }) }];
  const planProgress = { ...before, lastDone: step, missed, failures };
  changing.agent = { ...markOutcomeReceived(agent, actionId), planProgress };

  const leftOut = missed.filter((number) => number !== step && !before.missed?.includes(number));
  const message = [
    `“${current.step.item}” ${cause === 'unknown' ? 'was set aside' : 'stopped'} at step ${step}.`,
    reason,
    ...(leftOut.length === 0 ? [] : [`The plan leaves out ${countText(leftOut.length, 'later step')}.`]),
  ].join(' ');
  changing.addFact('agent.event', { phase: agent.phase, event: 'item_failed', planId, step, cause, leftOut, message });

  const next = findDueNumber(changing.agent);
  if (next === undefined || !hasFailedInARow(steps, planProgress)) return;
  const row = `${MAX_FAILED_IN_A_ROW} items in a row didn't complete, the last at step ${step}.`;
  const plain = plainReason !== undefined && { plainReason: `${row} ${plainReason}` };
  const stop = { cause: 'items_failed', reason: `${row} ${reason}`, ...plain } as const;
  stopAtStep(changing, next, steps[next - 1]?.title ?? '', stop, steps);
}

/** Returns the steps whose outcome the plan has yet to record. */
export function listSetAside({ planProgress }: AgentRecord): SetAsideStep[] {
  return (planProgress?.failures ?? []).filter((each): each is SetAsideStep => each.actionId !== undefined);
}

/** Only for a plan that runs no further step. Does nothing if the outcome is recorded. */
export function resolveSetAside(changing: AgentLifecycle, actionId: string, hasHappened: boolean): void {
  const { agent } = changing;
  const step = listSetAside(agent).find((each) => each.actionId === actionId)?.step;
  if (agent.planProgress === undefined || step === undefined) return;
  const planProgress = hasHappened ? confirmStep(agent.planProgress, step) : markFailed(agent.planProgress, step);
  changing.agent = { ...agent, planProgress };
}

function confirmStep(
  { failures = [], missed = [], confirmed = [], ...others }: PlanProgress,
  step: number,
): PlanProgress {
  const stillFailed = failures.filter((each) => each.step !== step);
  const stillMissed = missed.filter((number) => number !== step);
  return {
    ...others,
    ...(stillFailed.length > 0 && { failures: stillFailed }),
    ...(stillMissed.length > 0 && { missed: stillMissed }),
    confirmed: [...confirmed, step],
  };
}

function markFailed(progress: PlanProgress, step: number): PlanProgress {
  const failures = progress.failures?.map((each): ItemFailure =>
    each.step === step ? { step, cause: 'failed' } : each,
  );
  return { ...progress, ...(failures && { failures }) };
}
