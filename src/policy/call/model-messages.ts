import type { SessionCall, WithdrawnCalls } from '../../contract/call/waiting.ts';
import type { JsonObject } from '../../contract/json.ts';
import { truncate } from '../../contract/text.ts';
import { ensureEndPunctuation } from '../../values/plain-text.ts';
import type { EarlierCall } from './call-state.ts';

// A model turns these messages into what a customer hears, and a small model repeats whichever word stands out. So:
// 1. Start with the state of the world, from the user's point of view.
// 2. Never write "approved" or "executed" about something that hasn't happened, not even after "if" or "not".
// 3. Say what to tell the user.
// 4. Give one ID at most, at the end.

const MAX_QUOTED_ARGUMENTS = 500;
const MAX_LISTED_CALLS = 20;

const PROMISE_NOTHING = 'and promise nothing until you are told the result.';
const SECOND_IS_CHECKED = 'a person will check whether a second one was meant.';
const MAY_BE_OUTDATED = 'The same call ran earlier in this conversation, but its result may no longer apply.';
const NO_REPEAT = 'Do not repeat the call.';
const REPEAT = 'Continue with other work, and make exactly the same call again later.';
const REPEAT_IF_MEANT = 'Only if a second one was meant, make exactly the same call again later.';

export const NO_OTHER_WAY = 'do not try to do the same in another way.';
// A tool may have returned its failure as a result, so a call that ran hasn't necessarily succeeded.
export const TELL_NOT_REPEATED =
  'Tell the user that it was not repeated, and only what you know of its earlier result.';
export const TELL_FAILURE = 'Tell the user that it could not be done.';
export const MAY_REPEAT = 'You may make the call again. Otherwise tell the user that it could not be done.';

const REVIEWS: Readonly<Record<EarlierCall | 'first', string>> = {
  first: `Pending review. Nothing has been done yet. A person will review this and may decline it. Tell the user only that it is under review, ${PROMISE_NOTHING}`,
  done: `Already ran: the same call ran earlier in this conversation. It was not run a second time; ${SECOND_IS_CHECKED} ${TELL_NOT_REPEATED}`,
  running: `In progress: the same call was started earlier in this conversation, and has not finished. It was not started a second time; ${SECOND_IS_CHECKED} Tell the user only that it is in progress, ${PROMISE_NOTHING}`,
  unknown: `Outcome unknown: the same call was started earlier in this conversation, and may or may not have been done. It was not started a second time; ${SECOND_IS_CHECKED} Tell the user only that it is being checked, ${PROMISE_NOTHING}`,
  open: `Still pending. Nothing has been done yet. The same call was made earlier in this conversation, and ${SECOND_IS_CHECKED} Tell the user only that it is still pending, ${PROMISE_NOTHING}`,
  rejected: `Pending review. Nothing has been done. A person declined the same call earlier in this conversation, and may decline it again. Tell the user only that it is under review again, ${PROMISE_NOTHING}`,
  outdated: `Pending review. Nothing has been done this time. ${MAY_BE_OUTDATED} A person will check whether it should run again. Tell the user only that it is under review, ${PROMISE_NOTHING}`,
};

const NO_WORKER = `Pending review. Nothing has been done yet, and nobody can review this until a worker of Mandate is running and connected. Tell the user only that it is waiting for a review, ${PROMISE_NOTHING}`;

interface Waiting {
  readonly id: string;
  readonly isLater?: boolean | undefined;
}

export function explainReview({ id, isLater }: Waiting, earlier: EarlierCall | undefined): string {
  const repeat = earlier === undefined || earlier === 'rejected' ? REPEAT : REPEAT_IF_MEANT;
  return `${REVIEWS[earlier ?? 'first']} ${isLater === true ? NO_REPEAT : repeat} (request ${id})`;
}

export function explainUnopened({ id, isLater }: Waiting): string {
  return `${NO_WORKER} ${isLater === true ? NO_REPEAT : REPEAT} (request ${id})`;
}

/** Explains a wait for a limit or a pause. */
export function explainDelay({ id, isLater }: Waiting, cause: string): string {
  return joinSentences(
    `Delayed. Nothing has been done yet: ${ensureEndPunctuation(cause)}`,
    isLater === true ? 'It will be tried again automatically.' : undefined,
    `Tell the user only that it is delayed, ${PROMISE_NOTHING}`,
    isLater === true ? NO_REPEAT : REPEAT,
    `(action ${id})`,
  );
}

/** A restored database can't tell whether the call ran after the backup. */
export function explainRestoreHold({ id, isLater }: Waiting): string {
  return `Outcome unknown: Mandate's database was restored, and this may have been done before. It will not run until an operator has checked. Tell the user only that it is being checked, ${PROMISE_NOTHING} ${isLater === true ? NO_REPEAT : REPEAT} (action ${id})`;
}

export function explainRetryDelay(id: string): string {
  return `Delayed. Nothing has been done yet, because of a temporary failure. It will be tried again automatically. Tell the user only that it is delayed, ${PROMISE_NOTHING} ${NO_REPEAT} (action ${id})`;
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

export function explainStartedUnknown(call: string): [state: string, advice: string] {
  return [
    `Outcome unknown: ${call} was started, and may or may not have taken effect. A person will check.`,
    'Tell the user only that it is being checked, and do not repeat the call.',
  ];
}

export function explainFailed(call: string): string {
  return `Not done: ${call} has failed, and had no effect.`;
}

/** Says what to tell the user about a rejection. That of a duplicate doesn't undo the first call. */
export function adviseOnRejection(earlier: EarlierCall | undefined): string {
  if (earlier === undefined || earlier === 'rejected') return `Tell the user that it was declined, and ${NO_OTHER_WAY}`;
  if (earlier === 'outdated')
    return `${MAY_BE_OUTDATED} Tell the user that it was declined this time, and ${NO_OTHER_WAY}`;
  const first = earlier === 'done' ? 'The earlier one has run.' : 'This does not affect the earlier one.';
  return `The same call was made earlier in this conversation. ${first} Tell the user that only the second one was declined, and ${NO_OTHER_WAY}`;
}

/** What approvers want changed in a call that they have sent back. */
export interface CallCorrection {
  readonly guidance: string;
  readonly tool: string;
  /** Whether the session may have called the tool again. An outcome that arrives twice must not cause two emails. */
  readonly mayBeMade: boolean;
}

/** `call` names the call for a model that reads this in a later turn. */
export function askForCorrection({ guidance, tool, mayBeMade }: CallCorrection, call?: string): string {
  const request = `A reviewer asked for changes${call === undefined ? '' : ` to ${call}`}: ${ensureEndPunctuation(guidance)}`;
  if (!mayBeMade) return `Not done yet. ${request} Call ${tool} again now, with those changes.`;
  return `This version was not done. ${request} If you have already made the corrected call, do not make another. Otherwise call ${tool} again now, with those changes.`;
}

/** Returns, for example, `the call refund {"amount":900}`. */
export function nameCall({ tool, input = {} }: { tool: string; input?: JsonObject | undefined }): string {
  if (Object.keys(input).length === 0) return `the call ${tool}`;
  return `the call ${tool} ${truncate(JSON.stringify(input), MAX_QUOTED_ARGUMENTS)}`;
}

/** Explains that a session has withdrawn from an action that others wait for. */
export function explainLeft(call: string): [state: string, advice: string] {
  return [
    `Not cancelled: this conversation no longer waits for ${call}, but the same was requested elsewhere.`,
    'Tell the user that it may still be done, unless you already have.',
  ];
}

/**
 * Explains what a withdrawal has achieved, with the bad news first. `stillOpen` are other calls of the same tool: a model
 * that has reworded its refund may believe that it has only made one.
 */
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
  return joinSentences(...sentences, advice);
}

/** Lists the IDs, because many chats drop the tool result that had them. */
export function explainUnknownId(waiting: readonly SessionCall[]): string {
  const opening = 'Nothing was cancelled: this conversation has no call with that ID';
  if (waiting.length === 0) return `${opening}, and no call is waiting. Tell the user that nothing was cancelled.`;
  const listed = waiting.slice(-MAX_LISTED_CALLS).map((each) => `Still open: ${nameCall(each)} (ID ${each.actionId}).`);
  const advice =
    'If the user means one of these, try again with its ID. Otherwise tell them that nothing was cancelled.';
  return `${opening}. ${listed.join(' ')} ${advice}`;
}

/** For callers that name the ID in their own way. */
export function omitId(message: string): string {
  return message.replace(/ \((?:request|action) \S+\)$/, '');
}

export function joinSentences(...sentences: readonly (string | undefined)[]): string {
  return sentences.filter((each) => each !== undefined).join(' ');
}
