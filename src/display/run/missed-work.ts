import type { AppliedPlan, AppliedStep } from '../../contract/run/applied-plan.ts';
import type { EffectRecord, RunState, RunWarning, StageResult } from '../../contract/run/run.ts';
import { countText } from '../../values/count-text.ts';
import { groupBy, groupByKey } from '../../values/group-by.ts';
import { nameToolInWords } from '../../values/label.ts';
import { toItemKey } from '../../policy/plan/items.ts';
import { namePlan, omitPlanSteps } from '../../policy/run/step-text.ts';
import { getPlanStanding } from '../plan/plan-standing.ts';
import { getStepStanding } from '../plan/step-standing.ts';

// These fit on a phone's first screen, below the run's outcome.
const MAX_NAMED = 4;

type Effect = Pick<EffectRecord, 'draftId' | 'kind' | 'status'>;

interface DescribedRun<E> extends Pick<RunState, 'stages' | 'warnings'> {
  readonly endedAt?: string;
  readonly effects: readonly E[];
  readonly plans?: readonly AppliedPlan[];
}

/** A step that wasn't done. With a label, it stands for its whole item, and is the one that went wrong, if any did. */
export interface MissedStep {
  readonly plan: AppliedPlan;
  readonly step: AppliedStep;
  /** The item's other steps, including those that are done. */
  readonly others: readonly AppliedStep[];
}

export type MissedItem<E> = MissedStep | { readonly effect: E };

/** What a run that has ended didn't do. It's empty while the run is open. */
export interface MissedWork<E> {
  readonly heading: string;
  /** Unknown outcomes come first, and then the others that went wrong. */
  readonly named: readonly MissedItem<E>[];
  /** The others, if there are too many to name. */
  readonly counted: readonly MissedItem<E>[];
  /** Counts those by kind: `12 more: Revoke access (10), Delete mailbox (2)`. */
  readonly counts: string;
  /** The steps that the list names or counts, and whose errors it therefore has. */
  readonly steps: ReadonlySet<AppliedStep>;
  /** The run's warnings that no step or item already explains. */
  readonly warnings: readonly RunWarning[];
  /** The IDs of the failed actions that no other has made up for. */
  readonly failedIds: readonly string[];
  /** The actions that are neither steps nor items. */
  readonly otherEffects: readonly E[];
}

export function findMissedWork<E extends Effect>(run: DescribedRun<E>): MissedWork<E> {
  const { plans = [], warnings = [] } = run;
  const hasEnded = Boolean(run.endedAt);
  const steps = plans.flatMap((plan) => plan.steps.map((step) => ({ plan, step })));
  const undone = steps.filter(({ step }) => step.status !== 'done');
  const outside = omitPlanSteps(run.effects, plans);
  const warnedIds = new Set(warnings.filter(isAboutMissedAction).map(({ actionId }) => actionId));
  const effects = outside.filter(({ draftId, status }) => hasEnded && status !== 'completed' && warnedIds.has(draftId));

  const warned = new Set(warnings.map(identifySubject));
  const missed = undone.filter(({ plan, step }) => hasEnded && isMissed(step, plan, run, warned));

  const missedSteps = new Set(missed.map(({ step }) => step));
  const items: MissedItem<E>[] = [
    ...plans.flatMap((plan) => groupByItem(plan, missedSteps)),
    ...effects.map((effect) => ({ effect })),
  ].toSorted((a, b) => rankItem(a) - rankItem(b));
  const named = items.length <= MAX_NAMED ? items : items.filter(hasGoneWrong).slice(0, MAX_NAMED - 1);
  const counted = items.slice(named.length);
  const effectIds = new Set(effects.map(({ draftId }) => draftId));
  const explained = new Set([...undone.flatMap(({ plan, step }) => identifyStep(step, plan)), ...effectIds]);
  return {
    heading: chooseHeading(items),
    named,
    counted,
    counts: countMissed(counted, named.length > 0),
    steps: missedSteps,
    warnings: warnings.filter((warning) => !explained.has(identifySubject(warning))),
    failedIds: warnings.filter(({ code }) => code === 'action_failed').flatMap(({ actionId }) => actionId ?? []),
    otherEffects: outside.filter(({ draftId }) => !effectIds.has(draftId)),
  };
}

function groupByItem(plan: AppliedPlan, missed: ReadonlySet<AppliedStep>): MissedStep[] {
  return groupBy(plan.steps, (step) => toItemKey(step) ?? step.number).flatMap((own) => {
    const rank = (step: AppliedStep): number => rankItem({ plan, step, others: [] });
    const [step] = own.filter((each) => missed.has(each)).toSorted((a, b) => rank(a) - rank(b));
    return step === undefined ? [] : { plan, step, others: own.filter((other) => other !== step) };
  });
}

/** Says how the other steps of an item stand, so that a reader knows which part of it has happened. */
export function describeOtherSteps({ plan, others }: MissedStep): string[] {
  return others.map((step) => `Step ${step.number}, “${step.title}”: ${getStepStanding(step, plan).text}`);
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
  const { state, text } = getPlanStanding(plan);
  if (state !== 'stopped' || plan.steps.some(({ item }) => item !== undefined)) return undefined;
  return `${namePlan(plan)} ${text.toLowerCase()}.`;
}

function isMissed(
  step: AppliedStep,
  plan: AppliedPlan,
  { stages, plans = [] }: DescribedRun<Effect>,
  warned: ReadonlySet<string>,
): boolean {
  if (step.status === 'unknown') return true;
  if (step.cause === 'already_done' || step.plannedAgainIn !== undefined) return false;
  if (step.status === 'skipped' || !isSuperseded(plan, plans)) return step.replacedIn === undefined;
  // A completed stage warns of each step that no later one has corrected.
  const isCompleted = stages.some(({ name, status }) => name === plan.stage && status === 'completed');
  if (isCompleted) return identifyStep(step, plan).some((name) => warned.has(name));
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

function identifySubject({ actionId, step }: RunWarning): string {
  return actionId ?? `${step?.planId} ${step?.number}`;
}

/** Returns the names under which a warning may refer to a step. */
function identifyStep({ action, number }: AppliedStep, { requestId }: AppliedPlan): string[] {
  return [`${requestId} ${number}`, ...(action === undefined ? [] : [action.draftId])];
}

function rankItem(item: MissedItem<Effect>): number {
  if (mayHaveRun(item)) return 0;
  return hasGoneWrong(item) ? 1 : 2;
}

function hasGoneWrong(item: MissedItem<Effect>): boolean {
  if ('effect' in item) return true;
  const { plan, step, others } = item;
  const isStop = plan.stop?.step === step.number && getPlanStanding(plan).state === 'stopped';
  // A step that turned out to have happened leaves its item half done.
  const wasSetAside = others.some(({ number }) => number === step.leftOutAfter);
  return isStop || wasSetAside || (step.status !== 'skipped' && step.status !== 'not_started');
}

function mayHaveRun(item: MissedItem<Effect>): boolean {
  if ('effect' in item) return ['needs_reconciliation', 'executing'].includes(item.effect.status);
  return item.step.status === 'unknown' || item.step.status === 'running';
}

function countMissed(all: readonly MissedItem<Effect>[], isRest: boolean): string {
  const single = all.filter((item) => 'effect' in item || item.step.item === undefined);
  const items = countText(all.length - single.length, isRest ? 'more item' : 'item');
  if (single.length === 0) return items;
  const kinds = groupByKey(single, (item) => ('effect' in item ? item.effect : item.step).kind ?? 'other');
  const byKind = [...kinds].map(([kind, own]) => `${nameToolInWords(kind)} (${own.length})`).join(', ');
  if (single.length < all.length) return `${items}, and ${byKind}`;
  return `${single.length} ${isRest ? 'more' : 'actions'}: ${byKind}`;
}
