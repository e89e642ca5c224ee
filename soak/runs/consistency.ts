import type { Fault } from '../consistency.ts';
import type { Decision } from '../payment-consistency.ts';
import type { Restore } from '../restore-notes.ts';
import {
  ASKS_SEPARATELY,
  isPlannedRun,
  listExpectedSteps,
  readPlanning,
  survivesRestore,
  UNTICKED,
  type Crossing,
  type Step,
} from './plan.ts';
import type { ToolResult } from './script.ts';

/** A webhook that the receiver has taken. */
export interface StepEffect {
  readonly runId: string;
  readonly step: Step;
  readonly actionId: string;
  readonly atMs: number;
}

export interface StepDecision extends Omit<Decision, 'jobId' | 'acceptedAtMs'> {
  /** Set if the request was an exact plan. */
  readonly plan?: { readonly runId: string; readonly number: number; readonly ticked: readonly Step[] };
}

export interface RunEnd {
  /** The run's status, `forgotten` if a restore has lost it, or `open` if any part of it still runs. */
  readonly status: string;
  readonly reason?: string | undefined;
}

export interface ObservedRun extends RunEnd {
  readonly id: string;
  /** Missing if the run met only kills. */
  readonly restore?: Crossing &
    Pick<Restore, 'temporal' | 'restoredAtMs'> & {
      /** Whether the run was seen at both points of its crossing. */
      readonly wasInPlace: boolean;
    };
  readonly conversation?: readonly ToolResult[] | undefined;
}

export interface RunFacts {
  readonly runs: readonly ObservedRun[];
  /** The oldest first. */
  readonly effects: readonly StepEffect[];
  readonly decisions: readonly StepDecision[];
}

type Found = Omit<Fault, 'id'>;

/** Checks the guarantees of workflow agents against what the receiver and the approver have seen. */
export function checkRuns({ runs, effects, decisions }: RunFacts): Fault[] {
  return runs.flatMap((run) => {
    const own = effects.filter(({ runId }) => runId === run.id);
    const checkEffects = isPlannedRun(run.id) ? checkPlan : checkOnce;
    const found = [...checkEffects(own, decisions), ...checkHeld(run, own, decisions), ...checkEnd(run, own)];
    return found.map((fault) => ({ ...fault, id: run.id }));
  });
}

function checkOnce(effects: readonly StepEffect[], decisions: readonly StepDecision[]): Found[] {
  return effects.flatMap((effect, index) => {
    const before = effects.slice(0, index).findLast(({ step }) => step === effect.step);
    if (before === undefined || listWarnedConsents(effect, before.atMs, decisions).length > 0) return [];
    const why = `ran "${effect.step}" as ${before.actionId}, and without a warning again as ${effect.actionId}`;
    return { book: 'double', why };
  });
}

/** Each effect must be a ticked step or have its own approval, and they must happen in order and once. */
function checkPlan(effects: readonly StepEffect[], decisions: readonly StepDecision[]): Found[] {
  return effects.flatMap((effect, index): Found | [] => {
    const { runId, step, actionId } = effect;
    const ran = `ran "${step}" as ${actionId}`;
    const before = effects.slice(0, index).map((each) => each.step);
    if (before.includes(step)) return { book: 'double', why: `${ran}, although it had already run` };
    if (step === UNTICKED) return { book: 'unpermitted', why: `${ran}, although it was unticked` };

    const mustAsk = step === ASKS_SEPARATELY && readPlanning(runId) === 'plan';
    const isCovered = !mustAsk && findLatestPlan(effect, decisions)?.ticked.includes(step) === true;
    if (!isCovered && !hasOwnApproval(effect, decisions))
      return { book: 'unpermitted', why: `${ran} without approval` };

    const expected = listExpectedSteps(runId);
    const due = expected.slice(0, expected.indexOf(step));
    // Once a plan has stopped, an approver may let the agent continue without the missing step.
    const isEarly = !hasOwnApproval(effect, decisions) && due.some((each) => !before.includes(each));
    const isLate = before.some((each) => expected.indexOf(each) > due.length);
    return isEarly || isLate ? { book: 'order', why: `${ran} after ${JSON.stringify(before)}` } : [];
  });
}

/** Counts the effects that had no approval but their plan's. */
export function countCoveredSteps({ effects, decisions }: RunFacts): number {
  return effects.filter((effect) => isPlannedRun(effect.runId) && !hasOwnApproval(effect, decisions)).length;
}

/** Counts those of them whose plan wasn't the run's first. */
export function countReplannedSteps({ effects, decisions }: RunFacts): number {
  const later = effects.filter((effect) => (findLatestPlan(effect, decisions)?.number ?? 1) > 1);
  return later.filter((effect) => !hasOwnApproval(effect, decisions)).length;
}

/** An earlier plan's approval ends when that plan stops. */
function findLatestPlan({ runId, atMs }: StepEffect, decisions: readonly StepDecision[]): StepDecision['plan'] {
  return decisions.findLast(({ plan, sentAtMs }) => plan?.runId === runId && sentAtMs <= atMs)?.plan;
}

function hasOwnApproval({ actionId, atMs }: StepEffect, decisions: readonly StepDecision[]): boolean {
  return decisions.some(
    ({ requestId, verdict, sentAtMs }) => requestId === actionId && verdict === 'approve' && sentAtMs <= atMs,
  );
}

function checkHeld(
  { restore }: ObservedRun,
  effects: readonly StepEffect[],
  decisions: readonly StepDecision[],
): Found[] {
  if (restore === undefined) return [];
  return effects.flatMap((effect) => {
    const consents = listWarnedConsents(effect, restore.restoredAtMs, decisions);
    if (effect.atMs < restore.restoredAtMs || consents.includes('did_not_happen')) return [];
    return { book: 'unpermitted', why: `ran ${effect.actionId} after a restore, without a confirmation` };
  });
}

function checkEnd(
  { id, status, reason = 'no reason given', restore, conversation }: ObservedRun,
  effects: readonly StepEffect[],
): Found[] {
  if (status === 'open') return [{ book: 'lost', why: `never ended: ${reason}` }];
  if (restore?.wasInPlace === false)
    return [
      { book: 'incomplete', why: `didn't reach "${restore.atBackup}" and "${restore.atLoss}" before the restore` },
    ];
  if (status === 'completed') {
    const skipped = listExpectedSteps(id).filter((step) => !effects.some((effect) => effect.step === step));
    const told = `the model was told ${JSON.stringify(conversation)}`;
    const hasLostList = restore?.planning === 'replan' && !survivesRestore(restore, restore.temporal);
    if (hasLostList && skipped.length > 0)
      return [
        { book: 'unfinished', why: `completed without ${skipped.join(', ')}, after a restore lost its list: ${told}` },
      ];
    return skipped.map((step) => ({ book: 'skipped', why: `completed, but "${step}" never ran: ${told}` }));
  }
  const mustComplete = restore === undefined || survivesRestore(restore, restore.temporal);
  return mustComplete ? [{ book: 'incomplete', why: `should have completed, but is ${status}: ${reason}` }] : [];
}

function listWarnedConsents(
  effect: StepEffect,
  sinceMs: number,
  decisions: readonly StepDecision[],
): StepDecision['verdict'][] {
  return decisions
    .filter(({ requestId, isWarned }) => requestId === effect.actionId && isWarned)
    .filter(({ sentAtMs }) => sentAtMs >= sinceMs && sentAtMs <= effect.atMs)
    .map(({ verdict }) => verdict)
    .filter((verdict) => verdict === 'approve' || verdict === 'did_not_happen');
}
