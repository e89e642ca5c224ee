import type { DraftStatus } from '../../contract/dispatch/dispatch.ts';
import type { AppliedPlan, AppliedStep } from '../../contract/run/applied-plan.ts';
import { summarizeUnknown } from '../../policy/dispatch/unknown-text.ts';
import { readChangesInError } from '../../policy/review/requested-changes.ts';
import { labelAction } from '../../policy/run/step-text.ts';
import { describeAwaited } from '../../policy/run/waits.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { ensureEndPunctuation } from '../../values/plain-text.ts';
import type { PlanStanding } from './plan-standing.ts';

/** How a step of an approved plan stands. Every page, command and message that says so renders this. */
export interface StepStanding {
  readonly kind: PlanStanding['kind'];
  /** Such as `Failed` or `Waiting for a decision from fay`. */
  readonly label: string;
  /** The label, and which later plan has the step. */
  readonly text: string;
  /** Why it isn't done, as stored. */
  readonly reason?: string;
  /** Set if the reason is the error of this action, for which the web UI has its own words. */
  readonly erredAction?: NonNullable<AppliedStep['action']>;
  /** The action to open: for its result, to decide on it, or to say whether it happened. */
  readonly actionId?: string;
}

const LOOKS: Readonly<Record<AppliedStep['status'], readonly [StepStanding['kind'], string]>> = {
  done: ['done', 'Done'],
  running: ['running', 'Running'],
  waiting: ['open', 'Waiting'],
  skipped: ['idle', 'Skipped by an approver'],
  failed: ['failed', 'Failed'],
  unknown: ['unknown', 'Unknown outcome'],
  not_run: ['rejected', "Didn't run"],
  not_started: ['idle', 'Not started'],
};

const NOT_RUN_KINDS: Readonly<Partial<Record<DraftStatus, StepStanding['kind']>>> = {
  expired: 'expired',
  cancelled: 'idle',
};

export function getStepStanding(step: AppliedStep, plan: AppliedPlan): StepStanding {
  const { action, replacement = action } = step;
  const [kind, label] = judgeStep(step, plan);
  const details = omitUndefined({ actionId: replacement?.draftId, ...explainStep(step, plan) });
  return { kind, label, text: appendLaterPlan(label, step), ...details };
}

export function appendLaterPlan(label: string, { plannedAgainIn, changedIn, replacedIn }: AppliedStep): string {
  if (plannedAgainIn !== undefined) return `${label}, moved to plan ${plannedAgainIn}`;
  if (replacedIn !== undefined) return `${label}, changed and moved to plan ${replacedIn}`;
  return changedIn === undefined ? label : `${ensureEndPunctuation(label)} Plan ${changedIn} has a similar step.`;
}

function judgeStep(step: AppliedStep, plan: AppliedPlan): readonly [StepStanding['kind'], string] {
  const { status, cause, leftOutAfter, action, replacement } = step;
  const waitsFor = isHeld(step, plan) ? describeAwaited({ cause: 'frozen' }) : step.waitsFor;
  if (waitsFor !== undefined) return ['open', `Waiting for ${waitsFor}`];
  if (cause === 'already_done') return ['idle', 'Not needed, because an identical action had already run'];
  // That step may have turned out to have happened, so neither text says that it failed.
  if (leftOutAfter !== undefined) return ['idle', `Left out after a problem with step ${leftOutAfter}`];
  if (cause === 'item_failed') return ['idle', 'Left out, because it may depend on another item that had a problem'];
  if (status === 'not_run' && action !== undefined) {
    const label = readChangesInError(action) === undefined ? labelAction(action) : 'Changes requested';
    return [NOT_RUN_KINDS[action.status] ?? 'rejected', label];
  }
  if (status !== 'done') return LOOKS[status];
  const done = replacement === undefined ? 'Done' : 'Done after the plan stopped';
  return ['done', (replacement ?? action)?.isEdited ? `${done}, with an approver's edits` : done];
}

/** A pause may come before the step has an action that could say so. */
function isHeld({ number, status }: AppliedStep, { position = {} }: AppliedPlan): boolean {
  const { hold, due, open = [] } = position;
  if (hold === undefined || number !== due || (status !== 'not_started' && status !== 'waiting')) return false;
  return open.every(({ step, cause }) => step !== number || (cause !== 'decision' && cause !== 'restored'));
}

function explainStep(
  { number, status, cause, refusal, action }: AppliedStep,
  { stop }: AppliedPlan,
): { readonly reason?: string | undefined; readonly erredAction?: AppliedStep['action'] } {
  if (status === 'done' || status === 'waiting' || cause === 'already_done') return {};
  // The run's own end, or the plan's withdrawal, isn't about this step.
  const isStop = stop?.step === number && stop.cause !== 'ended' && stop.cause !== 'withdrawn';
  const ofPlan = refusal ?? (isStop ? stop.reason : undefined);
  if (action === undefined || status === 'running') return { reason: ofPlan };
  return { reason: status === 'unknown' ? summarizeUnknown(action) : (action.error ?? ofPlan), erredAction: action };
}
