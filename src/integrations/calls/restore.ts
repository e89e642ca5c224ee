import { ActivityNotFoundError } from '@temporalio/client';
import { toClient } from '../../activities/recovery/lost-calls.ts';
import type { RecoveryDeps } from '../../activities/recovery/recovery-deps.ts';
import { ActionCopy } from '../../contract/dispatch/usage.ts';
import { isCall, type CallDraft } from '../../policy/call/call-request.ts';
import { getCallStatus } from '../../policy/call/call-status.ts';
import { UNSTARTED } from '../../policy/call/unstarted.ts';
import { toActionError } from '../../policy/dispatch/action-error.ts';
import { toSettled } from '../../policy/dispatch/draft-state.ts';
import { addRequestCodes } from '../../policy/old-data/add-codes.ts';
import { createCaller } from '../../store/approval/create-caller.ts';
import type { Charge } from '../../store/call/budgets.ts';
import { NO_WORKFLOW } from '../../store/call/tool-calls.ts';
import { buildCallUpdate } from './change.ts';
import { toClaimRequest } from './claim.ts';
import { readCopy, type ClaimCopyInput } from './copy.ts';
import { isGivenBack } from './give-back.ts';
import { restoreAction } from './restore-action.ts';
import { wakeWorkflow } from './workflow.ts';

// Temporal has neither results nor errors.
const RESTORED = {
  happened: { receipt: {} },
  failed: toActionError('other', 'The agent reported that nothing happened.'),
} as const;

const ERRED = toActionError('restored', 'The tool returned an error, whose text was lost in a restore.');

const UNKNOWN =
  'The database was restored to a time before this call was claimed, and Temporal does not have its outcome.';

/** Writes a lost claim with its outcome, or as unknown. Returns false if Temporal no longer has its copy. */
export async function restoreCall(activityId: string, deps: RecoveryDeps): Promise<boolean> {
  const { workflows, store, limits } = deps;
  const client = toClient(workflows);
  const { copy, outcome } = await readCopy(client, activityId).catch((error: unknown) => {
    if (error instanceof ActivityNotFoundError) return { copy: undefined, outcome: undefined };
    throw error;
  });
  if (copy === undefined) return false;
  if ('action' in copy) {
    const { data } = ActionCopy.safeParse(copy);
    if (data !== undefined) await restoreAction(data, deps);
    return data !== undefined;
  }
  const { version } = copy;
  const state = addRequestCodes(copy.state);
  const { requestId: draftId, draft } = state;
  const existing = (await store.requests.get(draftId))?.state;
  const known = existing !== undefined && isCall(existing) ? existing.draft : undefined;
  if (known !== undefined && isAsGood(known, draft, outcome !== undefined)) return true;
  const caller = createCaller(draftId);
  // A copy that was made after the end of its call belongs to a claim that no caller received.
  const wasRunning = getCallStatus(state) === 'running';
  const settled = outcome === undefined || outcome === 'erred' ? undefined : RESTORED[outcome];
  const hasErred = (wasRunning && outcome === 'erred') || undefined;
  const ended = wasRunning ? settled : toActionError('unstarted', UNSTARTED);
  const status = ended === undefined ? 'unknown' : 'receipt' in ended ? 'completed' : 'completed_with_error';
  const update = buildCallUpdate(state, (changing) => {
    if (existing === undefined) changing.recordCreation(state.createdAtMs);
    if (!wasRunning) return;
    if (hasErred) changing.leaveUnknown(ERRED);
    else if (ended === undefined) changing.markUnknown(toActionError('restored', UNKNOWN), caller.nowMs);
    else changing.recordOutcome(ended, { source: 'witness', by: 'temporal' });
  });
  await store.requests.settleRequestEffect(
    caller,
    {
      draftId,
      outcome: status,
      by: 'temporal',
      time: new Date(caller.nowMs).toISOString(),
      hasErred,
      ...(ended && toSettled(ended)),
    },
    limits,
    () => update,
    {
      claim: toClaimRequest(state, draft.begunAtMs ?? state.createdAtMs),
      terms: { ...limits, attestations: [], mandate: draft.mandate, charges: listCharges(copy) },
      request: { version, execution: NO_WORKFLOW, given: draft.call.identity, lastCall: '', state },
    },
  );
  if (ended === undefined && !hasErred) await wakeWorkflow(client, state);
  return true;
}

function listCharges({ charges = [], budget, state }: ClaimCopyInput): readonly Charge[] {
  if (budget === undefined) return charges;
  // Format 4 does not name the project. All projects inherit from the empty one.
  return state.draft.call.folder === '' ? [budget] : [budget, { ...budget, project: '' }];
}

/** Returns whether the database already says as much about a claim as its copy. */
function isAsGood(known: CallDraft, copied: CallDraft, hasOutcome: boolean): boolean {
  if (known.call.holder === undefined) return false;
  const isSameClaim = known.call.holder === copied.call.holder && known.begunAtMs === copied.begunAtMs;
  return isSameClaim || (!hasOutcome && !isGivenBack(known));
}
