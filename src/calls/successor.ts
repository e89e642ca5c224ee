import { digestOf } from '../contract/canonical.ts';
import { omitUndefined } from '../contract/omit-undefined.ts';
import { createEmptyChanges } from '../policy/approval/request-state.ts';
import { isCall } from '../policy/call/call-request.ts';
import type { CallRequest } from '../policy/call/call-request.ts';
import { currentAction, currentDigest, isEndedAfterExecution } from '../policy/dispatch/draft-state.ts';
import type { RequestUpdate, StoredRequest } from '../store/approval/requests.ts';
import type { Call } from './call.ts';

/**
 * Returns a new action with what its predecessor leaves to it: the hold after a restore, and an approval that an outage
 * has kept from being used. Rejections belong to the run, and so apply anyway.
 */
export function inherit(created: CallRequest, before: CallRequest | undefined, call: Call): CallRequest {
  if (before === undefined) return created;
  const { status, restoredFrom, confirmedGapUntil } = before.draft;
  // An outcome has answered what the hold asks.
  const hold = omitUndefined({ restoredFrom: isEndedAfterExecution(status) ? undefined : restoredFrom });
  const { question } = before;
  if (question === undefined || !leavesApproval(before, call, created.createdAtMs))
    return { ...created, draft: { ...created.draft, ...hold } };

  const { request, expiresAtMs, digests, edited, approvedBy, call: asked } = before.draft;
  const { holder: _holder, repeats: _repeats, unanswered: _unanswered, ...unclaimed } = asked;
  const { isWithdrawn: _withdrawn, isInterrupted: _interrupted, ...terms } = unclaimed;
  const { repetition, callId } = created.draft.call;
  return {
    ...created,
    question: { ...question, approvedIn: question.approvedIn ?? before.requestId },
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

function leavesApproval(before: CallRequest, { entrance, given }: Call, nowMs: number): boolean {
  const { draft, question } = before;
  return (
    draft.call.isInterrupted === true &&
    question?.approval.status === 'approved' &&
    nowMs < draft.expiresAtMs &&
    // Calls with a key can have other arguments, and retention removes the approved ones.
    draft.digests.includes(digestOf({ ...draft.request.action, payload: given.input })) &&
    digestOf(currentAction(draft)) === currentDigest(draft) &&
    entrance.isDecidedFor(before)
  );
}

/**
 * Returns what to do if the id of a new action exists. Temporal does not know which call a rejected action belonged to,
 * so one that was restored from there becomes that of the call with its id.
 */
export function meetExisting(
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
