import type { CallAnswer, ToolCall } from '../contract/call/call.ts';
import { digestOf } from '../contract/canonical.ts';
import { identifyCall, isCall, type CallDraft } from '../policy/call/call-request.ts';
import { getCallStatus, STATUS_MARKS } from '../policy/call/call-status.ts';
import { TEMPORAL_AWAY } from '../policy/call/temporal-away.ts';
import { createCaller } from '../store/approval/create-caller.ts';
import type { StoredCall } from '../store/call/tool-calls.ts';
import { buildCallUpdate, changeCall } from './change.ts';
import { endCopy, storeCopy } from './copy.ts';
import type { OutcomeDeps } from './deps.ts';
import { signalWorkflow } from './workflow.ts';

// A caller that disconnects before it reads `run` never starts its tool. Its claim is given back. An action never has a
// second claim, so this one ends as interrupted, and the action of the next equal call inherits the approval.

export const UNSTARTED = 'The tool was not started, because its caller did not get the permission in time.';

// Format 4 stores a lost claim only as this error. It is stored data, so it must never be reworded.
const LOST_CLAIM_IN_FORMAT_4 = 'The database was restored to a time before an earlier execution of this call.';

export const GIVEN_BACK = {
  status: 'failed',
  message: `Not executed: ${UNSTARTED} You may call it again.`,
} as const satisfies CallAnswer;

/** Reads the stored status, because a restore also interrupts actions that were never claimed. */
export function isGivenBack({ status, error, call }: CallDraft): boolean {
  return (status === 'completed_with_error' && call.isInterrupted === true) || error === TEMPORAL_AWAY;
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
  for (const { state } of await deps.store.toolCalls.listEqual(identifyCall(agent, call), ''))
    if (state.draft.call.holder === attemptDigest) await giveBack(state.requestId, () => true, deps);
  return GIVEN_BACK;
}

class ClaimInUse extends Error {}

/** Ends a claimed action without an effect, and returns its budget. Returns false if the claim stays. */
export async function giveBack(
  id: string,
  isUnused: (draft: CallDraft) => boolean,
  deps: OutcomeDeps,
): Promise<boolean> {
  const time = new Date().toISOString();
  const settlement = { draftId: id, outcome: 'completed_with_error', by: 'attempt', time, error: UNSTARTED } as const;
  try {
    await deps.store.requests.settleRequestEffect(createCaller(id), settlement, deps.limits, (state, { alerts }) => {
      if (!isCall(state) || !isOpenClaim(state.draft) || !isUnused(state.draft)) throw new ClaimInUse();
      return buildCallUpdate(state, (draft) => {
        draft.addLimitAlertNotifications(alerts);
        draft.recordOutcome({ error: UNSTARTED }, { source: 'attempt', by: 'attempt' });
        return STATUS_MARKS.interrupted;
      });
    });
  } catch (error) {
    if (error instanceof ClaimInUse) return false;
    throw error;
  }
  // Temporal may be the cause, so the caller does not wait for it. A copy without an outcome is restored as unknown.
  void notifyTemporal(id, deps).catch(() => undefined);
  return true;
}

/** The holder of a second claim in a restored database cannot know how the first one went. */
function isOpenClaim(draft: CallDraft): boolean {
  const status = getCallStatus({ draft });
  const hasLostClaim = draft.call.hasLostClaim === true || draft.error === LOST_CLAIM_IN_FORMAT_4;
  return status === 'running' || (status === 'unknown' && !hasLostClaim);
}

async function notifyTemporal(id: string, deps: OutcomeDeps): Promise<void> {
  const stored = await deps.store.requests.get(id);
  if (stored === undefined || !isCall(stored.state)) return;
  const { state, version } = stored;
  await signalWorkflow(deps.client, state);
  // The copy may belong to a claim that a restored database has lost.
  if (await storeCopy({ state, version }, deps)) await endCopy(id, 'failed', deps);
}
