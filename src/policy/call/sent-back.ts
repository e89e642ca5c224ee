import { joinRequestedChanges } from '../../contract/agent/rounds.ts';
import type { Warning } from '../../contract/warning.ts';
import { listConcerns, listRequestWarnings } from '../approval/warnings.ts';
import { readErrorCause } from '../legacy-sentences.ts';
import { getTool, type CallRequest } from './call-request.ts';
import { getCallStatus } from './call-status.ts';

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

/** Returns whether a corrected call could take effect on top of a copy of this one. */
export function risksSecondEffect(request: CallRequest, possibleDuplicates: readonly CallRequest[]): boolean {
  const warnings = [...listRequestWarnings(request), ...listConcerns(request.draft.call)];
  if (warnings.some(({ code }) => MAY_HAVE_RUN.includes(code))) return true;
  return possibleDuplicates.some((other) => getCallStatus(other) !== 'rejected');
}

/** Returns what approvers have asked the agent to change, if they sent this call back. */
export function readGuidance({ draft }: CallRequest): string | undefined {
  const { code, rejections = [] } = readErrorCause(draft);
  return code === 'rejected' ? joinRequestedChanges(rejections) : undefined;
}

export function getDecidedAtMs({ question }: CallRequest): number {
  return question?.approval.endedAtMs ?? Infinity;
}

/** Returns whether the same session made a call to the same tool after another was sent back. */
export function mayCorrect(call: CallRequest, sentBack: CallRequest): boolean {
  return (
    call.draft.call.sessionId === sentBack.draft.call.sessionId &&
    getTool(call.draft) === getTool(sentBack.draft) &&
    call.createdAtMs >= getDecidedAtMs(sentBack)
  );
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
  let unanswered = sentBack;
  // A repeat isn't a correction, and a call that needs approval a second time is still the same call.
  const seen = new Set([call.draft.digests[0]]);
  for (const other of between) {
    const [digest] = other.draft.digests;
    if (seen.has(digest) || readErrorCause(other.draft).code === 'rejected_earlier') continue;
    seen.add(digest);
    const answered = findClosest(other, unanswered);
    unanswered = unanswered.filter((each) => each !== answered);
  }
  return findClosest(call, unanswered);
}

function findClosest(call: CallRequest, sentBack: readonly CallRequest[]): CallRequest | undefined {
  const scored = sentBack
    .filter((each) => mayCorrect(call, each))
    .map((each) => ({ each, score: measureOverlap(listWords(call), listWords(each)) }));
  return scored.toSorted((a, b) => b.score - a.score)[0]?.each;
}

function listWords({ draft }: CallRequest): Set<string> {
  return new Set(JSON.stringify(draft.request.action.payload).split(/[\s",:]+/));
}

function measureOverlap(one: ReadonlySet<string>, other: ReadonlySet<string>): number {
  const shared = [...one].filter((word) => other.has(word)).length;
  return shared / (one.size + other.size - shared);
}
