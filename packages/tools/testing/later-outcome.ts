import type { LaterOutcome } from '../../../src/contract/call/due.ts';
import { findChanges, getArguments, getSession } from './actions.ts';
import { ERRORS, TESTER } from './answers.ts';
import type { Correction } from './corrections.ts';
import { adviseOnRejection, askForCorrection, endSentence, nameCall, TELL_FAILURE } from './messages.ts';
import { REQUESTED_ELSEWHERE, TELL_DONE_ELSEWHERE } from './other-session.ts';
import type { DueCall } from './state.ts';

export type Ending = LaterOutcome['status'];

/** What has happened to a call, and what to tell the user. */
type Wording = readonly [state: string, advice?: string];

export function toOutcome(due: DueCall, status: Ending, correction: Correction | undefined): LaterOutcome {
  const { action, firstActionId } = due;
  const { session, tool, input, callId = '' } = due.call;
  const changes = findChanges(input, getArguments(action));
  const mayRead = due.ownEnd === undefined && getSession(action) === session;
  const edits = mayRead ? changes : undefined;
  const result = mayRead ? action.result : undefined;
  const error = mayRead && (action.status === 'failed' || action.status === 'unknown') ? action.error : undefined;
  const isWithdrawn = (status === 'failed' && wasWithdrawn(due)) || undefined;
  const requestedChanges = mayRead ? correction?.guidance : undefined;

  const [state, advice] = describeEnding(due, status, correction);
  // The server shortens long edits to the parts that differ.
  const changed = edits && `An approver changed these arguments: ${JSON.stringify(edits)}.`;
  const summary = [state, changed, advice].filter((each) => each !== undefined).join(' ');
  const message = typeof result === 'string' ? `${summary} Result: ${result.slice(0, 2_000)}` : summary;
  const outcome = { id: `${due.id}/${action.id}/${status}`, status, actionId: action.id, session, tool, callId, input };
  return {
    ...outcome,
    firstActionId,
    message,
    summary,
    edits,
    result,
    error,
    isWithdrawn,
    requestedChanges,
  } as LaterOutcome;
}

function wasWithdrawn({ ownEnd, action }: DueCall): boolean {
  return ownEnd === undefined ? action.isWithdrawnByAgent === true : ownEnd.status === 'left';
}

/** Describes the end of an action that a session only shares through its key. */
function describeEndElsewhere(call: string, status: Ending): Wording | undefined {
  if (status === 'done')
    return [`Already ran: ${call} was not run a second time. ${REQUESTED_ELSEWHERE}`, TELL_DONE_ELSEWHERE];
  if (status === 'rejected')
    return [`Not done: ${call} was declined. ${REQUESTED_ELSEWHERE}`, adviseOnRejection(undefined)];
  if (status === 'denied' || status === 'failed')
    return [`Not done: ${call} had no effect. ${REQUESTED_ELSEWHERE}`, TELL_FAILURE];
  return undefined;
}

function describeEnding(due: DueCall, status: Ending, correction: Correction | undefined): Wording {
  const { ownEnd, action } = due;
  const call = nameCall(due.call);
  if (ownEnd?.status === 'left' && action.status !== 'withdrawn')
    return [
      `Not cancelled: this conversation no longer waits for ${call}, but the same was requested elsewhere.`,
      'Tell the user that it may still be done, unless you already have.',
    ];
  if (ownEnd !== undefined && ownEnd.status !== 'left')
    return [`Not done: ${call} did not run.`, ownEnd.message.replace(/^Not done[.:] /, '')];
  const isWithheld = getSession(action) !== due.call.session && !(status === 'failed' && wasWithdrawn(due));
  const withheld = isWithheld ? describeEndElsewhere(call, status) : undefined;
  if (withheld !== undefined) return withheld;

  const error = endSentence(action.error ?? '');
  switch (status) {
    case 'done':
      return [`Finished: ${call} has run.`, 'Tell the user what came of it, and do not repeat the call.'];
    case 'unknown':
      return [
        `Outcome unknown: ${call} was started, and may or may not have taken effect. A person will check.`,
        'Tell the user only that it is being checked, and do not repeat the call.',
      ];
    case 'expired': {
      const isUndecided = action.error === ERRORS.undecided;
      const cause = isUndecided ? 'nobody reviewed it before the deadline' : 'it expired before it could run';
      return [`Not done: ${call} was dropped, because ${cause}.`, TELL_FAILURE];
    }
    case 'rejected':
      if (correction !== undefined) return [askForCorrection(correction, call)];
      return [`Not done: ${call} was declined. ${error}`, adviseOnRejection(action.earlier)];
    case 'denied':
      return [`Not done: ${call} did not run. Rule ${TESTER} now denies this call: ${error}`, TELL_FAILURE];
    case 'failed':
      if (wasWithdrawn(due))
        return [
          `Not done: ${call} was withdrawn. This does not affect any call made since.`,
          'Tell the user that it was cancelled, unless you already have.',
        ];
      if (action.isSuperseded === true)
        return [
          `Replaced: ${call} did not run as first requested, because its facts changed.`,
          'A newer request took its place and has its own result. Tell the user only what you know of that one.',
        ];
      if (action.status === 'failed') return [`Not done: ${call} has failed, and had no effect.`, TELL_FAILURE];
      return [`Not done: ${call} did not run. ${error}`, TELL_FAILURE];
  }
}
