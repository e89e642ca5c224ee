import type { ExactPlan, PlanStep } from '../../contract/agent/exact-plan.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { REDACTED } from '../../values/secrets.ts';
import type { ListedStep } from './state.ts';

const NEW_FACTS = "An approver's edit has changed this step's facts.";

/** Replaces the corrected steps. Each keeps its action's ID, so that no restore can run both versions. */
export function correctSteps(steps: readonly ListedStep[], { correctedSteps = {} }: ExactPlan): ListedStep[] {
  return steps.map((listed, index) => {
    const step = correctedSteps[index + 1];
    return step === undefined ? listed : replaceStep(listed, step);
  });
}

function replaceStep({ key: _key, proposal, ...listed }: ListedStep, step: PlanStep): ListedStep {
  const key = step.keyDigest === REDACTED ? undefined : step.keyDigest;
  const concern = listed.concern ?? (step.hasNewFacts && NEW_FACTS);
  // Another list works out the warnings about other steps again.
  const warnings = step.warnings.filter(({ text }) => proposal?.own.warnings.some((own) => own.text === text));
  const own = { warnings, ...omitUndefined({ asks: step.asks }) };
  return { ...listed, step, ...omitUndefined({ key, concern, proposal: proposal && { ...proposal, gists: [], own } }) };
}

/** A worker of an earlier version accepts corrections like any other edit, without checking them. */
export function explainUnchecked(requestId: string): string {
  return `An outdated worker accepted the corrections in request ${requestId} without checking them, so none of its steps have run. Stop that worker, and start a new run.`;
}
