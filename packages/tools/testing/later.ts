import { randomUUID } from 'node:crypto';
import type { CallAnswer, ToolCall } from '../../../src/contract/call/call.ts';
import { findAction, isEqualCall, isSame, isUnclaimed, listEqual, type Action } from './actions.ts';
import { NOT_DUE, OTHER_CALL } from './answers.ts';
import { passGate } from './gate.ts';
import type { DueCall, State } from './state.ts';

/** Answers a call that the agent makes itself, and records what that means for pollers. */
export function answerAgent(state: State, call: ToolCall, joined: Action | undefined): CallAnswer {
  const found = findAction(state.actions, call, { joined });
  const answer = passGate(state, call, found, joined);
  const action = state.actions.find(({ id }) => id === answer.id);
  if (action?.status === 'waiting' && answer.status === 'waiting' && call.later === true) {
    const id = state.findDue(action, call.session)?.id ?? randomUUID();
    const known = state.dueCalls.get(id);
    if (known === undefined || known.refusal !== undefined) state.dueCalls.set(id, { id, call, action });
  }
  const readsEnd = ['done', 'unknown', 'failed', 'rejected'].includes(answer.status) && action === found;
  if (found !== undefined && call.attempt !== undefined && (readsEnd || found.status === 'denied'))
    state.markRead(found, call.session);
  if (answer.status === 'denied' && call.attempt !== undefined) {
    // The denial has left these as they were: one whose claim was given back, and that of another session.
    const isLeft = (each: Action): boolean =>
      each.isGivenBack === true || (call.key !== undefined && isUnclaimed(each));
    for (const left of listEqual(state.actions, call).filter(isLeft)) state.markRead(left, call.session);
  }
  return answer;
}

/** Answers the call of a poller. It gets only the due action, or one that takes its place. */
export function answerPoller(state: State, call: ToolCall, joined: Action | undefined): CallAnswer {
  const due = state.dueCalls.get(call.dueId ?? '');
  if (due === undefined) return NOT_DUE;
  const isDueCall = isEqualCall(due.call, call) && due.call.session === call.session;
  if (!isDueCall || !isSame(due.call.input, call.input)) return OTHER_CALL;
  if (due.refusal !== undefined) return NOT_DUE;

  const own = due.action.isGivenBack === true ? undefined : due.action;
  const found = findAction(state.actions, call, { joined, own });
  const answer = passGate(state, call, found, joined);
  const isRefused = answer.status === 'conflict' || (answer.status === 'denied' && found?.status !== 'denied');
  if (isRefused) due.refusal = { status: answer.status === 'denied' ? 'denied' : 'failed', message: answer.message };
  else if (found !== undefined && takesPlaceOf(due, found)) follow(state, due, found);
  return answer;
}

function takesPlaceOf(due: DueCall, other: Action): boolean {
  if (other === due.action || other.isReplaced === true) return false;
  return isEqualCall(other.call, due.call) || other.status === 'done';
}

/** Makes a due call wait for an action that has executed the same arguments, whose outcome is then its own. */
function follow(state: State, due: DueCall, action: Action): void {
  if (isUnclaimed(due.action)) state.withdraw(due.action, `Action ${action.id} has executed the same arguments.`);
  if (state.findDue(action, due.call.session) === undefined) due.action = action;
  else state.dueCalls.delete(due.id);
}
