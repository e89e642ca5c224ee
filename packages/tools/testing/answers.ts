import type { CallAnswer, ToolCall } from '../../../src/contract/call/call.ts';
import type { Json, JsonObject } from '../../../src/contract/json.ts';
import { findChanges, getArguments, type Action } from './actions.ts';

// The sentences are the server's, because a test may show them to a real model.

/** The name of the approver and of the rule. */
export const TESTER = 'test';
const AGAIN = 'Continue with other work, and make exactly the same call again later.';
const LATER = 'It runs by itself if it is approved. Tell the user so, and do not call it again.';
const NO_OTHER_WAY = 'Do not try to do the same in another way.';

export const ERRORS = {
  undecided: 'No approver decided about the action before the deadline. Propose the action again if you still need it.',
  unused: 'The approval expired before the agent made the call again.',
  unstarted: 'The tool was not started, because its caller did not get the permission in time.',
  didNotHappen: `${TESTER} found that the action did not happen`,
};

export const NO_CONTEXT: CallAnswer = {
  status: 'failed',
  message: `Not executed: the facts for checking this call could not be looked up. Check that the arguments name something that exists. If they do, make the same call again later, or tell the user. ${NO_OTHER_WAY}`,
};

export const STOPPED: CallAnswer = { status: 'stopped', message: 'Not executed: the test has ended.' };

export const NOT_DUE: CallAnswer = { status: 'failed', message: 'Not executed: this call is no longer due.' };

export const OTHER_CALL: CallAnswer = {
  status: 'conflict',
  message:
    'Not executed: this is not the call that was approved. Its session, tool, arguments or key have changed since it was made.',
};

/** Returns how an action stands, for a call that does not claim it. */
export function describeAction(action: Action, call: ToolCall, note = action.note): CallAnswer {
  const { id, warning, error = '' } = action;
  const noted = note === undefined ? '' : `${note} `;
  const edits = call.key === undefined ? findChanges(call.input, getArguments(action)) : action.edits;
  const named = { id, ...(edits && { edits }) };
  switch (action.status) {
    case 'waiting': {
      const message = `Not executed yet: request ${id} waits for approval. ${noted}${call.later === true ? LATER : AGAIN}`;
      return { status: 'waiting', ...named, ...(warning && { warning }), message, waitsFor: 'person' };
    }
    case 'approved':
      return { status: 'ready', ...named };
    case 'running': {
      const message = `An equal call is running as action ${id}. ${AGAIN}`;
      return { status: 'waiting', ...named, message, waitsFor: 'call', isRunning: true };
    }
    case 'unknown': {
      const message = `It is not known whether this call took effect (action ${id}): ${endSentence(error)} It may have had an effect, so it is not repeated until a person has checked. If the error plainly refuses the call, correct the arguments or tell the user. Otherwise do not try to do the same in another way.`;
      return { status: 'unknown', ...named, error, message };
    }
    case 'done': {
      const isReplay = action.callId === call.callId;
      return { status: 'done', ...named, at: action.ranAt ?? '', isReplay, ...describeResult(action) };
    }
    case 'failed': {
      const message = `This call did not take effect: ${endSentence(error)} You may call it again.`;
      return { status: 'failed', id, error, message };
    }
    case 'rejected':
      return { status: 'rejected', id, message: `Not executed: ${endSentence(error)} ${noted}${NO_OTHER_WAY}` };
    default:
      return { status: 'failed', id, message: `Not executed: ${endSentence(error)}` };
  }
}

function describeResult({ result, isSettled }: Action): { result: Json } | { message: string } {
  if (result !== undefined) return { result };
  if (isSettled === true) return { message: `A person (${TESTER}) has confirmed that this call took effect.` };
  return { message: 'This call took effect. Its result was not stored.' };
}

export function describeDenial(because: string, edits: JsonObject | undefined): CallAnswer {
  const changed = edits === undefined ? '' : `An approver changed these arguments: ${JSON.stringify(edits)}. `;
  const advice = `Nothing was executed. If the call has a mistake, correct it. ${NO_OTHER_WAY}`;
  return { status: 'denied', message: `${changed}Denied by rule ${TESTER}: ${endSentence(because)} ${advice}` };
}

export function describeConflict(action: Action, showsArguments: boolean): CallAnswer {
  const { id, call, status } = action;
  const state = status === 'done' ? 'was already executed' : 'was already requested';
  const quoted = showsArguments ? `: ${JSON.stringify(getArguments(action)).slice(0, 1_000)}` : '.';
  const message = `Not executed: ${call.tool} ${state} for the same subject with other arguments (action ${id})${quoted}`;
  return { status: 'conflict', id, message };
}

export function describeWatchedKey({ call, ranAt }: Action): CallAnswer {
  const message = `Not executed: ${call.tool} was already executed for the same subject at ${ranAt}. Its arguments and its result are not available.`;
  return { status: 'conflict', message };
}

export function endSentence(text: string): string {
  return /[.!?]$/.test(text) ? text : `${text}.`;
}
