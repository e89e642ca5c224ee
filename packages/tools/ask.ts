import type { Unclaimed } from './answer.ts';
import { copyArguments } from './arguments.ts';
import { describe, type Call } from './call.ts';
import { post, postCall } from './connection.ts';
import { findContext } from './context.ts';
import { CallError } from './errors.ts';
import type { GovernOptions } from './options.ts';
import { explain } from './outage.ts';
import { warn } from './warnings.ts';

// An aborted run waits this long for a server that does not answer.
const WITHDRAW_SECONDS = 5;

/**
 * Starts or finds the request of a call, and claims nothing. Mandate may take `seconds` longer to answer. `cause` says
 * why the look-up of the context has failed. With `turnSeconds`, a call with facts is only ready once it has its turn.
 */
export async function askOnce(
  options: GovernOptions,
  given: Call,
  seconds = 0,
  turnSeconds = 0,
): Promise<Unclaimed & { readonly cause?: unknown }> {
  const call = { ...given, input: copyArguments(given.input) };
  const described = await describe(options, call);
  const found = await findContext(options, call);
  const body = { ...described, ...found.fields };
  let answer = await postCall(options, body, { seconds });
  if (answer.status === 'ready' && options.context !== undefined && turnSeconds > 0)
    answer = await postCall(options, { ...body, waitSeconds: turnSeconds }, { seconds: seconds + turnSeconds });
  return { ...(answer as Unclaimed), cause: found.cause };
}

/** Returns whether a call waits for people or a limit. Refusals are reported when the tool is executed. */
export async function isWaiting(options: GovernOptions, call: Call): Promise<boolean> {
  try {
    const answer = await askOnce(options, call);
    return answer.status === 'waiting' && answer.waitsFor !== 'call';
  } catch (error) {
    if (error instanceof CallError) return false;
    throw error;
  }
}

/** Never throws, because the caller has left, and a request that stays open executes nothing. */
export async function withdrawQuietly(
  options: GovernOptions,
  id: string,
  body: { session: unknown; reason: string },
): Promise<void> {
  const retrySeconds = Math.min(options.retrySeconds ?? WITHDRAW_SECONDS, WITHDRAW_SECONDS);
  await post({ ...options, retrySeconds }, `/${encodeURIComponent(id)}/withdraw`, body).catch((error: unknown) =>
    warn(`request ${id} could not be withdrawn: ${explain(error)}`),
  );
}
