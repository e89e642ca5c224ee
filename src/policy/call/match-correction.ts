import type { CallRequest } from './call-request.ts';
import { getCallStatus } from './call-status.ts';
import { getDecidedAtMs, isSibling } from './sent-back.ts';

// A call doesn't say which draft it corrects. This is a guess for the approver's page, and no check depends on it.

const MIN_OVERLAP = 0.3;
const MAX_WORDS = 1_000;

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
  const others = between.filter((other) => !isAbandoned(other) && other.draft.errorCause?.code !== 'rejected_earlier');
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
