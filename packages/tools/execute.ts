import type { Call } from './call.ts';
import { begin, type Claim, type Finished } from './claim.ts';
import type { GovernOptions } from './options.ts';
import { isStream } from './values.ts';

export type Execute = (input: unknown, actionId: string) => unknown;
export const ABANDONED = 'its stream was not read to the end';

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
  const error = call.findError?.(result);
  return error === undefined ? claim.finish(result) : claim.fail(error).catch(() => ({ result, note: undefined }));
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
    if (isAbandoned) await claim.fail(new Error(ABANDONED), true).catch(() => undefined);
  }
  yield last;
}
