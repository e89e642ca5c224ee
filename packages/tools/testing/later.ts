import type { CallAnswer, ToolCall } from '../../../src/contract/call/call.ts';
import {
  findAction,
  getMoment,
  isEqualCall,
  isReplaceable,
  isSame,
  isUnclaimed,
  listEqual,
  listWaiters,
  type Action,
} from './actions.ts';
import { describeLeft, NO_CONTEXT, NOT_DUE, OTHER_CALL } from './answers.ts';
import { passGate } from './gate.ts';
import { findInterrupted } from './retry.ts';
import type { DueCall, State } from './state.ts';

// If the facts of a call can't be looked up, it holds up the later calls of its session for this long.
const KEEP_TURN_MS = 300_000;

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
    const isLeft = (each: Action): boolean => isReplaceable(each) || (call.key !== undefined && isUnclaimed(each));
    for (const left of listEqual(state.actions, call).filter(isLeft)) state.markRead(left, call.session);
  }
  return answer;
}

/** A session that waits must be on record, so that another one's withdrawal leaves a shared action open. */
function recordWait(state: State, call: ToolCall, action: Action): void {
  if (call.later === true) return state.addDue(action, call, getMoment());
  if (!isPoll(call) && !listWaiters(action).includes(call.session)) action.waiters.set(call.session, true);
}

/** A poll continues an earlier wait, which may have been withdrawn since. */
function isPoll({ attempt, waitSeconds }: ToolCall): boolean {
  return attempt === undefined && waitSeconds > 0;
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
  if (answer === NO_CONTEXT) due.keepsTurnUntilMs ??= Date.now() + KEEP_TURN_MS;
  const isRefused = answer.status === 'conflict' || (answer.status === 'denied' && found?.status !== 'denied');
  if (isRefused) due.ownEnd = { status: answer.status === 'denied' ? 'denied' : 'failed', message: answer.message };
  else if (found !== undefined && takesPlaceOf(due, found, call)) follow(state, due, found);
  return answer;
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
