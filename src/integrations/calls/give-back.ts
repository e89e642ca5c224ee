import type { CallAnswer, LaterAttempt, ToolCall } from '../../contract/call/call.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { ActionError } from '../../contract/dispatch/error-cause.ts';
import type { JsonObject } from '../../contract/json.ts';
import { identifyCall, isCall, type CallDraft, type CallRequest } from '../../policy/call/call-request.ts';
import type { CallState } from '../../policy/call/call-state.ts';
import { getCallStatus, STATUS_MARKS } from '../../policy/call/call-status.ts';
import { planRetry } from '../../policy/call/retry.ts';
import { UNSTARTED } from '../../policy/call/unstarted.ts';
import { toActionError } from '../../policy/dispatch/action-error.ts';
import { createCaller } from '../../store/approval/create-caller.ts';
import type { RequestUpdate } from '../../store/approval/requests.ts';
import { addLaterCall, type NewLaterCall } from '../../store/call/later-calls.ts';
import type { StoredCall } from '../../store/call/tool-calls.ts';
import { buildCallUpdate, changeCall } from './change.ts';
import { endCopy, storeCopy } from './copy.ts';
import type { OutcomeDeps } from './deps.ts';
import { createLaterId } from './later-id.ts';
import { signalWorkflow } from './workflow.ts';

// A caller that disconnects before it reads `run` never starts its tool. Its claim is given back. An action never has a
// second claim, so this one ends as interrupted, and the action of the next duplicate call inherits the approval. The
// same happens after a temporary failure.

export const GIVEN_BACK = {
  status: 'failed',
  message: `Not done: ${UNSTARTED} Make exactly the same call again.`,
} as const satisfies CallAnswer;

/** Reads the stored status, because a restore also interrupts actions that were never claimed. */
export function isGivenBack(draft: CallDraft): boolean {
  return (draft.status === 'completed_with_error' && draft.call.isInterrupted === true) || draft.isGivenBack === true;
}

/**
 * Gives a claim back whose answer was not sent. If the caller has retried, its other request may have received `run`, so
 * the claim stays until none of its requests was answered.
 */
export async function giveBackUndelivered(
  { state: { requestId }, version }: StoredCall,
  deps: OutcomeDeps,
): Promise<void> {
  // Each request that gets the claim writes a version of its own.
  const listUnanswered = ({ call }: CallDraft): number[] => [...new Set([...(call.unanswered ?? []), version])];
  const isUnused = (draft: CallDraft): boolean => listUnanswered(draft).length > (draft.call.repeats ?? 0);
  while (!(await giveBack(requestId, isUnused, deps))) {
    const stored = await deps.store.requests.get(requestId);
    if (stored === undefined || !isCall(stored.state) || !isOpenClaim(stored.state.draft)) return;
    const { state } = stored;
    if (isUnused(state.draft)) continue;
    const noted = await changeCall({ ...stored, state }, deps.store, () => ({
      unanswered: listUnanswered(state.draft),
    }));
    if (noted !== 'changed') return;
  }
}

/** Gives back the claim of an attempt that never got an answer, and so does not know its action. */
export async function giveBackAttempt(agent: string, call: ToolCall, deps: OutcomeDeps): Promise<CallAnswer> {
  const attemptDigest = digestOf(call.attempt ?? null);
  for (const { state } of await deps.store.toolCalls.listDuplicates(identifyCall(agent, call), ''))
    if (state.draft.call.holder === attemptDigest) await giveBack(state.requestId, () => true, deps);
  return GIVEN_BACK;
}

/** Ends a claimed action whose tool never started. Returns false if the claim stays. */
export function giveBack(id: string, isUnused: (draft: CallDraft) => boolean, deps: OutcomeDeps): Promise<boolean> {
  const mark = (draft: CallDraft): Partial<CallState> | undefined => {
    if (!isUnused(draft)) return undefined;
    return draft.call.isWithdrawnByAgent ? { endedAs: 'failed' } : {};
  };
  return interrupt(id, { ...toActionError('unstarted', UNSTARTED), mark }, deps);
}

/**
 * Ends a claimed action after a temporary failure, and returns the time of the next attempt. Returns undefined, and
 * changes nothing, if there is no next attempt. Safe to repeat.
 */
export async function scheduleRetry(
  action: CallRequest,
  { error, later }: { readonly error: string; readonly later: LaterAttempt | undefined },
  deps: OutcomeDeps,
): Promise<number | undefined> {
  const id = action.requestId;
  const mark = (draft: CallDraft): Partial<CallState> | undefined => planRetry(draft, Date.now());
  const saveRelated: Interruption['saveRelated'] = later && ((tx) => addLaterCall(tx, toLaterCall(action, later)));
  await interrupt(id, { ...toActionError('other', error), mark, saveRelated }, deps);
  return (await deps.store.toolCalls.get(id))?.state.draft.call.retryAtMs;
}

function toLaterCall({ requestId, createdAtMs, draft }: CallRequest, later: LaterAttempt): NewLaterCall {
  const { session, tool, callId = draft.call.callId, input, hints } = later;
  const { agent } = draft.request;
  const content = { callId, input, hints };
  return { id: createLaterId(createdAtMs), agent, session, tool, actionId: requestId, content };
}

interface Interruption extends Pick<RequestUpdate<unknown>, 'saveRelated'>, ActionError {
  /** Returns further fields of the ended call, or undefined if its claim must stay. */
  readonly mark: (draft: CallDraft) => Partial<CallState> | undefined;
}

class ClaimInUse extends Error {}

/** Ends a claimed action without an effect, and returns its budget. Returns false if the claim stays. */
async function interrupt(
  id: string,
  { error, errorCause, mark, saveRelated }: Interruption,
  deps: OutcomeDeps,
): Promise<boolean> {
  const time = new Date().toISOString();
  const settlement = { draftId: id, outcome: 'completed_with_error', by: 'attempt', time, error } as const;
  try {
    await deps.store.requests.settleRequestEffect(createCaller(id), settlement, deps.limits, (state, { alerts }) => {
      const marks = isCall(state) && isOpenClaim(state.draft) ? mark(state.draft) : undefined;
      if (!isCall(state) || marks === undefined) throw new ClaimInUse();
      const update = buildCallUpdate(state, (draft) => {
        draft.addLimitAlertNotifications(alerts);
        draft.recordOutcome(
          { error, errorCause },
          { source: 'attempt', by: 'attempt', ...describeInterruption(marks) },
        );
        return { ...STATUS_MARKS.interrupted, ...marks };
      });
      return { ...update, saveRelated };
    });
  } catch (thrown) {
    if (thrown instanceof ClaimInUse) return false;
    throw thrown;
  }
  // Temporal may be the cause, so the caller does not wait for it. A copy without an outcome is restored as unknown.
  void notifyTemporal(id, deps).catch(() => undefined);
  return true;
}

/** Returns what the ledger records about a temporary failure, or about a tool that never started. */
function describeInterruption({ failedAttempts, retryAtMs }: Partial<CallState>): JsonObject {
  if (failedAttempts === undefined || retryAtMs === undefined) return { isUnstarted: true };
  return { attempt: failedAttempts, retryAt: new Date(retryAtMs).toISOString() };
}

/** The holder of a second claim in a restored database cannot know how the first one went. */
function isOpenClaim(draft: CallDraft): boolean {
  const status = getCallStatus({ draft });
  return status === 'running' || (status === 'unknown' && draft.call.hasLostClaim !== true);
}

async function notifyTemporal(id: string, deps: OutcomeDeps): Promise<void> {
  const stored = await deps.store.requests.get(id);
  if (stored === undefined || !isCall(stored.state)) return;
  const { state, version } = stored;
  await signalWorkflow(deps.client, state);
  // The copy may belong to a claim that a restored database has lost.
  if (await storeCopy({ state, version }, deps)) await endCopy(id, 'failed', deps);
}
