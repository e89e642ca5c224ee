import { Action } from '../../contract/action.ts';
import { canonicalize } from '../../contract/canonical.ts';
import type { Adjustments } from '../../contract/dispatch/adjustments.ts';
import type { ErrorCause } from '../../contract/dispatch/error-cause.ts';
import type { LedgerEntry } from '../../contract/ledger.ts';
import { parseActionWithItsKind } from '../../kinds/table.ts';
import { mayTakeEffect } from '../../policy/agent/earlier-actions.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import type { ActionRequest, RequestState } from '../../policy/approval/request-state.ts';
import { currentAction, currentDigest, type DraftState } from '../../policy/dispatch/draft-state.ts';
import { actionLabel } from '../../policy/dispatch/status-text.ts';
import { findContinuation } from '../../policy/run/continuation.ts';
import type { Store } from '../../store/open.ts';
import { toLabel } from '../../values/label.ts';
import { asText } from '../../values/own-value.ts';
import { redactSecrets, redactSecretsIn } from '../../values/secrets.ts';

/** Another action of a request's run, or of a run that it restarts. */
export interface RunAction {
  /** Undefined if it was unticked, or refused before it became an action. */
  readonly id?: string;
  readonly title: string;
  /** Such as `Done`, `Failed` or `Skipped`. */
  readonly label: string;
  readonly isDone?: boolean;
  /** Unset if it's done or open, or if the same action has completed since. */
  readonly problem?: 'failed' | 'unknown' | 'not_run' | undefined;
  readonly error?: string | undefined;
  readonly errorCause?: ErrorCause | undefined;
}

type ActionStore = Pick<Store, 'agents' | 'ledger'>;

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
    ...proposed.map(({ draft }) => draft.request.action),
    ...(agent?.stepList?.steps.map(({ step }) => step.action) ?? []),
  ];
  return [
    ...others.map((each, index) => describeAction(each, others.slice(0, index))),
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

function describeAction(state: ActionRequest, later: readonly ActionRequest[]): RunAction {
  const { requestId: id, draft } = state;
  const { status, error, errorCause } = draft;
  const isMadeUp = later.some(
    (each) => each.draft.status === 'completed' && currentDigest(each.draft) === currentDigest(draft),
  );
  return {
    id,
    title: redactSecrets(findTitle(state)),
    label: actionLabel(status, draft),
    isDone: status === 'completed',
    problem: isMadeUp ? undefined : findProblem(draft),
    error: error && redactSecrets(error),
    errorCause: errorCause && redactSecretsIn(errorCause),
  };
}

function findProblem({ status, restoredFrom }: DraftState): RunAction['problem'] {
  if (status === 'completed_with_error' || status === 'terminal_unrecoverable') return 'failed';
  if (status === 'needs_reconciliation' || (status === 'approved' && restoredFrom !== undefined)) return 'unknown';
  return mayTakeEffect(status) ? undefined : 'not_run';
}

/** Never uses the agent's own title, which could call anything "Archive the mailbox". */
function findTitle({ draft, question }: ActionRequest): string {
  const { title, context = {} } = question?.subject ?? {};
  if (title !== undefined && context['isTitled'] === true) return title;
  if (draft.step !== undefined && draft.edited === undefined) return draft.step.title;
  const stored = context['titledBy'] === undefined ? title : asText(context['summary']);
  const action = currentAction(draft);
  return summarize(action, draft.adjustments) ?? stored ?? toLabel(action.kind);
}

function summarize(action: Action, adjustments?: Adjustments): string | undefined {
  const read = parseActionWithItsKind(action, adjustments);
  return read.ok ? read.summary : undefined;
}

/** Leaves out the proposals that the agent went on to correct. */
function listRefused(refusals: readonly LedgerEntry[], accepted: readonly Action[]): RunAction[] {
  const identify = ({ kind, target }: Action): string => canonicalize([kind, target]);
  const refused = new Map<string, RunAction>();
  for (const { body } of refusals) {
    const action = Action.safeParse(body['action']).data;
    if (action === undefined) continue;
    const title = redactSecrets(summarize(action) ?? toLabel(action.kind));
    refused.set(identify(action), { title, label: 'Refused', problem: 'not_run', error: asText(body['reason']) });
  }
  for (const action of accepted) refused.delete(identify(action));
  return [...refused.values()];
}

function listUnticked({ stepList, planProgress }: AgentRecord, { step }: DraftState): RunAction[] {
  const before = stepList?.steps.slice(0, step?.number) ?? [];
  return before
    .filter((_, index) => planProgress?.skip.includes(index + 1))
    .map((each) => ({ title: redactSecrets(each.step.title), label: 'Skipped', problem: 'not_run' }));
}
