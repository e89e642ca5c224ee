import { Context } from '@temporalio/activity';
import { ServiceError, WorkflowFailedError } from '@temporalio/client';
import { ProposalOutcome, type DecisionLine } from '../../../contract/agent/protocol.ts';
import type { RecoverableOutcome } from '../../../contract/dispatch/usage.ts';
import { actionWorkflowId } from '../../../contract/ids.ts';
import { isWorkflowOpen } from '../../../lib/workflow-status.ts';
import { addMessage } from '../../../policy/agent/decision-message.ts';
import type { AcceptedAnswer } from '../../../policy/agent/proposal.ts';
import type { AgentRecord } from '../../../policy/agent/record.ts';
import { hasRounds } from '../../../policy/agent/rounds.ts';
import { listSharedComments } from '../../../policy/approval/comments.ts';
import type { DraftState } from '../../../policy/dispatch/draft-state.ts';
import { addErrorCause } from '../../../policy/old-data/add-codes.ts';
import { StoreUnavailable } from '../../../store/database/unavailable.ts';
import type { Store } from '../../../store/open.ts';
import { omitUndefined } from '../../../values/omit-undefined.ts';
import { redactSecrets } from '../../../values/secrets.ts';
import { findActionCorrection } from '../../approval/sent-back-actions.ts';
import { findPlainError } from '../../../policy/agent/outcome-text.ts';
import { readCheckedResult } from '../../../lib/payload-guard.ts';

type OutcomeStore = Pick<Store, 'agents' | 'requests'>;

interface AwaitedProposal {
  /** The agent's own ID for it. */
  readonly proposal: string;
  readonly accepted: AcceptedAnswer;
  readonly agent: AgentRecord;
  /** Set if an earlier attempt had already proposed the action. */
  readonly isAdopted?: boolean;
}

// The row of a draft is written within this time, unless the database was restored since.
const WRITTEN_WITHIN_MS = 5_000;

const NEVER_BEGAN: ReadonlySet<string> = new Set(['rejected', 'expired', 'cancelled']);

const ADOPTED = "This is the outcome of an identical action from an earlier attempt. The action didn't run again.";

/** Waits until a draft has ended, and returns undefined if the wait is cancelled. */
export async function waitForDraftOutcome(
  awaited: AwaitedProposal,
  store: OutcomeStore,
  signal: AbortSignal,
): Promise<DecisionLine | undefined> {
  const writtenByMs = performance.now() + WRITTEN_WITHIN_MS;
  for await (const _ of store.requests.watch(awaited.accepted.draftId, signal)) {
    const decision = await readDraftOutcome(awaited, store, performance.now() > writtenByMs);
    if (decision !== undefined) return decision;
  }
  return undefined;
}

/** Returns undefined while a draft has no outcome, and during an outage, because people may take days to decide. */
export async function readDraftOutcome(...given: Parameters<typeof readDecision>): Promise<DecisionLine | undefined> {
  try {
    return await readDecision(...given);
  } catch (error) {
    if (error instanceof StoreUnavailable || error instanceof ServiceError) return undefined;
    throw error;
  }
}

async function readDecision(
  { proposal, accepted, agent, isAdopted = false }: AwaitedProposal,
  store: OutcomeStore,
  mayAskTemporal: boolean,
): Promise<DecisionLine | undefined> {
  const { draftId } = accepted;
  const state = (await store.requests.get(draftId))?.state;
  const end = state === undefined && mayAskTemporal ? await readEndInTemporal(draftId) : state?.draft;
  const { data: outcome } = ProposalOutcome.safeParse(end?.status);
  if (end === undefined || outcome === undefined) return undefined;

  const identical = await store.agents.listIdenticalActions(agent.spec.runId, draftId, end.digests ?? []);
  const sentBack = state && !hasRounds(agent) ? await findActionCorrection(state, store) : undefined;
  const plainError = agent.spec.stage.agent.workflow === undefined ? undefined : findPlainError(end.errorCause);
  const details = omitUndefined({
    reason: plainError ?? (end.error && redactSecrets(end.error)),
    receipt: end.receipt,
    edited: end.edited,
    note: isAdopted ? ADOPTED : accepted.note,
    correction: NEVER_BEGAN.has(outcome) ? accepted.correction : undefined,
    requestedChanges: sentBack?.guidance,
    comments: listSharedComments(state?.question),
    duplicateOf: identical.length === 0 ? undefined : identical.map(({ actionId }) => actionId),
  });
  const proposed = state?.draft?.request.action.payload;
  return addMessage(
    { type: 'decision', proposal, outcome, ...details },
    { cause: end.errorCause, hasRounds: hasRounds(agent), proposed, identical, sentBack, isAdopted },
  );
}

export type DraftEnd = Partial<Pick<DraftState, 'status' | 'error' | 'errorCause' | 'receipt' | 'edited' | 'digests'>>;

/** Returns the end of a draft that is missing in the database, or undefined while its workflow runs. */
export async function readEndInTemporal(
  draftId: string,
): Promise<(DraftEnd & Pick<RecoverableOutcome, 'step'>) | undefined> {
  const workflow = Context.current().client.workflow.getHandle<() => Promise<RecoverableOutcome>>(
    actionWorkflowId(draftId),
  );
  if (isWorkflowOpen((await workflow.describe()).status.name)) return undefined;
  try {
    return addErrorCause(await readCheckedResult(workflow));
  } catch (error) {
    if (!(error instanceof WorkflowFailedError)) throw error;
    return { status: 'cancelled', error: error.cause?.message ?? error.message };
  }
}
