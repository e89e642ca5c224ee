import { isFinalStatus } from '../dispatch/draft-state.ts';
import type { CallRequest } from './call-request.ts';

export interface Seeker {
  readonly callId: string;
  readonly repeatable: boolean;
  /** The digest of the call's attempt. */
  readonly holder?: string | undefined;
  /** Set if the call id can be that of an earlier call, whose action must then not fail this one too. */
  readonly mayReuseId?: boolean | undefined;
  /** The action for which the call has waited so far. */
  readonly joinedId: string | undefined;
  /** Returns whether the approval or rejection of an action applies to this call. */
  readonly isDecidedFor: (request: CallRequest) => boolean;
}

/**
 * Returns the action that answers a call, or undefined if the call needs a new one. `equal` are the actions of its
 * identity, the oldest first: at least the open ones, the latest, the joined one and those of its call id.
 */
export function chooseCall<Equal extends { readonly state: CallRequest }>(
  equal: readonly Equal[],
  seeker: Seeker,
): Equal | undefined {
  const latest = equal.at(-1);
  if (!seeker.repeatable) return latest && answers(latest.state, seeker) ? latest : undefined;
  const candidates = [
    ...equal.filter(({ state }) => isOwn(state, seeker)).reverse(),
    ...equal.filter(({ state }) => !isFinalStatus(state.draft.status)),
    ...equal.filter(({ state }) => state.requestId === seeker.joinedId),
    ...equal.slice(-1),
  ];
  return candidates.find(({ state }) => answers(state, seeker));
}

export function isRejectedByPeople({ question }: CallRequest): boolean {
  return question?.approval.status === 'rejected';
}

function isOwn({ draft }: CallRequest, { callId }: Seeker): boolean {
  return callId !== '' && draft.call.callId === callId;
}

function answers(request: CallRequest, seeker: Seeker): boolean {
  const { status, call } = request.draft;
  if (call.isWithdrawn) return false;
  if (status === 'pending' || status === 'needs_reconciliation') return true;
  if (status === 'approved' || isRejectedByPeople(request)) return seeker.isDecidedFor(request);
  if (status === 'executing' || status === 'completed') return !seeker.repeatable || isOwn(request, seeker);
  // Each call learns once that its action ended without an effect.
  if (request.requestId === seeker.joinedId) return true;
  const informed = call.holder ?? call.toldTo;
  return isOwn(request, seeker) && (seeker.mayReuseId !== true || informed === undefined || informed === seeker.holder);
}
