import { isFinalStatus } from '../dispatch/draft-state.ts';
import { isUnclaimed, type CallRequest } from './call-request.ts';
import { getCallStatus, hasEndedWithdrawn } from './call-status.ts';

/** What a call knows when it looks for its action. */
export interface CallLookup {
  readonly callId: string;
  readonly repeatable: boolean;
  /** Set if the call must not join the open action of another call id, because its model does not repeat calls. */
  readonly waitsAlone?: boolean | undefined;
  readonly attemptDigest?: string | undefined;
  /** Set if call ids recur, as `call_0` does in each turn of some models. The failure of one then spares the next. */
  readonly mayReuseId?: boolean | undefined;
  /** The action for which the call has waited so far. */
  readonly joinedId: string | undefined;
  /** Returns whether the approval or rejection of an action applies to this call. */
  readonly isDecidedFor: (request: CallRequest) => boolean;
}

/**
 * Returns the action that answers a call, or undefined if the call needs a new one. `duplicates` are the actions of its
 * identity, the oldest first: at least the open ones, the latest, the joined one and those of its call id.
 */
export function chooseCall<Duplicate extends { readonly state: CallRequest }>(
  duplicates: readonly Duplicate[],
  lookup: CallLookup,
): Duplicate | undefined {
  const latest = duplicates.at(-1);
  if (!lookup.repeatable) return latest && answers(latest.state, lookup) ? latest : undefined;
  const candidates = [
    ...duplicates.filter(({ state }) => isOwn(state, lookup)).reverse(),
    ...duplicates.filter(({ state }) => !isFinalStatus(state.draft.status)),
    ...duplicates.filter(({ state }) => state.requestId === lookup.joinedId),
    ...duplicates.slice(-1),
  ];
  return candidates.find(({ state }) => answers(state, lookup));
}

export function isRejectedByPeople({ question }: CallRequest): boolean {
  return question?.approval.status === 'rejected';
}

function isOwn({ draft }: CallRequest, { callId }: CallLookup): boolean {
  return callId !== '' && draft.call.callId === callId;
}

/** Returns whether a call gets its answer from this action, so that it needs no new one. */
function answers(request: CallRequest, lookup: CallLookup): boolean {
  if (lookup.waitsAlone === true && isUnclaimed(request) && !isOwn(request, lookup)) return false;
  // Otherwise a retry of the same call, such as Temporal's, would start it anew.
  if (hasEndedWithdrawn(request)) return mustReadEnd(request, lookup);
  switch (getCallStatus(request)) {
    case 'pending':
    case 'unknown':
      return true;
    case 'approved':
    case 'rejected':
      return lookup.isDecidedFor(request);
    case 'running':
    case 'done':
      return !lookup.repeatable || isOwn(request, lookup);
    case 'failed':
    case 'lapsed':
      return mustReadEnd(request, lookup);
    case 'withdrawn':
    case 'interrupted':
      return false;
  }
}

/** A call whose request has expired reads that once. If the model then calls again, people are asked again. */
function mustReadEnd(request: CallRequest, lookup: CallLookup): boolean {
  if (request.requestId === lookup.joinedId) return true;
  const { holder, toldTo, isWithdrawnByAgent } = request.draft.call;
  const reader = isWithdrawnByAgent ? toldTo : (holder ?? toldTo);
  const wasReadByOther = lookup.mayReuseId === true && reader !== undefined && reader !== lookup.attemptDigest;
  return isOwn(request, lookup) && !wasReadByOther;
}
