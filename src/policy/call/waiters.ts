import { codingAgentSessionLedgerRun } from '../../contract/ids.ts';
import type { CallDraft, CallRequest } from './call-request.ts';
import type { CallState } from './call-state.ts';
import type { LaterCall } from './later-call.ts';

// Sessions share an action if their calls have the same key. It stays open until the last of them has withdrawn.

/** Returns whether a session has requested an action, or has claimed it. */
export function isOwner(action: CallRequest, sessionId: string): boolean {
  return action.draft.call.sessionId === sessionId || isRequestedBy(action, sessionId);
}

/** Returns whether the stored arguments of an action are those that a session has sent. */
export function isRequestedBy({ draft }: CallRequest, sessionId: string): boolean {
  return draft.request.run === codingAgentSessionLedgerRun(sessionId);
}

export function hasLeft({ draft }: CallRequest, sessionId: string): boolean {
  return draft.call.waiters?.[sessionId] === false;
}

/** Returns the waiters of an action that another session claims, and thereby takes over. */
export function keepFirstWaiter({ call: { sessionId, callId, waiters } }: CallDraft): CallState['waiters'] {
  return { [sessionId]: { callId }, ...waiters };
}

/** Returns whether a session other than this one waits for an action. */
export function isShared(action: CallRequest, laterCalls: readonly LaterCall[], sessionId: string): boolean {
  return listWaiters(action, laterCalls).some((each) => each !== sessionId);
}

/** Returns the IDs of the sessions that wait for an action. `laterCalls` are its calls with `later`. */
export function listWaiters({ draft: { call } }: CallRequest, laterCalls: readonly LaterCall[]): string[] {
  const sessions = Object.entries({ [call.sessionId]: true, ...call.waiters });
  const direct = sessions.filter(([, joined]) => joined !== false).map(([sessionId]) => sessionId);
  const later = laterCalls.filter(({ endedAs }) => endedAs === undefined);
  return [...new Set([...direct, ...later.map(({ agent, session }) => `${agent}/${session}`)])];
}
