import { describe, type Call } from './call.ts';
import { findContext, type Found } from './context.ts';
import { ABANDONED, isLazy, observe } from './lazy-result.ts';
import type { GovernOptions } from './options.ts';
import { reportWatched, warnUnrecorded } from './reports.ts';
import { findError } from './returned-error.ts';
import { classifyToolError, toReportedText } from './tool-errors.ts';
import { field, isThenable, sleep, toText, type Fields } from './values.ts';
import { warnOnce } from './warnings.ts';

// A watched tool runs as it does without Mandate, and its call is reported afterwards.

type Run = (actionId: string) => unknown;
// Facts that are at hand are read before the tool changes them. A slower look-up runs beside the tool.
const HEAD_START_MS = 5;

export function watchNow(options: GovernOptions, call: Call, run: Run): unknown {
  return startWatching(options, call).execute(run);
}

export async function watchAsync(options: GovernOptions, call: Call, run: Run): Promise<unknown> {
  const { found, execute } = startWatching(options, call);
  if (typeof options.context === 'function') await Promise.race([found, sleep(HEAD_START_MS)]);
  return execute(run);
}

export async function* watchStream(options: GovernOptions, call: Call, run: Run): AsyncGenerator<unknown, unknown> {
  return yield* (await watchAsync(options, call, run)) as AsyncGenerator;
}

function startWatching(options: GovernOptions, call: Call): { found: Promise<Found>; execute: (run: Run) => unknown } {
  const attempt = crypto.randomUUID();
  const described = describe(options, call).catch(warnUnrecorded);
  const found = findContext(options, call);
  const end = (outcome: Fields): void => {
    const body = Promise.all([described, found]).then(([fields, context]) => {
      if ('cause' in context) warnOnce(`the context of ${call.tool} is missing: ${toText(context.cause)}`);
      return fields && { ...fields, ...context.fields, attempt, ...outcome };
    });
    reportWatched(options, body);
  };
  const endWith = (error: unknown): void => {
    const hadNoEffect = classifyToolError(options, call.tool, error) !== undefined;
    // The results of watched calls aren't stored.
    end({ outcome: hadNoEffect ? 'failed' : 'unknown', error: toReportedText({ store: false }, error) });
  };
  const onError = (error: unknown): void => {
    // A tool that LangGraph interrupts runs again, and is reported then.
    if (field(error, 'name') !== 'GraphInterrupt') endWith(error);
  };
  const fail = (error: unknown): never => {
    onError(error);
    throw error;
  };
  const onEnd = (result: unknown): void => {
    const error = findError(call, result);
    if (error === undefined) end({ outcome: 'happened' });
    else endWith(error);
  };
  const onAbandon = (): void => end({ outcome: 'unknown', error: ABANDONED });
  const follow = (result: unknown): unknown => {
    if (isThenable(result)) return Promise.resolve(result).then(follow, fail);
    if (isLazy(result)) return observe(result, { onEnd, onError, onAbandon });
    onEnd(result);
    return result;
  };
  const execute = (run: Run): unknown => {
    try {
      return follow(run(attempt));
    } catch (error) {
      return fail(error);
    }
  };
  return { found, execute };
}
