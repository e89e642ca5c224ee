import type { Call } from './call.ts';
import { begin, type Claim } from './claim.ts';
import { CallError, LaterError, TemporaryError } from './errors.ts';
import { ABANDONED, isLazy, observe } from './lazy-result.ts';
import type { GovernOptions } from './options.ts';
import type { Finished } from './outcome.ts';
import { findError, GuessedError } from './returned-error.ts';
import { warnOfUnknownResult } from './tool-errors.ts';
import { isStream, type Fields } from './values.ts';

export type Execute = (input: unknown, actionId: string) => unknown;

export async function runOnce(options: GovernOptions, call: Call, execute: Execute): Promise<Finished> {
  const claim = await begin(options, call);
  if ('result' in claim) return claim;
  let result: unknown;
  try {
    result = await execute(claim.input, claim.actionId);
  } catch (error) {
    return claim.fail(error);
  }
  return conclude(options, claim, call, result);
}

async function conclude(options: GovernOptions, claim: Claim, call: Call, result: unknown): Promise<Finished> {
  if (isLazy(result)) return { result: reportAtEnd(claim, call, result), note: claim.note };
  const error = findError({ ...call, input: claim.input }, result);
  if (error === undefined) return claim.finish(result);
  return claim.fail(error).catch((failure: unknown) => {
    // The returned error would tell the caller that the call is over, although it gets another attempt.
    const isRetried = failure instanceof LaterError || (failure instanceof TemporaryError && call.isRetried === true);
    if (isRetried) throw failure;
    if (failure instanceof CallError && failure.status === 'unknown') warnOfUnknownResult(options, call.tool, error);
    // A note would change the shape by which a framework recognizes a marked error.
    return { result, note: error instanceof GuessedError ? claim.note : undefined };
  });
}

/** The reader gets the errors of a lazy result as they are. */
function reportAtEnd(claim: Claim, call: Call, result: Fields): unknown {
  const onError = (cause: unknown): unknown => claim.fail(cause, { isPassedOn: true }).catch(() => undefined);
  const onEnd = (last: unknown): unknown => {
    const error = findError({ ...call, input: claim.input }, last);
    return error === undefined ? claim.finishUnstored() : onError(error);
  };
  return observe(result, { onEnd, onError, onAbandon: () => abandon(claim) });
}

async function abandon(claim: Claim): Promise<void> {
  await claim.fail(new Error(ABANDONED), { isSilent: true }).catch(() => undefined);
}

/** Passes on the parts of a streaming tool. The last part is its result. */
export async function* streamOnce(options: GovernOptions, call: Call, execute: Execute): AsyncGenerator<unknown, void> {
  const claim = await begin(options, call);
  call.onNote?.(claim.note);
  if ('result' in claim) {
    yield claim.result;
    return;
  }
  let isAbandoned = true;
  let parts: AsyncIterable<unknown> | undefined;
  let last: unknown;
  try {
    last = await execute(claim.input, claim.actionId);
    parts = isStream(last) ? last : undefined;
    if (parts !== undefined) last = undefined;
    for await (last of parts ?? []) yield last;
    isAbandoned = false;
  } catch (error) {
    isAbandoned = false;
    yield (await claim.fail(error)).result;
    return;
  } finally {
    if (isAbandoned) await abandon(claim);
  }
  const { result } = await conclude(options, claim, call, last);
  if (parts === undefined || result !== last) yield result;
}
