import { ensureEndPunctuation } from '../../values/plain-text.ts';
import type { CallAnswer } from '../../contract/call/call.ts';
import type { Json } from '../../contract/json.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { truncate } from '../../contract/text.ts';
import { listRejecters } from '../approval/earlier-rejection.ts';
import { isErased, REMOVED } from '../retention.ts';
import { findEdits, getArguments, getTool, type CallRequest } from './call-request.ts';
import type { EarlierCall } from './call-state.ts';
import { getCallStatus, hasEndedWithdrawn } from './call-status.ts';
import { isRejectedByPeople } from './choose-call.ts';
import {
  adviseOnRejection,
  askForCorrection,
  explainDelay,
  explainLeft,
  explainRestoreHold,
  explainRetryDelay,
  explainReview,
  explainRunning,
  explainUnknownOutcome,
  explainUnopened,
  MAY_REPEAT,
  NO_OTHER_WAY,
  TELL_FAILURE,
  TELL_NOT_REPEATED,
  type CallCorrection,
} from './model-messages.ts';

export const NO_CONTEXT = {
  status: 'failed',
  message: `Not done: the facts for checking this call could not be looked up. Check that the arguments name something that exists. If they do, make the same call again later, or tell the user that it cannot be done right now, and ${NO_OTHER_WAY}`,
} as const satisfies CallAnswer;

export const NOT_DUE = {
  status: 'failed',
  message: 'Not done: this call is no longer due.',
} as const satisfies CallAnswer;

const WITHDRAWN =
  'Not done: this call was withdrawn. Tell the user that it was cancelled. Make the call again only if they have asked for it again since.';

/** What the answer to a call depends on, besides its action. */
export interface CallReader {
  readonly callId: string;
  readonly isLater?: boolean | undefined;
  /** Set if the call may be a duplicate. */
  readonly earlier?: EarlierCall | undefined;
}

/** Returns how an action stands, for a call that does not claim it. `result` is the stored result of its tool. */
export function describeCall(request: CallRequest, reader: CallReader, result?: Json): CallAnswer {
  const { callId, isLater, earlier } = reader;
  const { requestId: id, draft } = request;
  const action = { id, ...omitUndefined({ edits: findEdits(draft) }) };
  const error = explainActionEnd(request);
  if (getCallStatus(request) === 'rejected')
    return { status: 'rejected', id, message: `Not done: ${error} ${adviseOnRejection(earlier)}` };
  if (hasEndedWithdrawn(request)) return { status: 'failed', id, message: WITHDRAWN };
  switch (draft.status) {
    case 'pending': {
      const isOpened = request.question !== undefined;
      const message = isOpened ? explainReview({ id, isLater }, earlier) : explainUnopened({ id, isLater });
      return toWaiting(request, 'person', message);
    }
    case 'approved':
      return draft.deferred === undefined || draft.deferred.untilMs <= Date.now()
        ? { status: 'ready', ...action }
        : describeDelay(request, isLater, draft.deferred.reason);
    case 'executing':
      return { status: 'waiting', ...action, message: explainRunning(id), waitsFor: 'call' };
    case 'needs_reconciliation':
      return { status: 'unknown', ...action, error: draft.error ?? '', message: explainUnknownOutcome(id, error) };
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
        message: `Not done: ${error} ${MAY_REPEAT}`,
        error: draft.error ?? '',
      };
    case 'rejected':
    case 'expired':
    case 'cancelled':
    case 'verify_failed':
    case 'terminal_unrecoverable':
      return { status: 'failed', id, message: `Not done: ${error} ${TELL_FAILURE}` };
  }
}

export function describeSentBack({ requestId: id }: CallRequest, correction: CallCorrection): CallAnswer {
  return { status: 'rejected', id, message: askForCorrection(correction), requestedChanges: correction.guidance };
}

/** Returns the answer to a call that waits for a limit or a pause. */
export function describeDelay(request: CallRequest, isLater: boolean | undefined, cause: string): CallAnswer {
  const waiting = { id: request.requestId, isLater };
  const isHeld = request.draft.restoredFrom !== undefined;
  return toWaiting(request, 'limit', isHeld ? explainRestoreHold(waiting) : explainDelay(waiting, cause));
}

/** Returns the answer to a call whose session has withdrawn from a shared action while it waited. */
export function describeLeft({ requestId: id }: CallRequest): CallAnswer {
  return { status: 'failed', id, message: explainLeft('this call').join(' ') };
}

/** Returns the answer to a call with `later` between two attempts. */
export function describeRetryDelay({ requestId: id }: CallRequest): CallAnswer {
  return { status: 'waiting', id, waitsFor: 'limit', message: explainRetryDelay(id) };
}

function toWaiting({ requestId: id, draft }: CallRequest, waitsFor: 'person' | 'limit', message: string): CallAnswer {
  const details = omitUndefined({ edits: findEdits(draft), warning: draft.call.warning });
  return { status: 'waiting', id, ...details, waitsFor, message };
}

/** Returns why an action has ended without a result, as whole sentences. */
export function explainActionEnd(request: CallRequest): string {
  const { error = '' } = request.draft;
  return ensureEndPunctuation(isErased(request.draft.call) && error === REMOVED ? explainErasedError(request) : error);
}

/** Returns the answer to a call whose key belongs to an action with other arguments. */
export function describeConflict({ requestId: id, draft }: CallRequest, showsArguments: boolean): CallAnswer {
  const quoted = showsArguments ? `: ${truncate(JSON.stringify(getArguments(draft)), 1_000)}.` : '.';
  const its = isErased(draft.call) ? '. Retention has removed them.' : quoted;
  const state = draft.status === 'completed' ? 'was already completed' : 'was already requested';
  const advice = `Tell the user that it ${state}, and that this call changed nothing.`;
  const message = `Not done: ${getTool(draft)} ${state} for the same subject with other arguments${its} ${advice} (action ${id})`;
  return { status: 'conflict', id, message };
}

function explainErasedError(request: CallRequest): string {
  const rejection = isRejectedByPeople(request) ? `${listRejecters(request).join(' and ')} rejected this call. ` : '';
  return `${rejection}Retention has removed the reason.`;
}

function explainMissingResult({ draft: { receipt = {}, call } }: CallRequest): string {
  const opening = 'Already ran: this call ran earlier, and was not run a second time.';
  if (isErased(call)) return `${opening} Retention has removed its result. ${TELL_NOT_REPEATED}`;
  const { settledBy, reason } = receipt;
  if (typeof settledBy !== 'string') return `${opening} Its result was not stored. ${TELL_NOT_REPEATED}`;
  const why = typeof reason === 'string' ? `: ${ensureEndPunctuation(reason)}` : '.';
  return `${opening} A person (${settledBy}) has confirmed that it took effect${why} Tell the user that it has already been done.`;
}
