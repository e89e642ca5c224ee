import type { CallAnswer, ToolCall } from '../../../src/contract/call/call.ts';
import {
  getMoment,
  isEqualCall,
  isPoll,
  isReplaceable,
  isSame,
  isUnclaimed,
  listEqual,
  listWaiters,
  type Action,
} from './actions.ts';
import { describeLeft, NOT_DUE, OTHER_CALL } from './answers.ts';
import { findAction } from './find-action.ts';
import { passGate } from './gate.ts';
import { findInterrupted } from './retry.ts';
import type { DueCall, State } from './state.ts';
import { isShared } from './withdraw.ts';

/** Answers a call that the agent makes itself, and records what that means for pollers. */
export function answerAgent(state: State, call: ToolCall, joined: Action | undefined): CallAnswer {
  const found = findAction(state.actions, call, { joined });
  if (found !== undefined && isPoll(call) && isUnclaimed(found) && found.waiters.get(call.session) === false)
    return describeLeft(found);
  const answer = passGate(state, call, { found, joined, interrupted: findInterrupted(state.actions, call) });
  const action = state.actions.find(({ id }) => id === answer.id);
  if (action !== undefined && answer.status === 'waiting' && answer.waitsFor !== 'call')
    recordWait(state, call, action);
  const readsEnd = ['done', 'unknown', 'failed', 'rejected'].includes(answer.status) && action === found;
  if (found !== undefined && call.attempt !== undefined && (readsEnd || found.status === 'denied'))
    state.markRead(found, call.session);
  if (answer.status === 'denied' && call.attempt !== undefined) {
    // The denial has left these as they were: one that was interrupted, and that of another session.
    const isLeft = (each: Action): boolean =>
      isReplaceable(each) ? isSame(each.call.input, call.input) : call.key !== undefined && isUnclaimed(each);
    for (const left of listEqual(state.actions, call).filter(isLeft)) {
      dropKeptApproval(state, left, call.session);
      state.markRead(left, call.session);
    }
  }
  return answer;
}

/** A session that waits must be on record, so that another one's withdrawal leaves a shared action open. */
function recordWait(state: State, call: ToolCall, action: Action): void {
  if (call.later === true) return state.addDue(action, call, getMoment());
  if (!isPoll(call) && !listWaiters(action).includes(call.session)) action.waiters.set(call.session, call);
}

/** Answers the call of a poller. It gets only the due action, or one that takes its place. */
export function answerPoller(state: State, call: ToolCall, joined: Action | undefined): CallAnswer {
  const due = state.dueCalls.get(call.dueId ?? '');
  if (due === undefined) return NOT_DUE;
  const isDueCall =
    due.call.session === call.session && due.call.tool === call.tool && due.action.call.key === call.key;
  if (!isDueCall || !isSame(due.call.input, call.input)) return OTHER_CALL;
  if (due.ownEnd !== undefined) return NOT_DUE;

  const interrupted = isReplaceable(due.action) ? due.action : undefined;
  const found = findAction(state.actions, call, { joined, own: interrupted === undefined ? due.action : undefined });
  const answer = passGate(state, call, { found, joined, interrupted });
  const isRefused = answer.status === 'conflict' || (answer.status === 'denied' && found?.status !== 'denied');
  if (isRefused) {
    due.ownEnd = { status: answer.status === 'denied' ? 'denied' : 'failed', message: answer.message };
    dropKeptApproval(state, due.action, call.session);
  } else if (found !== undefined && takesPlaceOf(due, found, call)) follow(state, due, found);
  return answer;
}

/** The user is told that the call has ended, so a duplicate must not run with the approval of its last attempt. */
function dropKeptApproval(state: State, action: Action, session: string): void {
  if (!isReplaceable(action) || isShared(state, action, session)) return;
  action.isInterrupted = false;
  action.status = 'denied';
}

function takesPlaceOf(due: DueCall, other: Action, call: ToolCall): boolean {
  if (other === due.action || other.isReplaced === true) return false;
  return isEqualCall(other.call, call) || other.status === 'done';
}

/** Makes a due call wait for an action that has executed the same arguments, whose outcome is then its own. */
function follow(state: State, due: DueCall, action: Action): void {
  if (isUnclaimed(due.action)) state.withdraw(due.action, `Action ${action.id} has executed the same arguments.`);
  if (state.findDue(action, due.call.session) === undefined) due.action = action;
  else state.dueCalls.delete(due.id);
}
