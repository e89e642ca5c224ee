import type { AgentStage } from '../../contract/run/pipeline.ts';
import type { RunWarning } from '../../contract/run/run.ts';
import { isFinalStatus } from '../dispatch/draft-state.ts';
import { findCorrected, hasOtherKey, isIdentical, isProposedAfter, hasSame } from './corrections.ts';
import type { ProposedAction } from './proposed-actions.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';

type Ending = readonly [code: RunWarning['code'], words: string];

const LEFT_OVER = "its plan ended first and no later plan included it, so it didn't run";
const ENDINGS: Partial<Record<ProposedAction['status'] | NonNullable<ProposedAction['flaw']>, Ending>> = {
  completed_with_error: ['action_failed', 'failed'],
  terminal_unrecoverable: ['action_failed', 'failed'],
  rejected: ['action_not_run', "was rejected, so it didn't run"],
  expired: ['action_not_run', "expired, so it didn't run"],
  cancelled: ['action_not_run', "was withdrawn, so it didn't run"],
  verify_failed: ['action_not_run', "was refused, so it didn't run"],
  refused: ['action_not_run', "was refused, so it didn't run"],
  dropped: ['action_not_run', `was approved, but ${LEFT_OVER}`],
  invalid: ['action_not_run', "was invalid, so it didn't run"],
  unreadable: ['action_not_run', "was invalid, so it didn't run"],
  sent_back: ['action_not_run', "was sent back for changes, so it didn't run"],
  withheld: ['action_withheld', "was withheld, so it didn't run"],
};
// A later plan's approvers saw the failure, so the job isn't listed as failed. The warning stays, because Mandate can't
// tell a correction with another target from an unrelated step.
const REPLANNED: Ending = ['action_not_run', 'failed without an effect, and the job continued with another plan'];
const ALLOWED_DROPPED: Ending = ['action_not_run', `was allowed by the rules, but ${LEFT_OVER}`];
const DENIED: Ending = ['action_not_run', "was denied by the rules, so it didn't run"];
const UNFINISHED: Ending = ['action_unfinished', 'had no known outcome when its agent ended'];

interface WarnedStage extends AgentStage {
  /** Warnings don't name the only stage of a job. */
  readonly isOnlyStage?: boolean;
}

/** Warns of a finished stage's actions that didn't run, or ran again. `all` has the actions of the whole run. */
export function listActionWarnings(
  stage: WarnedStage,
  own: readonly ProposedAction[],
  all: readonly ProposedAction[],
): RunWarning[] {
  const completed = all.filter(({ status }) => status === 'completed');
  const corrected = findCorrected(
    all.filter(({ status }) => status !== 'completed'),
    completed,
  );
  const firstRuns = new Map(completed.toReversed().map((action) => [action.digest, action]));
  // A coding agent proposes nothing itself. Mandate delivers its work, and each round replaces the one before.
  const areDeliveries = stage.agent.adapter !== 'command';

  const findEnding = (action: ProposedAction): Ending | undefined => {
    if (action.isAlreadyDone === true) return undefined;
    const { status, flaw, timesPlanned = 0 } = action;
    // A plan such as "restart, migrate, restart" needs both restarts, and no third.
    const plannedRuns = timesPlanned > 1 ? listIdenticalRuns(action, own).slice(0, timesPlanned) : undefined;
    if (status === 'completed') {
      if (action.repeats !== undefined)
        return [
          'action_repeated',
          `is identical to action ${action.repeats}, which ran or may have run before the restart`,
        ];
      const first = firstRuns.get(action.digest) ?? action;
      if (areDeliveries || first === action || !isIdentical(first, action)) return undefined;
      if (plannedRuns?.includes(action) && plannedRuns.includes(first)) return undefined;
      return ['action_repeated', `is identical to action ${first.actionId}, and both ran`];
    }
    // A retry doesn't make this harmless, because both may have run.
    if (status !== 'refused' && status !== 'dropped' && !isFinalStatus(status)) return UNFINISHED;
    if (action.isLost === true && !corrected.has(action)) return UNFINISHED;
    if (action.isUnticked === true && ['refused', 'dropped', 'rejected'].includes(status)) return undefined;
    const byStatus = action.isDenied === true && flaw === undefined ? DENIED : ENDINGS[flaw ?? status];
    const usual = status === 'dropped' && action.allowedBy ? ALLOWED_DROPPED : byStatus;
    const ending = own.some((other) => mayReplace(other, action)) ? REPLANNED : usual;
    if (plannedRuns !== undefined && plannedRuns.length < timesPlanned) {
      const others = completed.filter((other) => !plannedRuns.includes(other));
      return findCorrected([action], others).size > 0 ? undefined : ending;
    }
    const later = own.filter((other) => other.kind === action.kind && isProposedAfter(other, action));
    if (areDeliveries && later.length > 0) return undefined;
    // A refused proposal has no ID, so only the last of several identical tries is worth naming.
    if (status === 'refused' && later.some((other) => isIdentical(other, action))) return undefined;
    return corrected.has(action) ? undefined : ending;
  };

  return own.flatMap((action): RunWarning | [] => {
    const ending = findEnding(action);
    if (ending === undefined) return [];
    const warning = createWarning(stage, action, ending);
    return ending === UNFINISHED && corrected.has(action) ? { ...warning, isMadeUpFor: true } : warning;
  });
}

/**
 * Warns of the actions that went wrong before a stage was restarted, and that nothing has made up for since. They don't
 * fail the stage again, because whoever restarted it may have done them by hand.
 */
export function listLeftUndone(
  stage: WarnedStage,
  earlier: readonly ProposedAction[],
  all: readonly ProposedAction[],
): RunWarning[] {
  // A restart of a coding agent delivers its work on another branch.
  const isRedelivered = (action: ProposedAction): boolean =>
    all.some((other) => other.stage === action.stage && other.kind === action.kind && isProposedAfter(other, action));
  const open = stage.agent.adapter === 'command' ? earlier : earlier.filter((action) => !isRedelivered(action));
  if (open.length === 0) return [];
  return listActionWarnings(stage, open, all)
    .filter(({ code, isMadeUpFor }) => code === 'action_failed' || (code === 'action_unfinished' && !isMadeUpFor))
    .map((warning) => ({
      ...warning,
      code: 'action_left_undone',
      text: `${warning.text} That was in an earlier run, and this one hasn't made up for it.`,
    }));
}

/** Any other kind is a text that the agent made up, which must not outlive retention. */
export function findDeclaredKind({ actions }: AgentStage, { kind }: ProposedAction): string | undefined {
  return actions.find((rule) => rule.kind === kind)?.kind;
}

/** Returns whether a later plan has completed a new step that may stand in for a failed one, such as another username. */
function mayReplace(later: ProposedAction, failed: ProposedAction): boolean {
  if (failed.status !== 'completed_with_error' || later.status !== 'completed') return false;
  if (failed.planId === undefined || later.planId === undefined || !isProposedAfter(later, failed)) return false;
  if (later.kind !== failed.kind || hasOtherKey(later, failed) || failed.siblings?.includes(later.digest)) return false;
  return hasSame('targetDigest', later, failed) || hasSame('payloadDigest', later, failed);
}

function listIdenticalRuns(action: ProposedAction, actions: readonly ProposedAction[]): ProposedAction[] {
  return actions.filter((other) => other.status === 'completed' && isIdentical(other, action));
}

function createWarning(stage: WarnedStage, action: ProposedAction, [code, words]: Ending): RunWarning {
  const { actionId, positions } = action;
  const kind = findDeclaredKind(stage, action);
  const subject = kind === undefined ? 'An action' : `The ${kind} action`;
  const { planId, number } = action;
  const isDropped = action.status === 'dropped' && planId !== undefined && number !== undefined;
  const step = isDropped ? { planId, number } : undefined;
  const reference = actionId ?? (step ? `step ${number} of request ${planId}` : `ledger entry ${positions.proposed}`);
  const place = stage.isOnlyStage ? '' : ` in stage ${action.stage}`;
  const text = `${subject}${place} (${reference}) ${words}.`;
  return { code, stage: action.stage, ...omitUndefined({ kind, actionId, step }), text };
}
