import type { AppliedPlan, AppliedStep } from '../../contract/run/applied-plan.ts';
import type { EffectRecord, RunState, RunWarning, StageResult } from '../../contract/run/run.ts';
import { groupByKey } from '../../values/group-by.ts';
import { nameToolInWords } from '../../values/label.ts';
import { isWithdrawn, namePlan, omitPlanSteps } from '../../policy/run/step-text.ts';

// These fit on a phone's first screen, below the run's outcome.
const MAX_NAMED = 4;

type Effect = Pick<EffectRecord, 'draftId' | 'kind' | 'status'>;

interface ShownRun<E> extends Pick<RunState, 'stages' | 'warnings'> {
  readonly endedAt?: string;
  readonly effects: readonly E[];
  readonly plans?: readonly AppliedPlan[];
}

export type MissedItem<E> = { readonly plan: AppliedPlan; readonly step: AppliedStep } | { readonly effect: E };

/** What a run that has ended didn't do. It's empty while the run is open. */
export interface MissedWork<E> {
  readonly heading: string;
  /** Unknown outcomes come first, and then the others that went wrong. */
  readonly named: readonly MissedItem<E>[];
  /** The others, if there are too many to name. */
  readonly counted: readonly MissedItem<E>[];
  /** Counts those by kind: `12 more: Revoke access (10), Delete mailbox (2)`. */
  readonly counts: string;
  /** The run's warnings that no step or item already explains. */
  readonly warnings: readonly RunWarning[];
  /** The IDs of the failed actions that no other has made up for. */
  readonly failedIds: readonly string[];
  /** The actions that are neither steps nor items. */
  readonly otherEffects: readonly E[];
}

export function findMissedWork<E extends Effect>(run: ShownRun<E>): MissedWork<E> {
  const { plans = [], warnings = [] } = run;
  const hasEnded = Boolean(run.endedAt);
  const steps = plans.flatMap((plan) => plan.steps.map((step) => ({ plan, step })));
  const undone = steps.filter(({ step }) => step.status !== 'done');
  const outside = omitPlanSteps(run.effects, plans);
  const warnedIds = new Set(warnings.filter(isAboutMissedAction).map(({ actionId }) => actionId));
  const effects = outside.filter(({ draftId, status }) => hasEnded && status !== 'completed' && warnedIds.has(draftId));

  const items: MissedItem<E>[] = [
    ...undone.filter(({ plan, step }) => hasEnded && isMissed(step, plan, run)),
    ...effects.map((effect) => ({ effect })),
  ].toSorted((a, b) => rankItem(a) - rankItem(b));
  const named = items.length <= MAX_NAMED ? items : items.filter(hasGoneWrong).slice(0, MAX_NAMED - 1);
  const counted = items.slice(named.length);
  const isExplained = (warning: RunWarning): boolean =>
    undone.some(({ plan, step }) => isAboutStep(warning, step, plan)) ||
    effects.some(({ draftId }) => draftId === warning.actionId);
  return {
    heading: chooseHeading(items),
    named,
    counted,
    counts: `${counted.length} ${named.length === 0 ? 'actions' : 'more'}: ${countByKind(counted)}`,
    warnings: warnings.filter((warning) => !isExplained(warning)),
    failedIds: warnings.filter(({ code }) => code === 'action_failed').flatMap(({ actionId }) => actionId ?? []),
    otherEffects: outside.filter((effect) => !effects.includes(effect)),
  };
}

/** Returns whether the list names or counts this step, and so has its error. */
export function includesStep({ named, counted }: MissedWork<unknown>, step: AppliedStep): boolean {
  return [...named, ...counted].some((item) => 'step' in item && item.step === step);
}

/** Returns whether the job has continued with another plan. */
export function isSuperseded(plan: AppliedPlan, plans: readonly AppliedPlan[]): boolean {
  return plans.slice(plans.indexOf(plan) + 1).some(({ stage }) => stage === plan.stage);
}

/** Replaces the error of a stage that has ended, if that only quotes the stop of its plan, whose step has the reason. */
export function summarizePlanStop(
  { name, error }: StageResult,
  plans: readonly AppliedPlan[] = [],
): string | undefined {
  const plan = plans.findLast(({ stage }) => stage === name);
  if (plan?.stop === undefined || plan.stop.cause === 'ended' || !error?.includes(plan.stop.reason)) return undefined;
  // With items, the error also counts them.
  if (isWithdrawn(plan) || plan.steps.some(({ item }) => item !== undefined)) return undefined;
  return `${namePlan(plan)} stopped at step ${plan.stop.step}.`;
}

function isMissed(
  step: AppliedStep,
  plan: AppliedPlan,
  { stages, warnings = [], plans = [] }: ShownRun<Effect>,
): boolean {
  if (step.status === 'unknown') return true;
  if (step.cause === 'already_done' || step.plannedAgainIn !== undefined) return false;
  if (step.status === 'skipped' || !isSuperseded(plan, plans)) return step.replacedIn === undefined;
  // A completed stage warns of each step that no later one has corrected.
  const isCompleted = stages.some(({ name, status }) => name === plan.stage && status === 'completed');
  if (isCompleted) return warnings.some((warning) => isAboutStep(warning, step, plan));
  // If its new version didn't run either, that one is named.
  return step.replacedIn === undefined;
}

function chooseHeading(items: readonly MissedItem<Effect>[]): string {
  if (items.some(mayHaveRun)) return 'Not done, or not confirmed';
  // Mandate can't tell whether a similar step has made up for the first one.
  const areAllChanged = items.length > 0 && items.every((item) => 'step' in item && item.step.changedIn !== undefined);
  return areAllChanged ? 'Not done as first planned' : 'Not done';
}

function isAboutMissedAction({ code }: RunWarning): boolean {
  return code === 'action_failed' || code === 'action_not_run' || code === 'action_unfinished';
}

function isAboutStep({ actionId, step: dropped }: RunWarning, step: AppliedStep, plan: AppliedPlan): boolean {
  if (actionId !== undefined) return actionId === step.action?.draftId;
  return dropped?.planId === plan.requestId && dropped.number === step.number;
}

function rankItem(item: MissedItem<Effect>): number {
  if (mayHaveRun(item)) return 0;
  return hasGoneWrong(item) ? 1 : 2;
}

function hasGoneWrong(item: MissedItem<Effect>): boolean {
  if ('effect' in item) return true;
  const { plan, step } = item;
  const isStop = plan.stop?.step === step.number && !isWithdrawn(plan);
  return isStop || (step.status !== 'skipped' && step.status !== 'not_started');
}

function mayHaveRun(item: MissedItem<Effect>): boolean {
  if ('effect' in item) return ['needs_reconciliation', 'executing'].includes(item.effect.status);
  return item.step.status === 'unknown' || item.step.status === 'running';
}

function countByKind(items: readonly MissedItem<Effect>[]): string {
  const kinds = groupByKey(items, (item) => ('effect' in item ? item.effect : item.step).kind ?? 'other');
  return [...kinds].map(([kind, own]) => `${nameToolInWords(kind)} (${own.length})`).join(', ');
}
