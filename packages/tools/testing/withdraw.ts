import type { Withdrawal, WithdrawalAnswer } from '../../../src/contract/call/call.ts';
import type { SessionWithdrawal, SessionWithdrawalAnswer, WithdrawnCalls } from '../../../src/contract/call/waiting.ts';
import { findCurrent, isOwner, listWaiters, mayGoOn, mayHaveRun, type Action } from './actions.ts';
import { TESTER } from './answers.ts';
import { explainUnknownId, explainWithdrawal } from './messages.ts';
import type { State } from './state.ts';
import { describeForSession, listOpenCalls, listWaiting, type CallOfSession } from './waiting.ts';

/** Ends a request that its agent no longer needs. */
export function withdrawRequest(state: State, id: string, { session, reason }: Withdrawal): WithdrawalAnswer {
  const refuse = (message: string): WithdrawalAnswer => ({ status: 'refused', message });
  const named = state.actions.find((each) => each.id === id);
  if (named === undefined) return refuse(`Agent ${TESTER} has no call with the id ${id}.`);
  const action = findCurrent(named);
  if (session !== undefined) {
    const ofOtherSession = refuse(`Request ${id} belongs to another session, so it stays.`);
    const [own] = findNamed(state, session, id) ?? [];
    if (own === undefined) return ofOtherSession;
    if (isShared(state, action, session)) {
      leave(own, session);
      return ofOtherSession;
    }
  }
  const wasOpen = mayGoOn(action);
  if (endForAgent(action, reason) === 'tooLate' || action.status === 'failed')
    return refuse(`Action ${id} is already claimed, so it can no longer be withdrawn.`);
  // The caller itself has withdrawn, so its retry starts anew.
  if (wasOpen) action.toldTo = '';
  return { status: 'withdrawn', id };
}

/** Withdraws one or all of the calls of a session. */
export function withdrawWaiting(state: State, withdrawal: SessionWithdrawal): SessionWithdrawalAnswer {
  const { session, actionId, reason } = withdrawal;
  const calls = actionId === undefined ? listAffected(state, session) : findNamed(state, session, actionId);
  if (calls === undefined) return { status: 'refused', message: explainUnknownId(listWaiting(state, session).calls) };
  const results: WithdrawnCalls = { withdrawn: [], tooLate: [], continuing: [] };
  for (const call of calls) {
    const result = isShared(state, call.action, session) ? leave(call, session) : endForAgent(call.action, reason);
    results[result].push(describeForSession(call, session));
  }
  const { calls: waiting } = listWaiting(state, session);
  const stillOpen = waiting.filter(
    ({ tool, status }) => status !== 'running' && results.withdrawn.some((each) => each.tool === tool),
  );
  return { status: 'answered', ...results, message: explainWithdrawal(results, stillOpen) };
}

/** Leaves out calls that have ended by themselves without an effect, such as rejected ones. */
function listAffected(state: State, session: string): CallOfSession[] {
  return listOpenCalls(state, session).filter(({ action, due }) => {
    if (due?.ownEnd !== undefined) return due.ownEnd.status === 'left';
    return mayGoOn(action) || mayHaveRun(action) || action.isWithdrawnByAgent === true;
  });
}

function findNamed(state: State, session: string, id: string): CallOfSession[] | undefined {
  const named = state.actions.find((each) => each.id === id);
  if (named === undefined) return undefined;
  const action = findCurrent(named);
  const due = state.findDue(action, session);
  const hasJoined = due !== undefined || action.waiters.has(session);
  return hasJoined || isOwner(named, session) || isOwner(action, session) ? [{ action, due }] : undefined;
}

/** Sessions share an action through their key. It stays open until the last of them has withdrawn. */
export function isShared(state: State, action: Action, session: string): boolean {
  const dueCalls = state.listDue().filter((due) => due.action === action && due.ownEnd === undefined);
  const sessions = [...listWaiters(action), ...dueCalls.map(({ call }) => call.session)];
  return mayGoOn(action) && sessions.some((each) => each !== session);
}

function leave({ action, due }: CallOfSession, session: string): 'continuing' {
  action.waiters.set(session, false);
  if (due !== undefined) due.ownEnd ??= { status: 'left' };
  return 'continuing';
}

/** Ends an action that hasn't started. One that has gets no further attempt. */
function endForAgent(action: Action, reason: string | undefined): 'withdrawn' | 'tooLate' {
  const result = mayHaveRun(action) ? 'tooLate' : 'withdrawn';
  if (!mayGoOn(action)) return result;
  action.isWithdrawnByAgent = true;
  if (result === 'tooLate') return result;

  action.isInterrupted = false;
  action.status = 'withdrawn';
  action.error = `Withdrawn by agent ${TESTER}${reason === undefined ? '.' : `: ${JSON.stringify(reason)}`}`;
  return result;
}
