import { Action } from '../../contract/action.ts';
import { canonicalize } from '../../contract/canonical.ts';
import { readExactPlan } from '../../contract/agent/exact-plan.ts';
import type { Adjustments } from '../../contract/dispatch/adjustments.ts';
import type { ErrorCause } from '../../contract/dispatch/error-cause.ts';
import type { LedgerEntry } from '../../contract/ledger.ts';
import type { RunEvent } from '../../contract/run/event.ts';
import { mayTakeEffect } from '../../policy/agent/earlier-actions.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import type { ActionRequest, RequestState } from '../../policy/approval/request-state.ts';
import { currentAction, type DraftState } from '../../policy/dispatch/draft-state.ts';
import { actionLabel } from '../../policy/dispatch/status-text.ts';
import { readChangesInError } from '../../policy/review/requested-changes.ts';
import { findCorrected, hasOtherKey } from '../../policy/run/corrections.ts';
import {
  listProposedActions,
  listUncorrectedRefusals,
  type ProposedAction,
} from '../../policy/run/proposed-actions.ts';
import { trackPlans } from '../../policy/run/recorded-plans.ts';
import type { Store } from '../../store/open.ts';
import { nameToolInWords } from '../../values/label.ts';
import { asText } from '../../values/own-value.ts';
import { redactSecrets, redactSecretsIn } from '../../values/secrets.ts';
import { findContinuedRun } from '../../store/run/continued-run.ts';
import { findActionTitle, summarizeByKind } from '../run/action-titles.ts';
import { KIND_CHECKS } from '../run/read-actions.ts';

/** Another action of a request's run, or of a run that it restarts. */
export interface RunAction {
  /** Undefined if it was unticked, or refused before it became an action. */
  readonly id?: string;
  readonly title: string;
  /** Such as `Done`, `Failed` or `Skipped`. */
  readonly label: string;
  readonly isDone?: boolean;
  /** Unset if it's done or open, or if it has been corrected since. */
  readonly problem?: 'failed' | 'unknown' | 'not_run' | undefined;
  /** Set if its outcome is unknown, or if it has failed and the job hasn't moved on since. */
  readonly isUrgent?: boolean;
  /** Set for a step that approvers left out, before the step that the request is about. */
  readonly isUnticked?: boolean;
  readonly error?: string | undefined;
  readonly errorCause?: ErrorCause | undefined;
}

type ActionStore = Pick<Store, 'agents' | 'ledger'>;

const SENT_BACK = 'Changes requested';
const ORDER = ['failed', 'unknown', 'not_run', undefined];

/** Lists the actions beside a request: those with a problem first, and otherwise the latest first. */
export async function listRunActions(
  run: string,
  own: RequestState,
  agent: AgentRecord | undefined,
  store: ActionStore,
): Promise<RunAction[]> {
  // Of two parallel proposals, the later one can fail while the first still waits.
  const untilMs = own.question === undefined ? own.createdAtMs : (own.question.approval.endedAtMs ?? Infinity);
  const runs = await listRestartedRuns(run, store);
  const proposed = (await Promise.all(runs.map((each) => store.agents.listProposedInRun(each)))).flat();
  const others = proposed
    .filter(({ requestId, createdAtMs }) => requestId !== own.requestId && createdAtMs <= untilMs)
    .toSorted((a, b) => b.createdAtMs - a.createdAtMs);
  const allRefusals = await store.ledger.listEntries({ run, type: 'proposal.refused' });
  const refusals = allRefusals.filter(({ time }) => Date.parse(time) <= untilMs);

  // Most runs have nothing to correct, and a ledger can be long.
  const hasProblems = refusals.length > 0 || others.some(({ draft }) => findProblem(draft) !== undefined);
  const ledgers = hasProblems ? await Promise.all(runs.map((each) => store.ledger.listEntries({ run: each }))) : [];
  const attempts = ledgers.toReversed().flatMap((entries) => listProposedActions(entries, KIND_CHECKS));
  const madeUp = findMadeUp([own, ...others], attempts);
  // A later plan says itself what has become of the steps of the stage's earlier ones.
  const toldStage = readExactPlan(own.question?.approval.action)?.before && own.question?.subject.stage;
  const isTold = ({ draft: { step, request } }: ActionRequest): boolean =>
    step !== undefined && request.run === run && request.stage === toldStage;
  const uncorrected = listUncorrectedRefusals(attempts, ledgers[0] ?? [], own.requestId).filter(
    ({ planId, stage }) => planId === undefined || stage !== toldStage,
  );
  const actions = others.flatMap((each, index) => {
    // The approvers of the request's own plan have seen what went wrong in those before it.
    const isAccepted = isOfEarlierPlan(each.draft, own.draft) && findProblem(each.draft) !== 'unknown';
    const described = describeAction(each, isAccepted || madeUp.has(each.requestId));
    const isUrgent = needsAttention(each, described, [own, ...others.slice(0, index)]);
    return isTold(each) && described.problem !== 'unknown' ? [] : { ...described, isUrgent };
  });
  return [
    ...(agent === undefined || own.draft === undefined ? [] : await listUnticked(agent, own.draft, store)),
    ...(await Promise.all(runs.map((each) => listUntickedElsewhere(each, own, store)))).flat(),
    ...actions,
    ...listRefused(refusals, uncorrected),
  ].toSorted((a, b) => ORDER.indexOf(a.problem) - ORDER.indexOf(b.problem));
}

/** A job has moved on from a failure once its kind has succeeded again, or approvers have accepted another plan. */
function needsAttention({ draft }: ActionRequest, { problem }: RunAction, later: readonly RequestState[]): boolean {
  if (problem !== 'failed') return problem === 'unknown';
  const isSuccess = (other: DraftState): boolean =>
    other.status === 'completed' && other.request.action.kind === draft.request.action.kind;
  return !later.some(({ draft: other }) => other !== undefined && (isSuccess(other) || isOfEarlierPlan(draft, other)));
}

function isOfEarlierPlan({ step, request }: DraftState, later: DraftState | undefined): boolean {
  if (step === undefined || later?.step === undefined) return false;
  return (
    later.step.planId !== step.planId && later.request.run === request.run && later.request.stage === request.stage
  );
}

/** Returns a run, followed by those that it restarts. */
async function listRestartedRuns(run: string, store: ActionStore): Promise<string[]> {
  const restarted = await findContinuedRun(run, store);
  return restarted === undefined ? [run] : [run, ...(await listRestartedRuns(restarted, store))];
}

/** Returns the IDs of the requests that another one has corrected. `states` has the latest first. */
function findMadeUp(states: readonly RequestState[], attempts: readonly ProposedAction[]): Set<string | undefined> {
  const drafts = new Map(states.map(({ requestId, draft }) => [requestId, draft]));
  const shown = attempts.filter(({ actionId = '' }) => drafts.has(actionId));
  // A retry doesn't settle an unknown outcome.
  const missed = shown.filter(({ status }) => status !== 'refused' && status !== 'dropped' && !mayTakeEffect(status));
  const completed = shown.filter(({ status }) => status === 'completed');
  const corrected = [...findCorrected(missed, completed)].map(({ actionId }) => actionId);

  // Approvers may ask to change any value, so the request for the new version doesn't count the old one as a problem.
  const readKey = (state: RequestState): Pick<ProposedAction, 'keyDigest'> =>
    shown.find(({ actionId }) => actionId === state.requestId) ?? {};
  const isRevised = (state: RequestState, index: number): boolean =>
    state.draft?.error !== undefined &&
    readChangesInError(state.draft) !== undefined &&
    states
      .slice(0, index)
      .filter((later) => later.draft?.request.action.kind === state.draft?.request.action.kind)
      .some((later) => !hasOtherKey(readKey(later), readKey(state)));
  return new Set([...corrected, ...states.filter(isRevised).map(({ requestId }) => requestId)]);
}

function describeAction(state: ActionRequest, isMadeUp: boolean): RunAction {
  const { requestId: id, draft } = state;
  const { status, error, errorCause } = draft;
  const changes = error === undefined ? undefined : readChangesInError(draft);
  return {
    id,
    title: findActionTitle(state) ?? summarize(currentAction(draft), draft.adjustments),
    label: changes === undefined ? actionLabel(status, draft) : SENT_BACK,
    isDone: status === 'completed',
    problem: isMadeUp ? undefined : findProblem(draft),
    error: error && redactSecrets(changes === undefined ? error : `${SENT_BACK} ${changes}`),
    errorCause: errorCause && redactSecretsIn(errorCause),
  };
}

function findProblem({ status, restoredFrom, errorCause }: DraftState): RunAction['problem'] {
  if (errorCause?.code === 'already_done') return undefined;
  if (status === 'completed_with_error' || status === 'terminal_unrecoverable') return 'failed';
  if (status === 'needs_reconciliation' || (status === 'approved' && restoredFrom !== undefined)) return 'unknown';
  return mayTakeEffect(status) ? undefined : 'not_run';
}

function summarize(action: Action, adjustments?: Adjustments): string {
  return summarizeByKind(action, adjustments) ?? redactSecrets(nameToolInWords(action.kind));
}

function listRefused(refusals: readonly LedgerEntry[], uncorrected: readonly ProposedAction[]): RunAction[] {
  const refused = new Map<string, RunAction>();
  for (const { body, position } of refusals) {
    const action = Action.safeParse(body['action']).data;
    const attempt = uncorrected.find(
      ({ status, positions }) => status === 'refused' && positions.proposed === position,
    );
    if (action === undefined || attempt === undefined) continue;
    const described = { title: summarize(action), label: 'Refused', error: asText(body['reason']) };
    refused.set(identifySubject(action, attempt.keyDigest), { ...described, problem: 'not_run' });
  }
  return [...refused.values()];
}

/** Several tries at one action count once. */
function identifySubject({ kind, target, payload }: Action, keyDigest = ''): string {
  return canonicalize([kind, target, keyDigest, Object.keys(target).length > 0 || payload]);
}

/** The step's approvers may not have seen the plan, and the step may depend on one that was left out. */
async function listUnticked(
  { stepList, planProgress }: AgentRecord,
  { step }: DraftState,
  { agents }: ActionStore,
): Promise<RunAction[]> {
  // The record only has the list of the latest plan.
  if (step === undefined || step.planId !== planProgress?.requestId) return [];
  if (stepList === undefined || planProgress.skip.length === 0) return [];
  const before = (await agents.listSteps(stepList.id)).slice(0, step.number);
  return before
    .filter((_, index) => planProgress.skip.includes(index + 1))
    .map((each) => ({ title: redactSecrets(each.step.title), label: 'Unticked in the plan', isUnticked: true }));
}

/** A stage may rely on a step that was left out of another stage's plan, as a deletion relies on its backup. */
async function listUntickedElsewhere(run: string, own: RequestState, { ledger }: ActionStore): Promise<RunAction[]> {
  const { stage } = own.question?.subject ?? own.draft?.request ?? {};
  const edits = await ledger.listEntries({ run, type: 'approval.edited' });
  if (!edits.some(({ body }) => readExactPlan(Action.safeParse(body['action']).data) !== undefined)) return [];

  const entries = (await ledger.listEntries({ run })).filter(({ time }) => Date.parse(time) <= own.createdAtMs);
  return (entries as (LedgerEntry & RunEvent)[])
    .reduce(trackPlans, [])
    .filter((plan) => plan.isApproved && plan.stage !== stage)
    .flatMap(({ steps, skip }) => steps.filter((_, index) => skip.includes(index + 1)))
    .map(({ title }) => ({ title: redactSecrets(title), label: 'Unticked in an earlier plan', problem: 'not_run' }));
}
