import { DispatchInput, type DispatchOutcome } from '../../contract/dispatch/dispatch.ts';
import { RecoverableOutcome, type ActionCopy } from '../../contract/dispatch/usage.ts';
import { actionWorkflowId } from '../../contract/ids.ts';
import { toValidTitle } from '../../contract/text.ts';
import { createEmptyChanges } from '../../policy/approval/request-state.ts';
import { STARTED_STATUSES } from '../../policy/dispatch/action-key.ts';
import { DraftLifecycle } from '../../policy/dispatch/draft-lifecycle.ts';
import { restoreDraftEnd, restoreDraftStart } from '../../policy/dispatch/draft-restore.ts';
import {
  createDraft,
  isEndedAfterExecution,
  hasDraftEnded,
  isLeftUnknown,
  type DraftState,
} from '../../policy/dispatch/draft-state.ts';
import { digestDispatchInput } from '../../policy/dispatch/ttl.ts';
import { addErrorCause } from '../../policy/old-data/add-codes.ts';
import { restoreProposal, toLostProposal } from '../../store/agent/earlier-actions.ts';
import { NO_ANSWER } from '../../store/approval/requests.ts';
import type { PastEffect } from '../../store/dispatch/claims.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { redactSecrets } from '../../values/secrets.ts';
import { closeQuestion } from './lost-question.ts';
import { rebuildStep } from './lost-step.ts';
import type { CompletedWorkflow, RecoveryDeps } from './recovery-deps.ts';
import { findStandInRun } from './stand-in-run.ts';
import type { WorkflowBeginning } from './workflow-history.ts';

/** A step of an action that Temporal has recorded, and that a restored database may lack. */
interface LostStep {
  readonly call: string;
  readonly outcome: RecoverableOutcome;
  readonly atMs: number;
  readonly version?: number;
  readonly summary?: string | undefined;
  readonly isNeeded: (stored: DraftState) => boolean;
  readonly apply: (draft: DraftLifecycle) => void;
}

const EFFECTS: Partial<Record<DraftState['status'], PastEffect['outcome']>> = {
  executing: 'unknown',
  // A workflow only ends with this status if its tool has answered.
  needs_reconciliation: 'success',
  completed: 'success',
  completed_with_error: 'failure',
};

// Quotes nothing of the action. If its run is lost too, nothing says which channels may read about it.
const LOST_OUTCOME =
  "The database was restored to a time before this action started, and Temporal doesn't have its outcome.";

/** Returns false if the action is still open, because its workflow ended without knowing of a lost claim. */
export async function tryRecordingActionEnd(workflow: CompletedWorkflow, deps: RecoveryDeps): Promise<boolean> {
  const outcome = addErrorCause(RecoverableOutcome.parse(workflow.result));
  const knowsOfClaim = isEndedAfterExecution(outcome.status) || isLeftUnknown(outcome);
  const step: LostStep = {
    call: `restore/${workflow.execution}`,
    outcome,
    atMs: workflow.endedMs,
    isNeeded: (draft) => !hasDraftEnded(draft) && (knowsOfClaim || !STARTED_STATUSES.includes(draft.status)),
    apply: (draft) => restoreDraftEnd(draft, outcome),
  };
  await recordStep(step, workflow, deps);
  const stored = (await deps.store.requests.get(outcome.draftId))?.state.draft;
  return stored === undefined || hasDraftEnded(stored);
}

/** Records a lost claim, unless the database knows of it. `workflow` is missing if Temporal no longer has it. */
export function recordActionStart(
  { action, summary, version }: ActionCopy,
  workflow: WorkflowBeginning | undefined,
  deps: RecoveryDeps,
): Promise<void> {
  const atMs = Date.parse(action.usage?.claimedAt ?? new Date().toISOString());
  const step: LostStep = {
    call: 'restore/claim',
    outcome: action,
    atMs,
    version,
    summary: toValidTitle(redactSecrets(summary)),
    isNeeded: ({ claimedAt }) => claimedAt === undefined,
    apply: (draft) => restoreDraftStart(draft, action, LOST_OUTCOME, atMs),
  };
  return recordStep(step, workflow ?? { input: undefined, execution: '', startedMs: atMs }, deps);
}

async function recordStep(
  { call, outcome, atMs, version = 0, summary, isNeeded, apply }: LostStep,
  workflow: WorkflowBeginning,
  deps: RecoveryDeps,
): Promise<void> {
  const { store, limits } = deps;
  const { execution, startedMs } = workflow;
  const { draftId, kind, agent, status, mandate } = outcome;
  const request = (await store.agents.findAcceptedProposal(draftId))?.request ?? workflow.input;
  const planned = await rebuildStep(outcome, store, summary);
  const standIn = await findStandInRun(outcome.run, deps);
  const input = DispatchInput.safeParse(request).data ?? { ...createPlaceholderInput(outcome), ...planned?.input };
  const effect = { draftId, kind, target: input.action.target, agent, time: new Date(atMs).toISOString(), mandate };
  const counted = EFFECTS[status];
  const identity = { requestId: draftId, workflowId: actionWorkflowId(draftId), createdAtMs: startedMs };
  await store.requests.restoreRequestEnd(
    { id: draftId, call, nowMs: Date.now(), execution, given: digestDispatchInput(input) },
    counted && { ...effect, outcome: counted },
    limits,
    (existing) => {
      const state = existing?.state ?? {
        ...identity,
        draft: { ...createDraft(input, startedMs), ...omitUndefined({ summary }), ...planned?.draft },
      };
      if (state.draft === undefined || !isNeeded(state.draft)) return NO_ANSWER;
      const changes = createEmptyChanges();
      const draft = new DraftLifecycle(state.draft, changes);
      if (existing === undefined && outcome.step)
        draft.recordCreation(startedMs, true, outcome.step.planId, 'workflow');
      else if (existing === undefined) draft.recordCreation(startedMs);
      const question = closeQuestion(state, outcome, changes, atMs);
      apply(draft);
      const proposal = standIn === undefined ? planned?.proposal : toLostProposal(draft.draft, standIn);
      return {
        ...NO_ANSWER,
        state: { ...state, ...question, draft: draft.draft },
        changes,
        versionFrom: version,
        saveRelated: proposal && ((tx) => restoreProposal(tx, proposal, draftId)),
      };
    },
  );
}

/** Builds the input of an agent's lost proposal. Its payload is unknown. */
function createPlaceholderInput({ draftId, kind, target = {}, agent, run }: DispatchOutcome): DispatchInput {
  const action = { kind, target, payload: {} };
  return DispatchInput.parse({ draftId, action, agent, run, requester: agent, approval: 'none' });
}
