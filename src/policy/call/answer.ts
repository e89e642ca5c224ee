import { ensureEndPunctuation } from '../../values/plain-text.ts';
import type { CallAnswer } from '../../contract/call/call.ts';
import type { Json } from '../../contract/json.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { truncate } from '../../contract/text.ts';
import { listRejecters } from '../approval/earlier-rejection.ts';
import { isErased, REMOVED } from '../retention.ts';
import { findEdits, getArguments, getTool, type CallRequest } from './call-request.ts';
import { getCallStatus } from './call-status.ts';
import { isRejectedByPeople } from './choose-call.ts';

const AGAIN = 'Continue with other work, and make exactly the same call again later.';
const LATER = {
  person: 'It runs by itself if it is approved. Tell the user so, and do not call it again.',
  limit: 'It runs by itself as soon as it may. Tell the user so, and do not call it again.',
} as const;
const AFTER_UNKNOWN =
  'It may have had an effect, so it is not repeated until a person has checked. If the error plainly refuses the call, correct the arguments or tell the user. Otherwise do not try to do the same in another way.';

export const NO_CONTEXT = {
  status: 'failed',
  message:
    'Not executed: the facts for checking this call could not be looked up. Check that the arguments name something that exists. If they do, make the same call again later, or tell the user. Do not try to do the same in another way.',
} as const satisfies CallAnswer;

export const NOT_DUE = {
  status: 'failed',
  message: 'Not executed: this call is no longer due.',
} as const satisfies CallAnswer;

/** What the answer to a call depends on, besides its action. */
export interface CallReader {
  readonly callId: string;
  readonly isLater?: boolean | undefined;
  /** Replaces the stored note about possible repeats, which may be outdated. */
  readonly note?: string | undefined;
}

/** Returns how an action stands, for a call that does not claim it. `result` is the stored result of its tool. */
export function describeCall(request: CallRequest, reader: CallReader, result?: Json): CallAnswer {
  const { callId } = reader;
  const { requestId: id, draft } = request;
  const action = { id, ...omitUndefined({ edits: findEdits(draft) }) };
  const error = explainActionEnd(request);
  if (getCallStatus(request) === 'rejected') {
    const message = joinSentences(
      `Not executed: ${error}`,
      draft.call.note,
      'Do not try to do the same in another way.',
    );
    return { status: 'rejected', id, message };
  }
  switch (draft.status) {
    case 'pending':
      return request.question === undefined
        ? describeWait(request, reader, 'person', `no worker of Mandate has opened request ${id}.`)
        : describeWait(request, reader, 'person', `request ${id} waits for approval.`);
    case 'approved':
      return draft.deferred === undefined || draft.deferred.untilMs <= Date.now()
        ? { status: 'ready', ...action }
        : describeWait(request, reader, 'limit', draft.deferred.reason);
    case 'executing':
      return {
        status: 'waiting',
        ...action,
        message: `An equal call is running as action ${id}. ${AGAIN}`,
        waitsFor: 'call',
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

/** Returns the answer to a call that waits for people, a limit or a pause. */
export function describeWait(
  { requestId: id, draft }: CallRequest,
  { isLater, note = draft.call.note }: CallReader,
  waitsFor: keyof typeof LATER,
  cause: string,
): CallAnswer {
  const advice = isLater === true ? LATER[waitsFor] : AGAIN;
  const message = joinSentences(`Not executed yet: ${ensureEndPunctuation(cause)}`, note, advice);
  const details = omitUndefined({ edits: findEdits(draft), warning: draft.call.warning });
  return { status: 'waiting', id, ...details, waitsFor, message };
}

/** Returns why an action has ended without a result, as whole sentences. */
export function explainActionEnd(request: CallRequest): string {
  const { error = '' } = request.draft;
  return ensureEndPunctuation(error === REMOVED ? explainErasedError(request) : error);
}

function joinSentences(...sentences: readonly (string | undefined)[]): string {
  return sentences.filter((each) => each !== undefined).join(' ');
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
  return `A person (${settledBy}) has confirmed that this call took effect${typeof reason === 'string' ? `: ${ensureEndPunctuation(reason)}` : '.'}`;
}
