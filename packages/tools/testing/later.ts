import { randomUUID } from 'node:crypto';
import type { CallAnswer, ToolCall } from '../../../src/contract/call/call.ts';
import { findAction, isEqualCall, isSame, isUnclaimed, type Action } from './actions.ts';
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
  else if (found !== undefined && found.isReplaced !== true && found !== due.action) follow(state, due, found);
  return answer;
}

/** Makes a due call wait for an action that has executed the same arguments, whose outcome is then its own. */
function follow(state: State, due: DueCall, action: Action): void {
  if (isUnclaimed(due.action)) state.withdraw(due.action, `Action ${action.id} has executed the same arguments.`);
  if (state.findDue(action, due.call.session) === undefined) due.action = action;
  else state.dueCalls.delete(due.id);
}
