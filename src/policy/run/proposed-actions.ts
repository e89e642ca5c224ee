import { Action } from '../../contract/action.ts';
import { selectTicked, type PlanStep } from '../../contract/agent/exact-plan.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { DraftStatus } from '../../contract/dispatch/dispatch.ts';
import type { JsonObject } from '../../contract/json.ts';
import type { LedgerEntry } from '../../contract/ledger.ts';
import type { RunEvent } from '../../contract/run/event.ts';
import { asText } from '../../values/own-value.ts';
import { REDACTED } from '../../values/secrets.ts';
import { readPlannedSteps } from '../plan/recording.ts';
import { hasRequestedChanges } from '../review/requested-changes.ts';
import { trackPlans, type RecordedPlan } from './recorded-plans.ts';
import { buildReport } from './report.ts';

/** An action that an agent proposed, and what became of it. */
export interface ProposedAction {
  readonly run: string;
  readonly stage: string;
  readonly kind: string;
  /** Missing if the proposal was refused. */
  readonly actionId?: string;
  readonly status: DraftStatus | 'refused';
  /** Set if the agent was expected to propose a corrected version. */
  readonly flaw?: 'withheld' | 'invalid' | 'unreadable' | 'sent_back' | undefined;
  /** Includes any edits. */
  readonly digest?: string | undefined;
  /** These describe the action as it was proposed, and are missing if that part can't be compared. */
  readonly targetDigest?: string | undefined;
  readonly payloadDigest?: string | undefined;
  readonly payload?: JsonObject;
  /** For a refusal in PLAN: the digests of the steps that the agent had already proposed. */
  readonly plannedBefore?: readonly unknown[];
  /** How many ticked steps of its stage's exact plan are identical to it. */
  readonly timesPlanned?: number;
  /** Set if it's a step that approvers left out of a plan, or the refused first version of one. */
  readonly isUnticked?: boolean;
  /** Positions in the ledger. `started` is that of the claim, if there was one. */
  readonly positions: Readonly<Record<'proposed' | 'started' | 'ended', number>>;
}

/** Lists the proposals in the ledger entries of one run. `isValid` checks an action against its kind. */
export function listProposedActions(
  entries: readonly LedgerEntry[],
  isValid: (action: Action) => boolean,
): ProposedAction[] {
  const report = buildReport(entries);
  const effects = new Map(report.effects.map((effect) => [effect.draftId, effect]));
  const votes = new Map(report.approvals.map(({ requestId, decisions }) => [requestId, decisions]));
  const steps = new Map(entries.map((entry) => [`${entry.type} ${asText(entry.body['draftId'])}`, entry]));

  const findFlaw = (actionId: string, action: Action | undefined): ProposedAction['flaw'] => {
    const decisions = votes.get(actionId);
    if (decisions !== undefined) return hasRequestedChanges(decisions) ? 'sent_back' : undefined;
    return action === undefined || isValid(action) ? undefined : 'invalid';
  };

  const readAccepted = ({ run, body, position }: LedgerEntry): ProposedAction => {
    const actionId = asText(body['draftId']) ?? '';
    const findStep = (type: LedgerEntry['type']): LedgerEntry | undefined => steps.get(`${type} ${actionId}`);
    const created = findStep('draft.created')?.body;
    const action = Action.safeParse(created?.['action']).data;
    const { status = 'pending', digests } = effects.get(actionId) ?? {};
    const end = findStep('effect.reconciled') ?? findStep('effect.settled') ?? findStep('draft.ended');
    const ended = end?.position ?? Infinity;
    return {
      run,
      stage: asText(body['stage']) ?? '',
      kind: asText(body['kind']) ?? '',
      actionId,
      status,
      flaw: status === 'rejected' ? findFlaw(actionId, action) : undefined,
      digest: digests?.at(-1) ?? asText(created?.['digest']),
      positions: { proposed: position, started: findStep('effect.claimed')?.position ?? ended, ended },
      ...(action && describeParts(action)),
    };
  };

  const actions = entries.flatMap((entry) => {
    if (entry.type === 'proposal.accepted') return readAccepted(entry);
    const isUnreadable = entry.type === 'message.refused' && entry.body['actionKind'] !== undefined;
    return entry.type === 'proposal.refused' || isUnreadable ? readRefused(entry) : [];
  });
  const plans = (entries as readonly (LedgerEntry & RunEvent)[]).reduce(trackPlans, []);
  const approved = plans.filter(({ isApproved }) => isApproved);
  return approved.length === 0 ? actions : actions.map((action) => compareWithPlans(action, approved));
}

function compareWithPlans(action: ProposedAction, plans: readonly RecordedPlan[]): ProposedAction {
  const own = plans.findLast(({ stage }) => stage === action.stage);
  const isIdentical = ({ digest }: PlanStep): boolean => digest === action.digest;
  const timesPlanned = selectTicked(own?.steps ?? [], own?.skip ?? []).filter(isIdentical).length;
  if (timesPlanned > 0) return { ...action, timesPlanned };

  // An unticked step is refused in later stages too.
  const isRepeat = plans.flatMap(selectUnticked).some(isIdentical);
  const isFirstVersion = own !== undefined && selectUnticked(own).some((step) => correctsProposal(step, action));
  return { ...action, isUnticked: isRepeat || isFirstVersion };
}

function selectUnticked({ steps, skip }: RecordedPlan): PlanStep[] {
  return steps.filter((_, index) => skip.includes(index + 1));
}

function correctsProposal(
  { action, digest: own }: PlanStep,
  { status, kind, flaw, ...refused }: ProposedAction,
): boolean {
  if (status !== 'refused' || action.kind !== kind || refused.plannedBefore?.includes(own)) return false;
  const matches = (part: JsonObject, digest: string | undefined): boolean =>
    Object.keys(part).length > 0 && digestOf(part) === digest;
  // The target is often the mistake in an invalid or withheld action.
  const hasSamePayload = flaw !== undefined && matches(action.payload, refused.payloadDigest);
  return hasSamePayload || matches(action.target, refused.targetDigest);
}

const FLAWS = new Map<unknown, ProposedAction['flaw']>([
  ['Intervention', 'withheld'],
  ['TooLarge', 'invalid'],
  ['Invalid', 'invalid'],
]);

function readRefused({ run, type, body, position }: LedgerEntry): ProposedAction {
  const positions = { proposed: position, started: position, ended: position };
  const refused = {
    run,
    stage: asText(body['stage']) ?? '',
    status: 'refused',
    positions,
    plannedBefore: readPlannedSteps(body),
  } as const;
  const targetDigest = asText(body['targetDigest']);
  if (type === 'message.refused')
    return { ...refused, kind: asText(body['actionKind']) ?? '', flaw: 'unreadable', targetDigest };

  const flaw = FLAWS.get(body['outcome']);
  const action = Action.safeParse(body['action']).data;
  if (action === undefined) {
    // A proposal that exceeds a limit isn't recorded in full.
    return {
      ...refused,
      kind: asText(body['kind']) ?? '',
      flaw,
      targetDigest,
    };
  }
  return { ...refused, kind: action.kind, flaw, digest: digestOf(action), ...describeParts(action) };
}

function describeParts({
  target,
  payload,
}: Action): Pick<ProposedAction, 'targetDigest' | 'payloadDigest' | 'payload'> {
  return { targetDigest: digestUnlessRedacted(target), payloadDigest: digestUnlessRedacted(payload), payload };
}

/** Two different credentials look the same in the ledger. */
function digestUnlessRedacted(part: JsonObject): string | undefined {
  return JSON.stringify(part).includes(REDACTED) ? undefined : digestOf(part);
}
