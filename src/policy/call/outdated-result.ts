import type { ToolCall } from '../../contract/call/call.ts';
import type { JsonObject } from '../../contract/json.ts';
import { compareFacts } from './changed-facts.ts';
import { hasOnlyRemarks } from './remarks.ts';

// A model picks seat 12A, then 14C, then 12A. The stored result would tell it that the seat is 12A, and running the call
// would pay twice if the tool were a refund. Nothing says which it is, so a person decides.

const RESULT_LASTS_MS = 86_400_000;

/**
 * Returns whether an outdated result makes a call need approval. A job that restarts repeats all its calls and expects
 * their results, so this only applies to a model's calls, which have a call ID or `remarks: true`.
 */
export function needsCurrentResult(given: ToolCall): boolean {
  if (given.key !== undefined || given.repeatable !== false || given.fromProgram) return false;
  // The libraries send the attempt in place of a missing call ID.
  const hasCallId = Boolean(given.callId) && given.callId !== given.attempt;
  return hasCallId || given.remarks === true;
}

export function isResultOld(ranAtMs: number, nowMs: number): boolean {
  return nowMs - ranAtMs > RESULT_LASTS_MS;
}

/** Returns whether only its facts tell a call from an earlier one, as with `cancel_flight()`. */
export function dependsOnFacts(given: ToolCall): boolean {
  return hasOnlyRemarks(given) && (given.context !== undefined || given.contextFailed === true);
}

/** Compares the facts that the rules show, or all if they show none. A failed lookup can't rule out a change. */
export function hasOtherFacts(given: ToolCall, before: JsonObject | undefined, shown: readonly string[] = []): boolean {
  if (given.context === undefined) return before !== undefined;
  return compareFacts(before ?? {}, given.context, shown.length > 0 ? shown : 'all').length > 0;
}
