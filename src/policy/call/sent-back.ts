import { joinRequestedChanges } from '../../contract/agent/rounds.ts';
import type { Warning } from '../../contract/warning.ts';
import { listConcerns, listRequestWarnings } from '../approval/warnings.ts';
import { readErrorCause } from '../legacy-sentences.ts';
import { getArguments, getTool, type CallRequest } from './call-request.ts';
import { getCallStatus } from './call-status.ts';
import { digestGist } from './remarks.ts';

// A call is sent back by a rejection whose reason starts with "Request changes:". The model then makes a corrected
// call. That has other arguments, so no check for duplicates connects it to the first one.

const MAY_HAVE_RUN: readonly Warning['code'][] = [
  'already_ran',
  'may_have_run',
  'answer_lost',
  'unanswered',
  'erred',
  'gap',
  'restored',
];

const MIN_OVERLAP = 0.3;
const MAX_WORDS = 1_000;

/** Returns whether a corrected call could take effect on top of a copy of this one. */
export function risksSecondEffect(request: CallRequest, possibleDuplicates: readonly CallRequest[]): boolean {
  const warnings = [...listRequestWarnings(request), ...listConcerns(request.draft.call)];
  if (warnings.some(({ code }) => MAY_HAVE_RUN.includes(code))) return true;
  return possibleDuplicates.some((other) => {
    // Only the first copy that is sent back gets a correction.
    const wasSentBack = readGuidance(other) !== undefined && getDecidedAtMs(other) <= getDecidedAtMs(request);
    return wasSentBack || getCallStatus(other) !== 'rejected';
  });
}

/** Returns whether two actions of a session differ only in remarks, before or after edits. */
export function isCopyOf(call: CallRequest, other: CallRequest): boolean {
  const listGists = ({ draft }: CallRequest): string[] =>
    [draft.request.action.payload, getArguments(draft)].map((input) =>
      digestGist(draft.call.sessionId, getTool(draft), input, true),
    );
  if (!isSibling(call, other)) return false;
  const gists = listGists(call);
  return listGists(other).some((gist) => gists.includes(gist));
}

/** Returns what approvers have asked the agent to change, if they sent this call back. */
export function readGuidance({ draft }: CallRequest): string | undefined {
  const { code, rejections = [] } = readErrorCause(draft);
  return code === 'rejected' ? joinRequestedChanges(rejections) : undefined;
}

export function getDecidedAtMs({ question }: CallRequest): number {
  return question?.approval.endedAtMs ?? Infinity;
}

/** Returns whether another call has the same session and tool. */
export function isSibling(call: CallRequest, other: CallRequest): boolean {
  return (
    call.requestId !== other.requestId &&
    call.draft.call.sessionId === other.draft.call.sessionId &&
    getTool(call.draft) === getTool(other.draft)
  );
}

export function mayCorrect(call: CallRequest, sentBack: CallRequest): boolean {
  return isSibling(call, sentBack) && call.createdAtMs >= getDecidedAtMs(sentBack);
}

/**
 * Returns the sent-back call that `call` follows up. `between` are the calls made since the first of them, oldest first.
 * If three emails were sent back at once, each of the next three is paired with the one that it resembles most.
 */
export function matchSentBack(
  call: CallRequest,
  sentBack: readonly CallRequest[],
  between: readonly CallRequest[],
): CallRequest | undefined {
  // A repeat isn't a correction, and a call that expired or was replaced has left its draft unanswered.
  const others = between.filter(
    (other) => !isAbandoned(other) && readErrorCause(other.draft).code !== 'rejected_earlier',
  );
  let unanswered = sentBack;
  for (const other of others) {
    const closest = findClosest(other, unanswered);
    if (closest !== undefined && resembles(other, closest)) unanswered = unanswered.filter((each) => each !== closest);
  }
  const closest = findClosest(call, unanswered);
  if (closest === undefined) return undefined;
  const isNextCall = !others.some((other) => mayCorrect(other, closest));
  return isNextCall || resembles(call, closest) ? closest : undefined;
}

export function resembles(call: CallRequest, sentBack: CallRequest): boolean {
  return measureOverlap(call, sentBack) >= MIN_OVERLAP;
}

function isAbandoned(call: CallRequest): boolean {
  return ['lapsed', 'withdrawn', 'interrupted', 'failed'].includes(getCallStatus(call));
}

function findClosest(call: CallRequest, sentBack: readonly CallRequest[]): CallRequest | undefined {
  const scored = sentBack
    .filter((each) => mayCorrect(call, each))
    .map((each) => ({ each, score: measureOverlap(call, each) }));
  return scored.toSorted((a, b) => b.score - a.score)[0]?.each;
}

const WORDS = new WeakMap<CallRequest, ReadonlySet<string>>();

function listWords(call: CallRequest): ReadonlySet<string> {
  const words =
    WORDS.get(call) ?? new Set(JSON.stringify(call.draft.request.action.payload).split(/[\s",:{}[\]]+/, MAX_WORDS));
  WORDS.set(call, words);
  return words;
}

/** Returns the share of words that two calls have in common. */
function measureOverlap(call: CallRequest, sentBack: CallRequest): number {
  const [one, other] = [listWords(call), listWords(sentBack)];
  const shared = [...one].filter((word) => other.has(word)).length;
  return shared / (one.size + other.size - shared);
}
