import type { AppliedPlan, AppliedStep } from '../../contract/run/applied-plan.ts';
import { splitRuns, type Group } from '../../values/group-by.ts';
import { getStepStanding } from '../plan/step-standing.ts';

// With more steps, the few that went wrong would be lost among the others.
const MAX_IN_FULL = 30;
const MIN_JOINED = 4;

export function hasManySteps({ steps }: AppliedPlan): boolean {
  return steps.length > MAX_IN_FULL;
}

/** Returns whether a step is under way or went wrong, or is the one at which its plan has stopped or is held. */
export function isNotable({ number, status, cause }: AppliedStep, { stop, position }: AppliedPlan): boolean {
  if (status === 'done' || status === 'skipped' || cause === 'already_done') return false;
  return status !== 'not_started' || stop?.step === number || (position?.hold !== undefined && position.due === number);
}

/** Joins the ordinary neighbours of a long plan that stand the same way. Any other step is alone in its group. */
export function joinOrdinarySteps(plan: AppliedPlan): Group<AppliedStep>[] {
  const runs = splitRuns(plan.steps, (step) =>
    hasManySteps(plan) && !isNotable(step, plan) ? getStepStanding(step, plan).text : step,
  );
  return runs.flatMap((run) => (run.length >= MIN_JOINED ? [run] : run.map((step): Group<AppliedStep> => [step])));
}
