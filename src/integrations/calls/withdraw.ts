import { cancelUnstartedParts } from '../../activities/approval/request-change.ts';
import type { Withdrawal, WithdrawalAnswer } from '../../contract/call/call.ts';
import type { SessionWithdrawal, SessionWithdrawalAnswer, WithdrawnCalls } from '../../contract/call/waiting.ts';
import { ApprovalLifecycle } from '../../policy/approval/approval-lifecycle.ts';
import { createEmptyChanges, type Fact } from '../../policy/approval/request-state.ts';
import { findChanges, isUnclaimed, type CallRequest } from '../../policy/call/call-request.ts';
import { getCallStatus, hasCallEnded, hasStarted, isReplaceable } from '../../policy/call/call-status.ts';
import type { LaterCall } from '../../policy/call/later-call.ts';
import { explainUnknownId, explainWithdrawal } from '../../policy/call/model-messages.ts';
import { hasLeft, isOwner, isShared, listWaiters } from '../../policy/call/waiters.ts';
import { toActionError } from '../../policy/dispatch/action-error.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { toEscapedJson } from '../../values/plain-text.ts';
import { redactSecrets } from '../../values/secrets.ts';
import { leaveLaterCall } from '../../store/call/later-calls.ts';
import type { StoredCall } from '../../store/call/tool-calls.ts';
import type { Store } from '../../store/open.ts';
import type { Call } from './call.ts';
import { buildCallUpdate, changeCall, saveUpdate, yieldToDuplicate, type CallChange, type Changed } from './change.ts';
import type { OutcomeDeps } from './deps.ts';
import { findCall } from './report.ts';
import {
  listOpenCalls,
  listWaiting,
  describeForSession,
  toSessionKey,
  type SessionOfAgent,
  type CallOfSession,
} from './waiting.ts';
import { notifyWorkflow } from './workflow.ts';

type Result = keyof WithdrawnCalls;

const RECORDED_RESULTS: Readonly<Record<Result, string>> = {
  withdrawn: 'withdrawn',
  tooLate: 'too_late',
  continuing: 'continuing',
};

/** Who withdraws a call, and why. */
interface Withdrawer extends Withdrawal {
  readonly agent: string;
  /** Set if the caller itself withdraws, as after an abort. It needn't be told, so its retry starts anew. */
  readonly isCaller?: true;
}

/** Ends a request that its agent no longer needs, with its approval if it has one. Safe to repeat. */
export async function withdrawOwnRequest(
  { agent, id }: { readonly agent: string; readonly id: string },
  { reason, session }: Withdrawal,
  deps: OutcomeDeps,
): Promise<WithdrawalAnswer> {
  const refuse = (message: string): WithdrawalAnswer => ({ status: 'refused', message });
  const named = await findCall(agent, id, deps.store);
  if (named === undefined) return refuse(`Agent ${agent} has no call with the id ${id}.`);
  const ofOtherSession = refuse(`Request ${id} belongs to another session, so it stays.`);
  if (session !== undefined && (await findNamed({ agent, session }, id, deps.store)) === undefined)
    return ofOtherSession;

  const action = await deps.store.toolCalls.findCurrent(named);
  const { result, current } = await withdrawCall(action, { agent, session, reason, isCaller: true }, deps);
  if (result === 'continuing') return ofOtherSession;
  if (result === 'tooLate' || getCallStatus(current.state) === 'failed')
    return refuse(`Action ${id} is already claimed, so it can no longer be withdrawn.`);
  return { status: 'withdrawn', id };
}

/** Withdraws one or all of the calls of a session. Safe to repeat. */
export async function withdrawWaiting(
  agent: string,
  { session, actionId, reason }: SessionWithdrawal,
  deps: OutcomeDeps,
): Promise<SessionWithdrawalAnswer> {
  const owner = { agent, session };
  const calls = await (actionId === undefined
    ? listAffected(owner, deps.store)
    : findNamed(owner, actionId, deps.store));
  if (calls === undefined) {
    const open = await listWaiting(owner, deps.store);
    return { status: 'refused', message: explainUnknownId(open.calls) };
  }
  const results: WithdrawnCalls = { withdrawn: [], tooLate: [], continuing: [] };
  // Withdrawing the first call would let a poller start the second.
  for (const { action, later } of calls.toReversed()) {
    const { result, current } = await withdrawCall(action, { ...owner, reason }, deps);
    results[result].unshift(describeForSession({ action: current, later }, owner));
  }
  const { calls: waiting } = await listWaiting(owner, deps.store);
  const stillOpen = waiting.filter(
    ({ tool, status }) => status !== 'running' && results.withdrawn.some((each) => each.tool === tool),
  );
  return { status: 'answered', ...results, message: explainWithdrawal(results, stillOpen) };
}

/** Records that a session waits for a shared action. */
export function joinAction(call: Call, action: StoredCall, { store }: OutcomeDeps): Promise<Changed> {
  const { request, call: stored } = action.state.draft;
  const joined = { callId: call.callId, changes: findChanges(request.action.payload, call.given.input) };
  return changeCall(action, store, () => ({ waiters: { ...stored.waiters, [call.sessionId]: joined } }));
}

/** Leaves out calls that have ended by themselves without an effect, such as rejected ones. */
async function listAffected(owner: SessionOfAgent, store: Store): Promise<CallOfSession[]> {
  return (await listOpenCalls(owner, store)).filter(({ action: { state }, later }) => {
    if (later?.endedAs !== undefined) return hasLeft(state, toSessionKey(owner));
    return mayGoOn(state) || hasStarted(state) || state.draft.call.isWithdrawnByAgent === true;
  });
}

async function findNamed(owner: SessionOfAgent, id: string, store: Store): Promise<CallOfSession[] | undefined> {
  const named = await findCall(owner.agent, id, store);
  if (named === undefined) return undefined;
  const action = await store.toolCalls.findCurrent(named);
  const laterCalls = await store.laterCalls.listOfAction(action.state.requestId);
  const later = laterCalls.find(({ session }) => session === owner.session);
  const sessionId = toSessionKey(owner);
  const hasJoined = action.state.draft.call.waiters?.[sessionId] !== undefined;
  const isOwn = later !== undefined || hasJoined || [named, action].some(({ state }) => isOwner(state, sessionId));
  return isOwn ? [{ action, later }] : undefined;
}

/** Without a `session`, ends the action for all sessions that wait for it. */
async function withdrawCall(
  found: StoredCall,
  withdrawer: Withdrawer,
  deps: OutcomeDeps,
): Promise<{ readonly result: Result; readonly current: StoredCall }> {
  const { toolCalls, laterCalls } = deps.store;
  const { agent, session } = withdrawer;
  for (let current = found; ;) {
    const { state } = current;
    const ofAction = await laterCalls.listOfAction(state.requestId);
    const staysOpen =
      session !== undefined && mayGoOn(state) && isShared(state, ofAction, toSessionKey({ agent, session }));
    const result = staysOpen
      ? await leaveAction(current, { ...withdrawer, session }, ofAction, deps.store)
      : await endForAgent(current, withdrawer, deps);
    if (result !== 'changed') return { result, current };
    current = await toolCalls.findCurrent((await toolCalls.get(state.requestId)) ?? current);
  }
}

/** Returns whether an action, or one that replaces it, may still have an effect. */
function mayGoOn(action: CallRequest): boolean {
  return !hasCallEnded(action) || isReplaceable(action, Date.now());
}

/** Ends the wait of one session. The new version of the action makes a simultaneous withdrawal look again. */
async function leaveAction(
  action: StoredCall,
  withdrawer: Withdrawer & SessionOfAgent,
  laterCalls: readonly LaterCall[],
  store: Store,
): Promise<'continuing' | 'changed'> {
  const { state } = action;
  const sessionId = toSessionKey(withdrawer);
  if (!listWaiters(state, laterCalls).includes(sessionId)) return 'continuing';
  const later = laterCalls.find(({ session }) => session === withdrawer.session);
  const update = buildCallUpdate(state, () => ({ waiters: { ...state.draft.call.waiters, [sessionId]: false } }));
  update.changes.facts.push(toFact(state, withdrawer, 'continuing'));
  const saved = await saveUnlessReplaced(action, store, {
    ...update,
    saveRelated: later && ((tx) => leaveLaterCall(tx, later.id)),
  });
  return saved === 'changed' ? saved : 'continuing';
}

/** Ends an action that hasn't started. One that has gets no further attempt. */
async function endForAgent(action: StoredCall, withdrawer: Withdrawer, deps: OutcomeDeps): Promise<Result | 'changed'> {
  const { state } = action;
  const result = hasStarted(state) ? 'tooLate' : 'withdrawn';
  if (!mayGoOn(state) || state.draft.call.isWithdrawnByAgent === true) return result;
  const update =
    result === 'tooLate' ? buildCallUpdate(state, () => ({ isWithdrawnByAgent: true })) : cancel(state, withdrawer);
  update.changes.facts.push(toFact(state, withdrawer, result));
  const saved = await saveUnlessReplaced(action, deps.store, update);
  if (saved === 'changed') return saved;
  if (result === 'withdrawn') await notifyWorkflow(deps.client, saved);
  return result;
}

function cancel(action: CallRequest, { agent, reason, isCaller }: Withdrawer): CallChange {
  // The agent's words are quoted, so that approvers do not take them for Mandate's.
  const why = `Withdrawn by agent ${agent}${reason === undefined ? '.' : `: ${toEscapedJson(redactSecrets(reason))}`}`;
  const changes = createEmptyChanges();
  const nowMs = Date.now();
  const asked = action.question && new ApprovalLifecycle(action, action.question, changes);
  asked?.withdraw(why, nowMs);
  const told = { ...action, ...(asked && { question: asked.question }) };
  const withdrawal = toActionError('withdrawn', why);
  const ended = cancelUnstartedParts(told, withdrawal, changes, nowMs) as CallRequest;
  const marks = { endedAs: 'failed', isWithdrawnByAgent: true, ...(isCaller && { toldTo: '' }) } as const;
  const call = { ...ended.draft.call, ...marks };
  return { state: { ...ended, draft: { ...ended.draft, ...withdrawal, expiresAtMs: nowMs, call } }, changes };
}

/** Replacing an action doesn't change its version, so that has to be checked as well. */
function saveUnlessReplaced(action: StoredCall, store: Store, change: CallChange): Promise<Changed> {
  const check: CallChange['check'] = (tx) => store.toolCalls.requireNoSuccessor(tx, action.state);
  return saveUpdate(action, store, isUnclaimed(action.state) ? change : { ...change, check }).catch(yieldToDuplicate);
}

function toFact({ requestId, draft }: CallRequest, { agent, session, reason }: Withdrawer, result: Result): Fact {
  const sessionId = session === undefined ? undefined : toSessionKey({ agent, session });
  const details = omitUndefined({ session: sessionId, reason });
  const body = { requestId, by: agent, call: draft.call.question.title, result: RECORDED_RESULTS[result], ...details };
  return { type: 'call.withdrawn', run: draft.request.run, agent, body };
}
