import { findError, type Call } from './call.ts';
import { begin, type Claim, type Finished } from './claim.ts';
import { ABANDONED, isLazy, observe } from './lazy-result.ts';
import type { GovernOptions } from './options.ts';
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
  return conclude(claim, call, result);
}

async function conclude(claim: Claim, call: Call, result: unknown): Promise<Finished> {
  if (isLazy(result)) return { result: reportAtEnd(claim, result), note: claim.note };
  const error = findError(call, result);
  if (error === undefined) return claim.finish(result);
  return claim.fail(error).catch(() => ({ result, note: undefined }));
}

/** The reader gets the errors of a lazy result as they are. */
function reportAtEnd(claim: Claim, result: Fields): unknown {
  return observe(result, {
    onEnd: () => claim.finishUnstored(),
    onError: (cause) => claim.fail(cause).catch(() => undefined),
    onAbandon: () => abandon(claim),
  });
}

async function abandon(claim: Claim): Promise<void> {
  await claim.fail(new Error(ABANDONED), true).catch(() => undefined);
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
  let last: unknown;
  try {
    last = await execute(claim.input, claim.actionId);
    const parts = isStream(last) ? last : undefined;
    if (parts !== undefined) last = undefined;
    for await (last of parts ?? []) yield last;
    isAbandoned = false;
    const { result } = await conclude(claim, call, last);
    if (parts !== undefined && result === last) return;
    last = result;
  } catch (error) {
    isAbandoned = false;
    last = (await claim.fail(error)).result;
  } finally {
    if (isAbandoned) await abandon(claim);
  }
  yield last;
}
