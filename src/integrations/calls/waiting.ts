import type { SessionCall, WaitingCall, WaitingList } from '../../contract/call/waiting.ts';
import { codingAgentSessionLedgerRun } from '../../contract/ids.ts';
import { getTool, type CallRequest } from '../../policy/call/call-request.ts';
import { getCallStatus, isReplaceable } from '../../policy/call/call-status.ts';
import type { LaterCall } from '../../policy/call/later-call.ts';
import { isRequestedBy, listWaiters } from '../../policy/call/waiters.ts';
import { isErased } from '../../policy/retention.ts';
import type { StoredCall } from '../../store/call/tool-calls.ts';
import type { Store } from '../../store/open.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { readLaterTimeMs } from './later-id.ts';

/** A session, by the name that its agent has given it. */
export interface SessionOfAgent {
  readonly agent: string;
  readonly session: string;
}

/** A call of a session, with its current action. */
export interface CallOfSession {
  readonly action: StoredCall;
  /** Set if the call has `later`. */
  readonly later: LaterCall | undefined;
}

export async function listWaiting(owner: SessionOfAgent, store: Store): Promise<WaitingList> {
  const calls = (await listOpenCalls(owner, store)).flatMap((call): WaitingCall[] => {
    const { action, later } = call;
    const status = later?.endedAs === undefined ? findWaitingStatus(action.state) : undefined;
    if (status === undefined) return [];
    const retryAtMs = later && action.state.draft.call.retryAtMs;
    const retryAt = retryAtMs === undefined ? undefined : new Date(retryAtMs).toISOString();
    const since = new Date(getStartMs(call)).toISOString();
    return [{ ...describeForSession(call, owner), status, since, ...omitUndefined({ retryAt }) }];
  });
  return { status: 'listed', calls };
}

/** Returns the calls that a session waits for, and those whose outcome it has yet to receive, oldest first. */
export async function listOpenCalls(owner: SessionOfAgent, store: Store): Promise<CallOfSession[]> {
  const sessionId = toSessionKey(owner);
  const calls = new Map<string, CallOfSession>();
  const add = async (found: StoredCall, later?: LaterCall): Promise<void> => {
    const action = await store.toolCalls.findCurrent(found);
    if (!calls.has(action.state.requestId)) calls.set(action.state.requestId, { action, later });
  };

  const laterCalls = await store.laterCalls.listOfSession(owner.agent, owner.session);
  for (const later of laterCalls) {
    const action = await store.toolCalls.get(later.actionId);
    if (action !== undefined) await add(action, later);
  }
  const open = await store.toolCalls.listOpenOfSession(owner.agent, codingAgentSessionLedgerRun(sessionId));
  for (const action of open) if (listWaiters(action.state, []).includes(sessionId)) await add(action);
  return [...calls.values()].sort((a, b) => getStartMs(a) - getStartMs(b));
}

/** Shows a session only its own arguments. Those of a shared action may be another customer's. */
export function describeForSession({ action: { state }, later }: CallOfSession, owner: SessionOfAgent): SessionCall {
  const { requestId: actionId, draft } = state;
  if (later !== undefined) {
    const { tool, content } = later;
    return { actionId, tool, callId: content?.callId ?? '', ...omitUndefined({ input: content?.input }) };
  }
  const sessionId = toSessionKey(owner);
  const named = { actionId, tool: getTool(draft) };
  const { payload } = draft.request.action;
  const joined = draft.call.waiters?.[sessionId];
  if (joined) return { ...named, callId: joined.callId, input: { ...payload, ...joined.changes } };
  if (!isRequestedBy(state, sessionId) || isErased(draft.call)) return { ...named, callId: '' };
  return { ...named, callId: draft.call.sessionId === sessionId ? draft.call.callId : '', input: payload };
}

/** Returns the ID under which a session is stored. */
export function toSessionKey({ agent, session }: SessionOfAgent): string {
  return `${agent}/${session}`;
}

function findWaitingStatus(action: CallRequest): WaitingCall['status'] | undefined {
  const status = getCallStatus(action);
  if (status === 'pending' || status === 'approved' || status === 'running') return status;
  if (!isReplaceable(action, Date.now())) return undefined;
  // The next poller opens a new request for it.
  if (status === 'withdrawn') return 'pending';
  return action.draft.call.retryAtMs === undefined ? 'approved' : 'retrying';
}

function getStartMs({ action, later }: CallOfSession): number {
  return later === undefined ? action.state.createdAtMs : readLaterTimeMs(later.id);
}
