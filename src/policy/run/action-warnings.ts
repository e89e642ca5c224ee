import { digestOf } from '../../contract/canonical.ts';
import type { AgentStage } from '../../contract/run/pipeline.ts';
import type { RunWarning } from '../../contract/run/run.ts';
import { isFinalStatus } from '../dispatch/draft-state.ts';
import { isCorrectedPayload } from './corrected-payload.ts';
import type { ProposedAction } from './proposed-actions.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';

type Ending = readonly [code: RunWarning['code'], words: string];

const EMPTY = digestOf({});

const ENDINGS: Partial<Record<ProposedAction['status'] | NonNullable<ProposedAction['flaw']>, Ending>> = {
  completed_with_error: ['action_failed', 'failed'],
  terminal_unrecoverable: ['action_failed', 'failed'],
  rejected: ['action_not_run', "was rejected, so it didn't run"],
  expired: ['action_not_run', "expired, so it didn't run"],
  cancelled: ['action_not_run', "was withdrawn, so it didn't run"],
  verify_failed: ['action_not_run', "was refused, so it didn't run"],
  refused: ['action_not_run', "was refused, so it didn't run"],
  invalid: ['action_not_run', "was invalid, so it didn't run"],
  unreadable: ['action_not_run', "was invalid, so it didn't run"],
  sent_back: ['action_not_run', "was sent back for changes, so it didn't run"],
  withheld: ['action_withheld', "was withheld, so it didn't run"],
};
const UNFINISHED: Ending = ['action_unfinished', 'had no known outcome when the stage ended'];

/** Warns of a finished stage's actions that didn't run, or ran again. `all` has the actions of the whole run. */
export function listActionWarnings(
  stage: AgentStage,
  own: readonly ProposedAction[],
  all: readonly ProposedAction[],
): RunWarning[] {
  const completed = all.filter(({ status }) => status === 'completed');
  const firstRuns = new Map(completed.toReversed().map((action) => [action.digest, action]));
  // A coding agent proposes nothing itself. Mandate delivers its work, and each round replaces the one before.
  const areDeliveries = stage.agent.adapter !== 'command';

  const findEnding = (action: ProposedAction): Ending | undefined => {
    const { status, flaw, timesPlanned = 0 } = action;
    // A plan such as "restart, migrate, restart" needs both restarts, and no third.
    const plannedRuns = timesPlanned > 1 ? listIdenticalRuns(action, own).slice(0, timesPlanned) : undefined;
    if (status === 'completed') {
      const first = firstRuns.get(action.digest) ?? action;
      if (areDeliveries || first === action || !isSame('digest', first, action)) return undefined;
      if (plannedRuns?.includes(action) && plannedRuns.includes(first)) return undefined;
      return ['action_repeated', `is identical to action ${first.actionId}, and both ran`];
    }
    // A retry doesn't make this harmless, because both may have run.
    if (status !== 'refused' && !isFinalStatus(status)) return UNFINISHED;
    if (action.isUnticked === true && (status === 'refused' || status === 'rejected')) return undefined;
    if (plannedRuns !== undefined && plannedRuns.length < timesPlanned) return ENDINGS[flaw ?? status];
    const later = own.filter((other) => other.kind === action.kind && isProposedAfter(other, action));
    if (areDeliveries && later.length > 0) return undefined;
    // A refused proposal has no ID, so only the last of several identical tries is worth naming.
    if (status === 'refused' && later.some((other) => isSame('digest', other, action))) return undefined;
    return completed.some((other) => makesUpFor(other, action, all)) ? undefined : ENDINGS[flaw ?? status];
  };

  return own.flatMap((action) => {
    const ending = findEnding(action);
    return ending === undefined ? [] : createWarning(stage, action, ending);
  });
}

/** Any other kind is a text that the agent made up, which must not outlive retention. */
export function findDeclaredKind({ actions }: AgentStage, { kind }: ProposedAction): string | undefined {
  return actions.find((rule) => rule.kind === kind)?.kind;
}

function listIdenticalRuns(action: ProposedAction, actions: readonly ProposedAction[]): ProposedAction[] {
  return actions.filter((other) => other.status === 'completed' && isSame('digest', other, action));
}

function makesUpFor(ran: ProposedAction, missed: ProposedAction, all: readonly ProposedAction[]): boolean {
  if (ran.kind !== missed.kind) return false;
  if (isSame('digest', ran, missed)) return true;
  const { proposed, ended } = missed.positions;
  if (ran.positions.proposed < proposed || missed.plannedBefore?.includes(ran.digest)) return false;
  // A request is often withdrawn only after its replacement has run.
  if (ran.positions.started < (missed.status === 'cancelled' ? proposed : ended)) return false;

  const hasSameTarget = isSame('targetDigest', ran, missed);
  const hasSamePayload = isSame('payloadDigest', ran, missed);
  if (hasSameTarget && (missed.targetDigest !== EMPTY || hasSamePayload)) return true;
  if (!isProposedAfter(ran, missed)) return false;
  switch (missed.flaw) {
    case undefined:
      return false;
    case 'sent_back':
      // The payload was meant to change, so an empty target has to do.
      return hasSameTarget;
    case 'invalid':
      return hasSamePayload || (hasSameTarget && isCorrectedPayload(missed.payload ?? {}, ran.payload ?? {}));
    case 'unreadable':
      return ran.stage === missed.stage && (hasSameTarget || (missed.targetDigest ?? EMPTY) === EMPTY);
    case 'withheld':
      return hasSamePayload && hasOwnCorrection(missed, ran, all);
  }
}

/** If two IDs were withheld and the agent confirms or corrects one, the other is still missing. */
function hasOwnCorrection(missed: ProposedAction, correction: ProposedAction, all: readonly ProposedAction[]): boolean {
  const alike = all.filter((other) => other.kind === missed.kind && isSame('payloadDigest', other, missed));
  const withheld = alike.filter(({ flaw }) => flaw === 'withheld');
  const ran = alike.filter((other) => other.status === 'completed' && isProposedAfter(other, missed));
  const since = withheld.filter((other) => !isProposedAfter(missed, other) && isProposedAfter(correction, other));
  return countMissingFrom(withheld, ran) >= countMissingFrom(ran, since);
}

function countMissingFrom(others: readonly ProposedAction[], actions: readonly ProposedAction[]): number {
  const known = new Set(others.map(({ digest }) => digest));
  return new Set(actions.map(({ digest }) => digest).filter((digest) => !known.has(digest))).size;
}

function isProposedAfter(action: ProposedAction, earlier: ProposedAction): boolean {
  return action.positions.proposed > earlier.positions.ended;
}

function isSame(part: 'digest' | 'targetDigest' | 'payloadDigest', a: ProposedAction, b: ProposedAction): boolean {
  return a[part] !== undefined && a[part] === b[part];
}

function createWarning(stage: AgentStage, action: ProposedAction, [code, words]: Ending): RunWarning {
  const { actionId, positions } = action;
  const kind = findDeclaredKind(stage, action);
  const subject = kind === undefined ? 'An action' : `The ${kind} action`;
  const reference = actionId ?? `ledger entry ${positions.proposed}`;
  const text = `${subject} in stage ${action.stage} (${reference}) ${words}.`;
  return { code, stage: action.stage, ...omitUndefined({ kind, actionId }), text };
}
