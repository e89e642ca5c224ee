import { digestOf } from '../contract/canonical.ts';
import { omitUndefined } from '../contract/omit-undefined.ts';
import { createEmptyChanges } from '../policy/approval/request-state.ts';
import { digestAsRequested, isCall, type CallRequest } from '../policy/call/call-request.ts';
import { keepsApproval } from '../policy/call/call-status.ts';
import { currentAction, currentDigest, isEndedAfterExecution } from '../policy/dispatch/draft-state.ts';
import type { RequestUpdate, StoredRequest } from '../store/approval/requests.ts';
import type { Call } from './call.ts';

export interface Predecessors {
  /** The latest action of an equal call. */
  readonly before: CallRequest | undefined;
  /** The request whose approval lasts for the call's session. */
  readonly sessionApproval: CallRequest | undefined;
}

/**
 * Returns a new action with what its predecessors leave to it: the hold after a restore, and an approval that lasts for
 * the session or that an outage has kept from being used. Rejections belong to the run, and so apply anyway.
 */
export function inherit(created: CallRequest, { before, sessionApproval }: Predecessors, call: Call): CallRequest {
  if (before === undefined) return created;
  const { status, restoredFrom } = before.draft;
  // The hold asks an operator whether the call ran after the backup. Once an outcome is recorded, that is known.
  const hold = omitUndefined({ restoredFrom: isEndedAfterExecution(status) ? undefined : restoredFrom });
  const approved = sessionApproval ?? (leavesApproval(before, call, created.createdAtMs) ? before : undefined);
  if (approved?.question === undefined) return { ...created, draft: { ...created.draft, ...hold } };

  const { question } = approved;
  const { request, digests, edited, approvedBy, confirmedGapUntil, call: asked } = approved.draft;
  const { expiresAtMs } = (sessionApproval === undefined ? approved : created).draft;
  const { holder: _holder, repeats: _repeats, unanswered: _unanswered, ...unclaimed } = asked;
  const { isWithdrawn: _withdrawn, isInterrupted: _interrupted, editedIdentity: _edited, ...terms } = unclaimed;
  const { repetition, callId } = created.draft.call;
  return {
    ...created,
    question: { ...question, approvedIn: question.approvedIn ?? approved.requestId },
    draft: {
      ...created.draft,
      ...hold,
      ...omitUndefined({ edited, approvedBy, confirmedGapUntil }),
      request: { ...request, draftId: created.requestId },
      status: 'approved',
      expiresAtMs,
      digests,
      call: { ...terms, repetition, callId },
    },
  };
}

/** Returns whether an outage has kept an approval from being used, and it is still valid for this call. */
function leavesApproval(before: CallRequest, { entrance, given }: Call, nowMs: number): boolean {
  const { draft } = before;
  return (
    keepsApproval(before, nowMs) &&
    // Calls with a key can have other arguments, and retention removes the approved ones.
    draft.digests.includes(digestAsRequested(draft, given.input)) &&
    digestOf(currentAction(draft)) === currentDigest(draft) &&
    entrance.isDecidedFor(before)
  );
}

/**
 * Returns what to do if the id of a new action exists. Usually an equal call was faster. But a rejection that was
 * restored from Temporal lacks the fields of its call: it gets them now, so that it answers this call.
 */
export function resolveIdClash(
  { state, lastCall }: StoredRequest,
  created: CallRequest,
): RequestUpdate<'changed' | 'taken'> {
  if (isCall(state)) return { createCallerAnswer: () => 'changed' };
  const { draft, question } = state;
  if (draft === undefined || question?.approval.status !== 'rejected' || !lastCall.startsWith('restore/'))
    return { createCallerAnswer: () => 'taken' };
  const adopted = { ...state, draft: { ...draft, call: created.draft.call } };
  return { state: adopted, changes: createEmptyChanges(), createCallerAnswer: () => 'changed' };
}
