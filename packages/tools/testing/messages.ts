import type { SessionCall, WithdrawnCalls } from '../../../src/contract/call/waiting.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import type { EarlierCall } from './actions.ts';
import type { Correction } from './corrections.ts';

// The sentences are the server's, because a test may show them to a real model.

const MAX_LISTED_CALLS = 20;

const PROMISE_NOTHING = 'and promise nothing until you are told the result.';
const SECOND_IS_CHECKED = 'a person will check whether a second one was meant.';
const MAY_BE_OUTDATED = 'The same call ran earlier in this conversation, but its result may no longer apply.';
const NO_REPEAT = 'Do not repeat the call.';
const REPEAT = 'Continue with other work, and make exactly the same call again later.';
const REPEAT_IF_MEANT = 'Only if a second one was meant, make exactly the same call again later.';

export const NO_OTHER_WAY = 'do not try to do the same in another way.';
export const TELL_NOT_REPEATED =
  'Tell the user that it was not repeated, and only what you know of its earlier result.';
export const TELL_FAILURE = 'Tell the user that it could not be done.';

const REVIEWS: Readonly<Record<EarlierCall | 'first', string>> = {
  first: `Pending review. Nothing has been done yet. A person will review this and may decline it. Tell the user only that it is under review, ${PROMISE_NOTHING}`,
  done: `Already ran: the same call ran earlier in this conversation. It was not run a second time; ${SECOND_IS_CHECKED} ${TELL_NOT_REPEATED}`,
  running: `In progress: the same call was started earlier in this conversation, and has not finished. It was not started a second time; ${SECOND_IS_CHECKED} Tell the user only that it is in progress, ${PROMISE_NOTHING}`,
  unknown: `Outcome unknown: the same call was started earlier in this conversation, and may or may not have been done. It was not started a second time; ${SECOND_IS_CHECKED} Tell the user only that it is being checked, ${PROMISE_NOTHING}`,
  open: `Still pending. Nothing has been done yet. The same call was made earlier in this conversation, and ${SECOND_IS_CHECKED} Tell the user only that it is still pending, ${PROMISE_NOTHING}`,
  rejected: `Pending review. Nothing has been done. A person declined the same call earlier in this conversation, and may decline it again. Tell the user only that it is under review again, ${PROMISE_NOTHING}`,
  outdated: `Pending review. Nothing has been done this time. ${MAY_BE_OUTDATED} A person will check whether it should run again. Tell the user only that it is under review, ${PROMISE_NOTHING}`,
};

export function explainReview(id: string, isLater: boolean, earlier: EarlierCall | undefined): string {
  const repeat = earlier === undefined || earlier === 'rejected' ? REPEAT : REPEAT_IF_MEANT;
  return `${REVIEWS[earlier ?? 'first']} ${isLater ? NO_REPEAT : repeat} (request ${id})`;
}

export function explainRetryDelay(id: string): string {
  return `Delayed. Nothing has been done yet, because of a temporary failure. It will be tried again automatically. Tell the user only that it is delayed, ${PROMISE_NOTHING} ${NO_REPEAT} (action ${id})`;
}

export function explainTurn(id: string): string {
  return `Delayed. Nothing has been done yet: an earlier call of this conversation has to finish first. It will be tried again automatically. Tell the user only that it is delayed, ${PROMISE_NOTHING} ${NO_REPEAT} (action ${id})`;
}

export function explainRunning(id: string): string {
  return `In progress: the same call is already running, and was not started a second time. Tell the user only that it is in progress, ${PROMISE_NOTHING} ${REPEAT} (action ${id})`;
}

export function explainBusyTool(id: string): string {
  return `Not done yet, because another call of this tool is still running. Make exactly the same call again. (action ${id})`;
}

export function explainUnknownOutcome(id: string, error: string): string {
  return `Outcome unknown. This may or may not have been done: ${error} It will not be repeated until a person has checked. If the error plainly refuses the call, correct the arguments or tell the user what it says. Otherwise tell the user only that it is being checked, and ${NO_OTHER_WAY} (action ${id})`;
}

/** Says what to tell the user about a rejection. That of a duplicate doesn't undo the first call. */
export function adviseOnRejection(earlier: EarlierCall | undefined): string {
  if (earlier === undefined || earlier === 'rejected') return `Tell the user that it was declined, and ${NO_OTHER_WAY}`;
  if (earlier === 'outdated')
    return `${MAY_BE_OUTDATED} Tell the user that it was declined this time, and ${NO_OTHER_WAY}`;
  const first = earlier === 'done' ? 'The earlier one has run.' : 'This does not affect the earlier one.';
  return `The same call was made earlier in this conversation. ${first} Tell the user that only the second one was declined, and ${NO_OTHER_WAY}`;
}

export function askForCorrection({ guidance, tool, mayBeMade }: Correction, call?: string): string {
  const request = `A reviewer asked for changes${call === undefined ? '' : ` to ${call}`}: ${endSentence(guidance)}`;
  if (!mayBeMade) return `Not done yet. ${request} Call ${tool} again now, with those changes.`;
  return `This version was not done. ${request} If you have already made the corrected call, do not make another. Otherwise call ${tool} again now, with those changes.`;
}

export function endSentence(text: string): string {
  return /[.!?]$/.test(text) ? text : `${text}.`;
}

/** Returns, for example, `the call refund {"amount":900}`. */
export function nameCall({ tool, input = {} }: { tool: string; input?: JsonObject | undefined }): string {
  return Object.keys(input).length > 0 ? `the call ${tool} ${JSON.stringify(input).slice(0, 500)}` : `the call ${tool}`;
}

/** Explains what a withdrawal has achieved. The bad news comes first. */
export function explainWithdrawal(
  { withdrawn, tooLate, continuing }: WithdrawnCalls,
  stillOpen: readonly SessionCall[],
): string {
  const sentences = [
    ...tooLate.map((each) => `Too late to cancel: ${nameCall(each)} has already run, or is running.`),
    ...continuing.map(
      (each) => `Not cancelled: ${nameCall(each)} was also requested elsewhere, and may still be done.`,
    ),
    ...withdrawn.map((each) => `Cancelled: ${nameCall(each)} was not done, and will not be.`),
  ];
  if (sentences.length === 0)
    return 'Nothing was cancelled, because no call is waiting. Tell the user that there was nothing to cancel.';
  const isComplete = withdrawn.length === sentences.length;
  sentences.push(...stillOpen.map((each) => `Still open: ${nameCall(each)} was not withdrawn, and may still be done.`));
  const rest = stillOpen.length === 0 ? '' : ', and what is still open';
  const advice = isComplete
    ? `Tell the user that it is cancelled${rest}.`
    : 'Tell the user what could not be cancelled, and do not make another call in its place.';
  return [...sentences, advice].join(' ');
}

export function explainUnknownId(waiting: readonly SessionCall[]): string {
  const opening = 'Nothing was cancelled: this conversation has no call with that ID';
  if (waiting.length === 0) return `${opening}, and no call is waiting. Tell the user that nothing was cancelled.`;
  const listed = waiting.slice(-MAX_LISTED_CALLS).map((each) => `Still open: ${nameCall(each)} (ID ${each.actionId}).`);
  const advice =
    'If the user means one of these, try again with its ID. Otherwise tell them that nothing was cancelled.';
  return `${opening}. ${listed.join(' ')} ${advice}`;
}
