import type { AppliedPlan, AppliedStep } from '../../contract/run/applied-plan.ts';
import { labelStep } from '../../policy/run/step-text.ts';
import { splitRuns, type Group } from '../../values/group-by.ts';

// With more steps, the few that went wrong would be lost among the others.
const MAX_IN_FULL = 30;
const MIN_JOINED = 4;

export function hasManySteps({ steps }: AppliedPlan): boolean {
  return steps.length > MAX_IN_FULL;
}

/** Returns whether a step is under way or went wrong, or is the one at which its plan stopped. */
export function isNotable({ number, status, cause }: AppliedStep, { stop }: AppliedPlan): boolean {
  if (status === 'done' || status === 'skipped' || cause === 'already_done') return false;
  return status !== 'not_started' || stop?.step === number;
}

/** Joins the ordinary neighbours of a long plan that stand the same way. Any other step is alone in its group. */
export function joinOrdinarySteps(plan: AppliedPlan): Group<AppliedStep>[] {
  const runs = splitRuns(plan.steps, (step) => (hasManySteps(plan) && !isNotable(step, plan) ? labelStep(step) : step));
  return runs.flatMap((run) => (run.length >= MIN_JOINED ? [run] : run.map((step): Group<AppliedStep> => [step])));
}
