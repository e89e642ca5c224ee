import { digestOf } from '../../contract/canonical.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { createEmptyChanges } from '../../policy/approval/request-state.ts';
import { isCall, type CallRequest } from '../../policy/call/call-request.ts';
import type { CallState } from '../../policy/call/call-state.ts';
import { keepsApproval } from '../../policy/call/call-status.ts';
import { currentAction, currentDigest, isEndedAfterExecution } from '../../policy/dispatch/draft-state.ts';
import type { RequestUpdate, StoredRequest } from '../../store/approval/requests.ts';
import { hasArguments, type Call } from './call.ts';

export interface Predecessors {
  /** The latest action of a duplicate call. */
  readonly before: CallRequest | undefined;
  /** The action whose call the new one continues. It is `before`, unless duplicate calls wait side by side. */
  readonly replaced: CallRequest | undefined;
  /**
   * The request in which people have approved a duplicate call for the whole session. It is `before`, or an earlier
   * one.
   */
  readonly sessionApproval: CallRequest | undefined;
}

/**
 * Returns a new action with what the actions of duplicate calls leave to it:
 *
 * - An approval for the session. Ana allows `npm publish` for a session, and each repeat of exactly that command gets a
 *   new action that is already approved. (To allow an MCP tool with any arguments is the job of `applyToolApproval`.)
 * - An approval that was never used, because an outage or a temporary failure ended its action without an effect.
 * - The hold after a restore, which lets no duplicate call run until an operator confirms that it has not run before.
 *   A call that waited for a retry only passes it to that retry.
 *
 * Rejections need not be inherited, because they are looked up by the arguments for each new request.
 */
export function inherit(
  created: CallRequest,
  { before, replaced, sessionApproval }: Predecessors,
  call: Call,
): CallRequest {
  if (before === undefined) return created;
  const hold = omitUndefined({ restoredFrom: findHold(before) ?? replaced?.draft.restoredFrom });
  const isLeft = replaced !== undefined && leavesApproval(replaced, call, created.createdAtMs);
  const approved = sessionApproval ?? (isLeft ? replaced : undefined);
  if (approved?.question === undefined) return { ...created, draft: { ...created.draft, ...hold } };

  const { question } = approved;
  const { request, digests, edited, approvedBy, confirmedGapUntil, call: asked } = approved.draft;
  const { expiresAtMs } = (sessionApproval === undefined ? approved : created).draft;
  // The new action is neither claimed nor ended.
  const { holder: _holder, repeats: _repeats, unanswered: _unanswered, retryAtMs: _retry, ...unclaimed } = asked;
  const { isWithdrawn: _withdrawn, isInterrupted: _interrupted, editedIdentity: _edited, ...terms } = unclaimed;
  const { repetition, callId, replaces, failedAttempts, waiters } = created.draft.call;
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
      call: { ...terms, repetition, callId, replaces, failedAttempts, waiters },
    },
  };
}

/** Returns what an action takes over from the one that it replaces, whether or not that has an approval. */
export function describeSuccession(
  replaced: CallRequest | undefined,
): Pick<CallState, 'replaces' | 'failedAttempts' | 'waiters'> {
  const { failedAttempts, waiters } = replaced?.draft.call ?? {};
  return omitUndefined({ replaces: replaced?.requestId, failedAttempts, waiters });
}

/** The hold asks an operator whether the call ran after the backup. Once an outcome is recorded, that is known. */
function findHold({ draft: { status, restoredFrom } }: CallRequest): string | undefined {
  return isEndedAfterExecution(status) ? undefined : restoredFrom;
}

/** Returns whether an outage has kept an approval from being used, and it is still valid for this call. */
function leavesApproval(before: CallRequest, { entrance, given }: Call, nowMs: number): boolean {
  const { draft } = before;
  return (
    keepsApproval(before, nowMs) &&
    // Calls with a key can have other arguments, and retention removes the approved ones.
    hasArguments(draft, given) &&
    digestOf(currentAction(draft)) === currentDigest(draft) &&
    entrance.isDecidedFor(before)
  );
}

/**
 * Returns what to do if the id of a new action exists. Usually a duplicate call was faster, and `changed` makes the
 * gate read its action. If a request of another sort has the id, `taken` makes it try the next id. But a rejection that
 * was restored from Temporal lacks the fields of its call: it gets them now, so that it answers this call.
 */
export function resolveIdClash(
  { state, lastCall: lastWriter }: StoredRequest,
  created: CallRequest,
): RequestUpdate<'changed' | 'taken'> {
  if (isCall(state)) return { createCallerAnswer: () => 'changed' };
  const { draft, question } = state;
  if (draft === undefined || question?.approval.status !== 'rejected' || !lastWriter.startsWith('restore/'))
    return { createCallerAnswer: () => 'taken' };
  const adopted = { ...state, draft: { ...draft, call: created.draft.call } };
  return { state: adopted, changes: createEmptyChanges(), createCallerAnswer: () => 'changed' };
}
