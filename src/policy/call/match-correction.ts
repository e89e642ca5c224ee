import {
  listWords,
  measureOverlap,
  MIN_OVERLAP,
  selectRivals,
  type CallVersion,
} from '../../../packages/tools/shared/rival-corrections.ts';
import type { JsonObject } from '../../contract/json.ts';
import type { CallRequest } from './call-request.ts';
import { getCallStatus } from './call-status.ts';
import { selectRepeatable } from './possible-repeat.ts';
import { splitRemarks } from './remarks.ts';
import { getDecidedAtMs, isSibling, readGuidance } from './sent-back.ts';

// A call doesn't say which draft it corrects, so these are guesses. `matchSentBack` chooses a draft to show beside a call,
// where a wrong guess costs nothing. `selectOtherCorrections` makes a call need approval, so it's stricter.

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
  return compareWords(call, sentBack) >= MIN_OVERLAP;
}

function isAbandoned(call: CallRequest): boolean {
  return ['lapsed', 'withdrawn', 'interrupted', 'failed'].includes(getCallStatus(call));
}

function findClosest(call: CallRequest, sentBack: readonly CallRequest[]): CallRequest | undefined {
  const scored = sentBack
    .filter((each) => mayCorrect(call, each))
    .map((each) => ({ each, score: compareWords(call, each) }));
  return scored.toSorted((a, b) => b.score - a.score)[0]?.each;
}

function compareWords(call: CallRequest, sentBack: CallRequest): number {
  return measureOverlap(listWords(call.draft.request.action.payload), listWords(sentBack.draft.request.action.payload));
}

/** A call that may correct a draft. It has no ID until its action exists. */
export interface PossibleCorrection {
  readonly requestId?: string | undefined;
  readonly input: JsonObject;
  readonly madeAtMs: number;
}

export function toCorrection({ requestId, createdAtMs, draft }: CallRequest): PossibleCorrection {
  return { requestId, input: draft.request.action.payload, madeAtMs: createdAtMs };
}

/** Returns those of the calls `since` the first of a tool's `drafts` that correct the same draft as `own`. */
export function selectOtherCorrections(
  own: PossibleCorrection,
  drafts: readonly CallRequest[],
  since: readonly CallRequest[],
): CallRequest[] {
  const siblings = selectRepeatable(since, Date.now()).filter(
    (call) => readGuidance(call) === undefined && drafts.some((draft) => isSibling(call, draft)),
  );
  const others = [...drafts, ...siblings].filter(({ requestId }) => requestId !== own.requestId);
  const versions = others.map((call) => ({
    ...toVersion(toCorrection(call)),
    sentBackAt: drafts.includes(call) ? getDecidedAtMs(call) : undefined,
    call,
  }));
  return selectRivals<Version>(toVersion(own), versions).flatMap(({ call }) => call ?? []);
}

type Version = CallVersion & { readonly call?: CallRequest };

function toVersion({ input, madeAtMs }: PossibleCorrection): CallVersion {
  return { input: splitRemarks(input).others, madeAtMs, order: madeAtMs };
}
