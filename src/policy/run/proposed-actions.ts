import { Action } from '../../contract/action.ts';
import { digestOf } from '../../contract/canonical.ts';
import { Adjustments } from '../../contract/dispatch/adjustments.ts';
import type { DraftStatus } from '../../contract/dispatch/dispatch.ts';
import type { JsonObject } from '../../contract/json.ts';
import type { LedgerEntry } from '../../contract/ledger.ts';
import { asText } from '../../values/own-value.ts';
import { isContentErased } from '../ledger-content.ts';
import { REMOVED } from '../retention.ts';
import { readPlannedSteps } from '../plan/planned-before.ts';
import { hasRequestedChanges } from '../review/requested-changes.ts';
import { findCorrected, isIdentical, isProposedAfter, type Attempt } from './corrections.ts';
import { describeParts, listPlannedSteps, type PlannedStep } from './planned-steps.ts';
import { buildReport } from './report.ts';

/** An action that an agent proposed, and what became of it. */
export interface ProposedAction extends Attempt {
  readonly run: string;
  /** Missing if it never became an action. */
  readonly actionId?: string;
  /** `dropped` is an approved step that never started, and that the stage's later plans don't list. */
  readonly status: DraftStatus | 'refused' | 'dropped';
  /** Set for a dropped step, if nobody was asked about its plan. */
  readonly allowedBy?: 'rules';
  /** With `dropped`: its number in the plan. */
  readonly number?: number;
  /** How often the approved plans of its stage want it to run. */
  readonly timesPlanned?: number;
  /** Set if it's a step that approvers left out of a plan, or an earlier version of one. */
  readonly isUnticked?: boolean;
  /** Set if its plan passed over it, because an identical action had run. */
  readonly isAlreadyDone?: boolean;
  /** Set if the rules ended it. Its status is then the same as after a rejection. */
  readonly isDenied?: true;
  /** Set for a step that may have run before a backup was restored. Its status only tells what happened since. */
  readonly isLost?: true;
  /** The identical action that ran or may have run before its stage was restarted. */
  readonly repeats?: string | undefined;
}

/** What only the kinds' modules know. */
export interface KindChecks {
  isValid(action: Action): boolean;
  digestKey(action: Action, runInputs?: JsonObject): string | undefined;
}

/** Lists the proposals in the ledger entries of one run, oldest first. */
export function listProposedActions(entries: readonly LedgerEntry[], kinds: KindChecks): ProposedAction[] {
  const report = buildReport(entries);
  const effects = new Map(report.effects.map((effect) => [effect.draftId, effect]));
  const votes = new Map(report.approvals.map(({ requestId, decisions }) => [requestId, decisions]));
  const lastEntries = new Map(
    entries.map((entry) => [`${entry.type} ${asText(entry.body['draftId'] ?? entry.body['requestId'])}`, entry]),
  );
  const steps = listPlannedSteps(entries);
  const lostStops = entries.filter(({ body }) => body['event'] === 'plan_stopped' && body['cause'] === 'lost');

  const findFlaw = (actionId: string, action: Action | undefined): ProposedAction['flaw'] => {
    const decisions = votes.get(actionId);
    if (decisions !== undefined) return hasRequestedChanges(decisions) ? 'sent_back' : undefined;
    return action === undefined || kinds.isValid(action) ? undefined : 'invalid';
  };

  const readAccepted = ({ run, body, position }: LedgerEntry): ProposedAction => {
    const actionId = asText(body['draftId']) ?? '';
    const findEntry = (type: LedgerEntry['type']): LedgerEntry | undefined => lastEntries.get(`${type} ${actionId}`);
    const created = findEntry('draft.created')?.body;
    const action = readAction(findEntry('draft.created'));
    const edited = readAction(findEntry('approval.edited'));
    const editedKey = edited && kinds.digestKey(edited, Adjustments.safeParse(created?.['adjustments']).data?.inputs);
    const { status = 'pending', digests, errorCause } = effects.get(actionId) ?? {};
    // Nothing makes up for a corrected action while it still counts as done.
    const end =
      findEntry('effect.corrected') ??
      findEntry('effect.reconciled') ??
      findEntry('effect.settled') ??
      findEntry('draft.ended');
    const ended = end?.position ?? Infinity;
    const stage = asText(body['stage']) ?? '';
    const isStep = created?.['step'] !== undefined;
    const step = steps.findLast((each) => isStep && each.stage === stage && each.positions.proposed < position);
    const isLost = step !== undefined && lostStops.some((stop) => stop.body['planId'] === step.planId);
    return {
      run,
      stage,
      kind: asText(body['kind']) ?? '',
      actionId,
      status,
      isWithdrawn: status === 'cancelled',
      flaw: status === 'rejected' ? findFlaw(actionId, action) : undefined,
      digest: asDigest(digests?.at(-1) ?? created?.['digest']),
      keyDigest: editedKey ?? asDigest(body['keyDigest']),
      planId: step?.planId,
      siblings: step?.siblings,
      positions: { proposed: position, started: findEntry('effect.claimed')?.position ?? ended, ended },
      repeats: digests?.at(-1) === digests?.[0] ? asText(body['repeats']) : undefined,
      ...(action && describeParts(action)),
      ...(errorCause?.code === 'already_done' && { isAlreadyDone: true }),
      ...(errorCause?.code === 'denied' && { isDenied: true }),
      ...(isLost && status !== 'completed' && { isLost }),
    };
  };

  const overflow = entries.filter(isOverflow).map(({ body }) => body['digest']);
  const planned = readPlannedSteps(entries);
  const actions = entries.flatMap((entry) => {
    if (entry.type === 'proposal.accepted') return readAccepted(entry);
    const isUnreadable = entry.type === 'message.refused' && entry.body['actionKind'] !== undefined;
    return entry.type === 'proposal.refused' || isUnreadable ? readRefused(entry, planned.get(entry), overflow) : [];
  });
  return steps.length === 0 ? actions : compareWithPlans(actions, steps);
}

/** Returns the refused proposals that no later proposal or step corrects. `shownId` may be a plan that still waits. */
export function listUncorrectedRefusals(
  actions: readonly ProposedAction[],
  entries: readonly LedgerEntry[],
  shownId?: string,
): ProposedAction[] {
  const refused = actions.filter(({ status }) => status === 'refused');
  const accepted = actions.filter(({ actionId }) => actionId !== undefined);
  const steps = listPlannedSteps(entries, shownId).filter(({ fate }) => fate === 'listed' || fate === 'unticked');
  const unproposed = steps.filter((step) => !accepted.some((action) => isIdentical(action, step)));
  const corrected = findCorrected(refused, [...accepted, ...unproposed]);
  return refused.filter((action) => !corrected.has(action));
}

function compareWithPlans(proposed: readonly ProposedAction[], steps: readonly PlannedStep[]): ProposedAction[] {
  const dropped = steps
    .filter(({ fate }) => fate === 'dropped')
    .map((step) => ({ ...step, status: 'dropped' as const }));
  const actions = [...proposed.map((action) => linkRefusedStep(action, steps)), ...dropped].sort(
    (a, b) => a.positions.proposed - b.positions.proposed,
  );
  const unticked = steps.filter(({ fate }) => fate === 'unticked');
  const wanted = steps.filter(({ fate, isMoved }) => fate !== 'unticked' && !isMoved);
  const firstVersions = findCorrected(
    actions.filter(({ status }) => status === 'refused' || status === 'dropped'),
    unticked,
  );

  return actions.map((action) => {
    const timesPlanned = wanted.filter((step) => step.stage === action.stage && isIdentical(step, action)).length;
    if (timesPlanned > 0 && action.status !== 'dropped') return { ...action, timesPlanned };
    // An unticked step is refused in later stages too.
    const isRepeat = unticked.some((step) => isIdentical(step, action));
    return { ...action, timesPlanned, isUnticked: isRepeat || firstVersions.has(action) };
  });
}

/** A step that is refused when it's reached has no action that names its plan. */
function linkRefusedStep(action: ProposedAction, steps: readonly PlannedStep[]): ProposedAction {
  if (action.status !== 'refused') return action;
  const stopped = steps.filter(({ fate, stage }) => fate === 'stopped' && stage === action.stage);
  const step = stopped.findLast((each) => isIdentical(each, action) && isProposedAfter(action, each));
  return step === undefined ? action : { ...action, planId: step.planId, siblings: step.siblings };
}

/** After retention, all actions of a kind would look identical. */
function readAction(entry: LedgerEntry | undefined): Action | undefined {
  if (entry === undefined || isContentErased(entry)) return undefined;
  return Action.safeParse(entry.body['action']).data;
}

function asDigest(value: unknown): string | undefined {
  return value === REMOVED ? undefined : asText(value);
}

const FLAWS = new Map<unknown, ProposedAction['flaw']>([
  ['Intervention', 'withheld'],
  ['TooLarge', 'invalid'],
  ['Invalid', 'invalid'],
]);

function isOverflow({ type, body }: LedgerEntry): boolean {
  return type === 'proposal.refused' && body['outcome'] === 'TooMany' && body['digest'] !== undefined;
}

/** `overflow` has the digests of the steps that didn't fit into a list. */
function readRefused(
  entry: LedgerEntry,
  planned: readonly unknown[] | undefined,
  overflow: readonly unknown[],
): ProposedAction {
  const { run, type, body, position } = entry;
  const refused = {
    run,
    stage: asText(body['stage']) ?? '',
    status: 'refused',
    keyDigest: asDigest(body['keyDigest']),
    positions: { proposed: position, started: position, ended: position },
    siblings: [...(planned ?? []), ...(isOverflow(entry) ? overflow : [])],
  } as const;
  const targetDigest = asDigest(body['targetDigest']);
  if (type === 'message.refused')
    return { ...refused, kind: asText(body['actionKind']) ?? '', flaw: 'unreadable', targetDigest };

  const flaw = FLAWS.get(body['outcome']);
  const action = readAction(entry);
  // A proposal that exceeds a limit isn't recorded in full.
  if (action === undefined)
    return { ...refused, kind: asText(body['kind']) ?? '', flaw, digest: asDigest(body['digest']), targetDigest };
  return { ...refused, kind: action.kind, flaw, digest: digestOf(action), ...describeParts(action) };
}
