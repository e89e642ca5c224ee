import { Action } from '../../contract/action.ts';
import { canonicalize } from '../../contract/canonical.ts';
import type { Adjustments } from '../../contract/dispatch/adjustments.ts';
import type { ErrorCause } from '../../contract/dispatch/error-cause.ts';
import type { LedgerEntry } from '../../contract/ledger.ts';
import { mayTakeEffect } from '../../policy/agent/earlier-actions.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import type { ActionRequest, RequestState } from '../../policy/approval/request-state.ts';
import { currentAction, currentDigest, type DraftState } from '../../policy/dispatch/draft-state.ts';
import { actionLabel } from '../../policy/dispatch/status-text.ts';
import { readPlannedSteps } from '../../policy/plan/recording.ts';
import { readChangesInError } from '../../policy/review/requested-changes.ts';
import { findContinuation } from '../../policy/run/continuation.ts';
import { isCorrectedPayload } from '../../policy/run/corrected-payload.ts';
import type { Store } from '../../store/open.ts';
import { toLabel } from '../../values/label.ts';
import { asText } from '../../values/own-value.ts';
import { redactSecrets, redactSecretsIn } from '../../values/secrets.ts';
import { findActionTitle, summarizeByKind } from '../run/action-titles.ts';

/** Another action of a request's run, or of a run that it restarts. */
export interface RunAction {
  /** Undefined if it was unticked, or refused before it became an action. */
  readonly id?: string;
  readonly title: string;
  /** Such as `Done`, `Failed` or `Skipped`. */
  readonly label: string;
  readonly isDone?: boolean;
  /** Unset if it's done or open, if the same action has completed since, or if it was sent back and corrected. */
  readonly problem?: 'failed' | 'unknown' | 'not_run' | undefined;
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
  const proposed = await listProposed(run, store);
  const others = proposed
    .filter(({ requestId, createdAtMs }) => requestId !== own.requestId && createdAtMs <= untilMs)
    .toSorted((a, b) => b.createdAtMs - a.createdAtMs);
  const refusals = await store.ledger.listEntries({ run, type: 'proposal.refused' });
  const accepted = [
    ...proposed.map(({ draft, createdAtMs }) => ({
      action: draft.request.action,
      digest: draft.digests[0],
      createdAtMs,
    })),
    ...[...(agent?.stepList?.steps ?? []), ...(agent?.nextList?.steps ?? [])]
      .map(({ step }) => ({ ...step, createdAtMs: Infinity }))
      .filter(({ digest }) => !proposed.some(({ draft }) => draft.digests[0] === digest)),
  ];
  return [
    ...others.map((each, index) => describeAction(each, [own, ...others.slice(0, index)])),
    ...listRefused(
      refusals.filter(({ time }) => Date.parse(time) <= untilMs),
      accepted,
    ),
    ...(own.draft === undefined || agent === undefined ? [] : listUnticked(agent, own.draft)),
  ].toSorted((a, b) => ORDER.indexOf(a.problem) - ORDER.indexOf(b.problem));
}

async function listProposed(run: string, store: ActionStore): Promise<ActionRequest[]> {
  const own = await store.agents.listProposedInRun(run);
  const restarted = findContinuation(await store.ledger.listEntries({ run, type: 'run.started' }))?.of;
  return restarted === undefined ? own : [...own, ...(await listProposed(restarted, store))];
}

function describeAction(state: ActionRequest, later: readonly RequestState[]): RunAction {
  const { requestId: id, draft } = state;
  const { status, error, errorCause } = draft;
  const changes = error === undefined ? undefined : readChangesInError(draft);
  const isMadeUp = later.some(({ draft: other }) =>
    changes === undefined
      ? other?.status === 'completed' && currentDigest(other) === currentDigest(draft)
      : other?.request.action.kind === draft.request.action.kind,
  );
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

function findProblem({ status, restoredFrom }: DraftState): RunAction['problem'] {
  if (status === 'completed_with_error' || status === 'terminal_unrecoverable') return 'failed';
  if (status === 'needs_reconciliation' || (status === 'approved' && restoredFrom !== undefined)) return 'unknown';
  return mayTakeEffect(status) ? undefined : 'not_run';
}

function summarize(action: Action, adjustments?: Adjustments): string {
  return summarizeByKind(action, adjustments) ?? redactSecrets(toLabel(action.kind));
}

interface AcceptedProposal {
  readonly action: Action;
  readonly digest: string | undefined;
  /** Infinite for a step that hasn't been reached. */
  readonly createdAtMs: number;
}

/** Leaves out the proposals that the agent went on to correct. */
function listRefused(refusals: readonly LedgerEntry[], accepted: readonly AcceptedProposal[]): RunAction[] {
  const refused = new Map<string, RunAction>();
  for (const entry of refusals) {
    const action = Action.safeParse(entry.body['action']).data;
    if (action === undefined || accepted.some((other) => isCorrection(other, action, entry))) continue;
    const error = asText(entry.body['reason']);
    refused.set(identifySubject(action), { title: summarize(action), label: 'Refused', problem: 'not_run', error });
  }
  return [...refused.values()];
}

function isCorrection(
  { action, digest, createdAtMs }: AcceptedProposal,
  refused: Action,
  { body, time }: LedgerEntry,
): boolean {
  if (action.kind !== refused.kind || canonicalize(action.target) !== canonicalize(refused.target)) return false;
  if (canonicalize(action.payload) === canonicalize(refused.payload)) return true;
  if (createdAtMs < Date.parse(time) || readPlannedSteps(body).includes(digest)) return false;
  return hasTarget(refused) || (body['outcome'] === 'Invalid' && isCorrectedPayload(refused.payload, action.payload));
}

function identifySubject(action: Action): string {
  return canonicalize([action.kind, action.target, hasTarget(action) || action.payload]);
}

function hasTarget({ target }: Action): boolean {
  return Object.keys(target).length > 0;
}

function listUnticked({ stepList, planProgress }: AgentRecord, { step }: DraftState): RunAction[] {
  // The record only has the list of the latest plan.
  if (step !== undefined && step.planId !== planProgress?.requestId) return [];
  const before = stepList?.steps.slice(0, step?.number) ?? [];
  return before
    .filter((_, index) => planProgress?.skip.includes(index + 1))
    .map((each) => ({ title: redactSecrets(each.step.title), label: 'Skipped', problem: 'not_run' }));
}
