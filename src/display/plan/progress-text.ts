import type { AppliedPlan } from '../../contract/run/applied-plan.ts';
import { summarizeSteps } from '../../policy/run/step-text.ts';
import { ensureEndPunctuation, quoteIdForShell } from '../../values/plain-text.ts';
import { getPlanStanding, type PlanMove, type PlanStanding } from './plan-standing.ts';

/** Returns, for example, `1 of 3 done, stopped at step 2`. */
export function summarizeProgress(plan: AppliedPlan): string {
  const { state, text } = getPlanStanding(plan);
  const standing = text.replace(/^./, (first) => first.toLowerCase());
  if (state === 'withdrawn') return standing;
  // In these cases, the count says it.
  const isCounted = state === 'running' || state === 'done' || state === 'partly_done';
  return isCounted ? summarizeSteps(plan) : `${summarizeSteps(plan)}, ${standing}`;
}

/** Returns what a list of the plan's steps wouldn't say. */
export function listPlanNotes(plan: AppliedPlan): string[] {
  const { reason, step, hold } = getPlanStanding(plan);
  return [step === undefined ? reason : undefined, hold?.text].filter((note) => note !== undefined);
}

/** For the terminal. A plan that waits has its terms listed there, so it only needs to say what would hold it. */
export function listStandingLines({ state, text, reason, hold, next }: PlanStanding): string[] {
  const own = state === 'waiting' ? [] : [ensureEndPunctuation(text), reason];
  const summary = [...own, hold?.text].filter(Boolean).join(' ');
  return summary === '' ? [] : [summary, ...next.map(describeMove)];
}

function describeMove(move: PlanMove): string {
  switch (move.do) {
    case 'decide_step':
      return `See the request for step ${move.step} with: mandate inbox ${quoteIdForShell(move.actionId)}`;
    case 'reconcile':
      return `See what to check for step ${move.step} with: mandate show ${quoteIdForShell(move.actionId)}`;
    case 'resume':
      return 'See how to resume with: mandate paused';
    case 'open_successor':
      return `See the plan that follows it with: mandate inbox ${quoteIdForShell(move.requestId)}`;
  }
}
