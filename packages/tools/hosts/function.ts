import { findActivity, throwForActivity } from '../activity.ts';
import { runOnce, streamOnce } from '../execute.ts';
import type { GovernOptions } from '../options.ts';
import type { CallOptions } from '../tool-types.ts';
import { evaluate, invoke, isObject, isStreaming, type Fields } from '../values.ts';
import { watchAsync, watchStream } from '../watch.ts';

export function adaptFunction(tool: Fields, name: string, options: GovernOptions): unknown {
  if (options.watch === true) return watchFunction(tool, name, options);
  const run = isStreaming(tool)
    ? streamOnce
    : async (...values: Parameters<typeof runOnce>) => (await runOnce(...values).catch(throwForActivity)).result;
  return (input: unknown, given: CallOptions = {}) => {
    if (!isObject(given)) throw new TypeError(`${name} is governed, so it takes its arguments in one object.`);
    const { session, callId, signal }: CallOptions = given;
    const lost = Object.keys(given).find((each) => !['session', 'callId', 'signal'].includes(each));
    // A workflow that passes { dryRun: true } must not pay. `context` can read further options.
    if (lost !== undefined && typeof options.context !== 'function' && findActivity() !== undefined) {
      const advice = 'To govern an activity, use the MandatePlugin of mandate-tools/temporal.';
      throw new TypeError(`${name} is governed, so it would not get ${lost} from its second argument. ${advice}`);
    }
    const own = { ...options, session: session ?? options.session };
    return run(own, { tool: name, input, callId, signal, runtime: given, isFromProgram: true }, (edited, actionId) =>
      evaluate(tool, edited, { actionId, signal }),
    );
  };
}

function watchFunction(tool: Fields, name: string, options: GovernOptions): unknown {
  const watch = isStreaming(tool) ? watchStream : watchAsync;
  return function watched(this: unknown, input: unknown, given: unknown = {}, ...others: unknown[]) {
    const isOptions = isObject(given) && Object.getPrototypeOf(given) === Object.prototype;
    const { session, callId }: CallOptions = isOptions ? given : {};
    return watch(
      { ...options, session: session ?? options.session },
      { tool: name, input, callId, runtime: given },
      (actionId) => invoke(tool, 'call', this, input, isOptions ? { ...given, actionId } : given, ...others),
    );
  };
}
