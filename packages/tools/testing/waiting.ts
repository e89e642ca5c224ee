import type { SessionCall, WaitingCall, WaitingList } from '../../../src/contract/call/waiting.ts';
import { getSession, isReplaceable, listWaiters, mayGoOn, type Action } from './actions.ts';
import type { DueCall, State } from './state.ts';

/** A call of a session, with its current action. */
export interface CallOfSession {
  readonly action: Action;
  /** Set if the call has `later`. */
  readonly due?: DueCall | undefined;
}

export function listWaiting(state: State, session: string): WaitingList {
  const calls = listOpenCalls(state, session).flatMap((call): WaitingCall[] => {
    const { action, due } = call;
    const status = due?.ownEnd === undefined ? findWaitingStatus(action) : undefined;
    if (status === undefined) return [];
    const since = new Date((due ?? action).made.atMs).toISOString();
    const retryAtMs = due && action.retryAtMs;
    const retry = retryAtMs === undefined ? {} : { retryAt: new Date(retryAtMs).toISOString() };
    return [{ ...describeForSession(call, session), status, since, ...retry }];
  });
  return { status: 'listed', calls };
}

/** Returns the calls that a session waits for, and those whose outcome it has yet to receive, oldest first. */
export function listOpenCalls(state: State, session: string): CallOfSession[] {
  const later = state.listDue(session).map((due) => ({ action: due.action, due }));
  const direct = state.actions
    .filter((action) => isOpen(action) && listWaiters(action).includes(session))
    .filter((action) => state.findDue(action, session) === undefined)
    .map((action) => ({ action }));
  const getOrder = ({ action, due }: CallOfSession): number => (due ?? action).made.order;
  return [...later, ...direct].sort((one, other) => getOrder(one) - getOrder(other));
}

/** An allowed call that was given back is simply judged anew. */
function isOpen(action: Action): boolean {
  if (!isReplaceable(action)) return mayGoOn(action);
  return action.approvedAt !== undefined || action.retryAtMs !== undefined;
}

/** Shows a session only its own arguments. Those of a shared action may be another customer's. */
export function describeForSession({ action, due }: CallOfSession, session: string): SessionCall {
  const { tool, input, callId = '' } = due?.call ?? action.call;
  const named = { actionId: action.id, tool };
  if (due !== undefined) return { ...named, callId, input };
  const joined = action.waiters.get(session);
  if (joined) return { ...named, callId: joined.callId ?? '', input: joined.input };
  if (action.call.session !== session) return { ...named, callId: '' };
  return { ...named, callId: getSession(action) === session ? action.callId : '', input };
}

function findWaitingStatus(action: Action): WaitingCall['status'] | undefined {
  const { status, retryAtMs } = action;
  if (isReplaceable(action)) return retryAtMs === undefined ? 'approved' : 'retrying';
  if (status === 'waiting') return 'pending';
  return status === 'approved' || status === 'running' ? status : undefined;
}
