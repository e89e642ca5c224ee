import type { CallAnswer } from '../../contract/call/call.ts';
import type { Json } from '../../contract/json.ts';
import { omitUndefined } from '../../contract/omit-undefined.ts';
import { truncate } from '../../contract/text.ts';
import { listRejecters } from '../approval/earlier-rejection.ts';
import { isErased, REMOVED } from '../retention.ts';
import { findEdits, getArguments, getTool, type CallRequest } from './call-request.ts';
import { getCallStatus } from './call-status.ts';
import { isRejectedByPeople } from './choose-call.ts';

const AGAIN = 'Continue with other work, and make exactly the same call again later.';
const AFTER_UNKNOWN =
  'It may have had an effect, so it is not repeated until a person has checked. If the error plainly refuses the call, correct the arguments or tell the user. Otherwise do not try to do the same in another way.';

export const NO_CONTEXT = {
  status: 'failed',
  message:
    'Not executed: the facts for checking this call could not be looked up. Check that the arguments name something that exists. If they do, make the same call again later, or tell the user. Do not try to do the same in another way.',
} as const satisfies CallAnswer;

/** Returns how an action stands, for a call that does not claim it. `result` is the stored result of its tool. */
export function describeCall(request: CallRequest, callId: string, result?: Json): CallAnswer {
  const { requestId: id, draft } = request;
  const action = { id, ...omitUndefined({ edits: findEdits(draft) }) };
  const wait = (why: string): CallAnswer => ({ status: 'waiting', ...action, message: `${why} ${AGAIN}` });
  const error = endSentence(draft.error === REMOVED ? explainErasedError(request) : (draft.error ?? ''));
  if (getCallStatus(request) === 'rejected')
    return { status: 'rejected', id, message: `Not executed: ${error} Do not try to do the same in another way.` };
  switch (draft.status) {
    case 'pending':
      return request.question === undefined
        ? wait(`Not executed yet: no worker of Mandate has opened request ${id}.`)
        : wait(`Not executed yet: request ${id} waits for approval.`);
    case 'approved':
      return draft.deferred === undefined || draft.deferred.untilMs <= Date.now()
        ? { status: 'ready', ...action }
        : wait(`Not executed yet: ${endSentence(draft.deferred.reason)}`);
    case 'executing':
      return {
        status: 'waiting',
        ...action,
        message: `An equal call is running as action ${id}. ${AGAIN}`,
        isRunning: true,
      };
    case 'needs_reconciliation':
      return {
        status: 'unknown',
        ...action,
        error: draft.error ?? '',
        message: `It is not known whether this call took effect (action ${id}): ${error} ${AFTER_UNKNOWN}`,
      };
    case 'completed':
      return {
        status: 'done',
        ...action,
        at: new Date(draft.begunAtMs ?? request.createdAtMs).toISOString(),
        isReplay: callId !== '' && draft.call.callId === callId,
        ...(result === undefined ? { message: explainMissingResult(request) } : { result }),
      };
    case 'completed_with_error':
      return {
        status: 'failed',
        id,
        message: `This call did not take effect: ${error} You may call it again.`,
        error: draft.error ?? '',
      };
    case 'rejected':
    case 'expired':
    case 'cancelled':
    case 'verify_failed':
    case 'terminal_unrecoverable':
      return { status: 'failed', id, message: `Not executed: ${error}` };
  }
}

/** Returns the answer to a call whose key belongs to an action with other arguments. */
export function describeConflict({ requestId: id, draft }: CallRequest, showsArguments: boolean): CallAnswer {
  const quoted = showsArguments ? `: ${truncate(JSON.stringify(getArguments(draft)), 1_000)}` : '.';
  const its = isErased(draft.call) ? '. Retention has removed them.' : quoted;
  const state = draft.status === 'completed' ? 'was already executed' : 'was already requested';
  const message = `Not executed: ${getTool(draft)} ${state} for the same subject with other arguments (action ${id})${its}`;
  return { status: 'conflict', id, message };
}

function explainErasedError(request: CallRequest): string {
  const rejection = isRejectedByPeople(request) ? `${listRejecters(request).join(' and ')} rejected this call. ` : '';
  return `${rejection}Retention has removed the reason.`;
}

function explainMissingResult({ draft: { receipt = {}, call } }: CallRequest): string {
  if (isErased(call)) return 'This call took effect earlier, and was not repeated. Retention has removed its result.';
  const { settledBy, reason } = receipt;
  if (typeof settledBy !== 'string') return 'This call took effect. Its result was not stored.';
  return `A person (${settledBy}) has confirmed that this call took effect${typeof reason === 'string' ? `: ${endSentence(reason)}` : '.'}`;
}

function endSentence(text: string): string {
  return /[.!?]$/.test(text) ? text : `${text}.`;
}
