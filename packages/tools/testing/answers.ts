import type { CallAnswer, ToolCall } from '../../../src/contract/call/call.ts';
import type { Json, JsonObject } from '../../../src/contract/json.ts';
import { findChanges, getArguments, hasEndedWithdrawn, type Action, type EarlierCall } from './actions.ts';
import type { Correction } from './corrections.ts';
import {
  adviseOnRejection,
  askForCorrection,
  endSentence,
  explainRetryDelay,
  explainReview,
  explainRunning,
  explainTurn,
  explainUnknownOutcome,
  NO_OTHER_WAY,
  TELL_FAILURE,
  TELL_NOT_REPEATED,
} from './messages.ts';

/** The name of the approver and of the rule. */
export const TESTER = 'test';

export const ERRORS = {
  undecided: 'No approver decided about the action before the deadline. Propose the action again if you still need it.',
  unused: 'The approval expired before the agent made the call again.',
  unstarted: 'The tool was not started, because its caller did not get the permission in time.',
  didNotHappen: `${TESTER} found that the action did not happen`,
};

export const NO_CONTEXT: CallAnswer = {
  status: 'failed',
  message: `Not done: the facts for checking this call could not be looked up. Check that the arguments name something that exists. If they do, make the same call again later, or tell the user that it cannot be done right now, and ${NO_OTHER_WAY}`,
};

export const STOPPED: CallAnswer = { status: 'stopped', message: 'Not done: the test has ended.' };

export const NOT_DUE: CallAnswer = { status: 'failed', message: 'Not done: this call is no longer due.' };

export const OTHER_CALL: CallAnswer = {
  status: 'conflict',
  message: 'Not done: the session, tool, arguments or key of this call have changed since it was made.',
};

const WITHDRAWN =
  'Not done: this call was withdrawn. Tell the user that it was cancelled. Make the call again only if they have asked for it again since.';

/** Returns how an action stands, for a call that does not claim it. */
export function describeAction(action: Action, call: ToolCall): CallAnswer {
  const { id, error = '' } = action;
  const named = nameAction(action, call);
  const cause = endSentence(error);
  if (hasEndedWithdrawn(action)) return { status: 'failed', id, message: WITHDRAWN };
  switch (action.status) {
    case 'waiting':
      return describeReview(action, call, action.earlier);
    case 'approved':
      return { status: 'ready', ...named };
    case 'running':
      return { status: 'waiting', ...named, message: explainRunning(id), waitsFor: 'call' };
    case 'unknown':
      return { status: 'unknown', ...named, error, message: explainUnknownOutcome(id, cause) };
    case 'done': {
      const isReplay = action.callId === call.callId;
      return { status: 'done', ...named, at: action.ranAt ?? '', isReplay, ...describeResult(action) };
    }
    case 'failed': {
      const message = `Not done: ${cause} You may make the call again. Otherwise tell the user that it could not be done.`;
      return { status: 'failed', id, error, message };
    }
    case 'rejected':
      return { status: 'rejected', id, message: `Not done: ${cause} ${adviseOnRejection(action.earlier)}` };
    default:
      return { status: 'failed', id, message: `Not done: ${cause} ${TELL_FAILURE}` };
  }
}

export function describeSentBack({ id }: Action, correction: Correction): CallAnswer {
  return { status: 'rejected', id, message: askForCorrection(correction), requestedChanges: correction.guidance };
}

/** Returns the answer to a call that waits for the test's decision. */
export function describeReview(action: Action, call: ToolCall, earlier: EarlierCall | undefined): CallAnswer {
  const { id, warning } = action;
  const message = explainReview(id, call.later === true, earlier);
  return { status: 'waiting', ...nameAction(action, call), ...(warning && { warning }), message, waitsFor: 'person' };
}

/** Returns the answer to a call with `later` between two attempts. */
export function describeRetryDelay({ id }: Action): CallAnswer {
  return { status: 'waiting', id, waitsFor: 'limit', message: explainRetryDelay(id) };
}

export function describeTurn(action: Action, call: ToolCall): CallAnswer {
  return { status: 'waiting', ...nameAction(action, call), waitsFor: 'limit', message: explainTurn(action.id) };
}

/** Returns the answer to a call whose session has withdrawn from a shared action while it waited. */
export function describeLeft({ id }: Action): CallAnswer {
  const message =
    'Not cancelled: this conversation no longer waits for this call, but the same was requested elsewhere. Tell the user that it may still be done, unless you already have.';
  return { status: 'failed', id, message };
}

function nameAction(action: Action, call: ToolCall): { id: string; edits?: JsonObject } {
  const edits = call.key === undefined ? findChanges(call.input, getArguments(action)) : action.edits;
  return { id: action.id, ...(edits && { edits }) };
}

function describeResult({ result, isSettled }: Action): { result: Json } | { message: string } {
  if (result !== undefined) return { result };
  const opening = 'Already ran: this call ran earlier, and was not run a second time.';
  if (isSettled !== true) return { message: `${opening} Its result was not stored. ${TELL_NOT_REPEATED}` };
  const confirmed = `A person (${TESTER}) has confirmed that it took effect.`;
  return { message: `${opening} ${confirmed} Tell the user that it has already been done.` };
}

export function describeDenial(because: string, edits: JsonObject | undefined): CallAnswer {
  const changed = edits === undefined ? '' : `An approver changed these arguments: ${JSON.stringify(edits)}. `;
  const advice = `If the call has a mistake, correct it. Otherwise tell the user that it is not allowed, and ${NO_OTHER_WAY}`;
  return {
    status: 'denied',
    message: `Not done. ${changed}Denied by rule ${TESTER}: ${endSentence(because)} ${advice}`,
  };
}

export function describeConflict(action: Action, showsArguments: boolean): CallAnswer {
  const { id, call, status } = action;
  const state = status === 'done' ? 'was already completed' : 'was already requested';
  const quoted = showsArguments ? `: ${JSON.stringify(getArguments(action)).slice(0, 1_000)}.` : '.';
  const advice = `Tell the user that it ${state}, and that this call changed nothing.`;
  const message = `Not done: ${call.tool} ${state} for the same subject with other arguments${quoted} ${advice} (action ${id})`;
  return { status: 'conflict', id, message };
}

export function describeWatchedKey({ call, ranAt }: Action): CallAnswer {
  const message = `Not done again: ${call.tool} was already completed for the same subject at ${ranAt}. Its arguments and its result are not available. Tell the user that it was already completed, and that this call changed nothing.`;
  return { status: 'conflict', message };
}
