import { throwForActivity } from '../activity.ts';
import { runOnce, streamOnce, type Execute } from '../execute.ts';
import { RUNNER, type DoneCall, type Runner } from '../later/runner.ts';
import type { GovernOptions } from '../options.ts';
import type { CallOptions } from '../tool-types.ts';
import { evaluate, field, invoke, isObject, isStreaming, type AnyFunction, type Fields } from '../values.ts';
import { watchAsync, watchStream } from '../watch.ts';
import { checkFurtherArguments, findCallId, withhold } from './further-arguments.ts';
import { showAiSdkResult, showMastraResult } from './model-text.ts';
import { showOpenAiResult } from './openai-results.ts';

export function adaptFunction(tool: Fields, name: string, options: GovernOptions): unknown {
  const runner: Runner = {
    tool: name,
    options,
    showResult,
    prepare({ session, callId }, runtime = { session, callId }) {
      const signal = field(runtime, 'signal');
      return { runtime, execute: (input, actionId) => evaluate(tool, input, { actionId, signal }) };
    },
  };
  const adapt = options.watch === true ? watchFunction : governFunction;
  return Object.assign(adapt(tool, name, options), { [RUNNER]: runner });
}

/** A governed function can be the `execute` of a framework's tool, which then converts its result. */
function showResult(tool: Fields, done: DoneCall): Promise<string | undefined> {
  if ('requireApproval' in tool) return showMastraResult(tool, done);
  if ('parameters' in tool) return showOpenAiResult(tool, done, tool['outputSchema']);
  return showAiSdkResult(tool, done);
}

function governFunction(tool: Fields, name: string, options: GovernOptions): AnyFunction {
  return (input: unknown, ...further: unknown[]) => {
    const unjudged = checkFurtherArguments(name, options, further);
    const [runtime = {}] = further;
    const { session, signal } = runtime as CallOptions;
    const own = { ...options, session: session ?? options.session };
    const call = { tool: name, input, callId: findCallId(further), signal, runtime, isFromProgram: true };
    const run: Execute = (edited, actionId) => evaluate(tool, edited, withhold(name, { actionId, signal }, unjudged));
    if (isStreaming(tool)) return streamOnce(own, call, run);
    return runOnce(own, call, run).then(({ result }) => result, throwForActivity);
  };
}

function watchFunction(tool: Fields, name: string, options: GovernOptions): AnyFunction {
  const watch = isStreaming(tool) ? watchStream : watchAsync;
  return function watched(this: unknown, input: unknown, given: unknown = {}, ...others: unknown[]) {
    const isOptions = isObject(given) && Object.getPrototypeOf(given) === Object.prototype;
    const { session }: CallOptions = isOptions ? given : {};
    return watch(
      { ...options, session: session ?? options.session },
      { tool: name, input, callId: findCallId([given, ...others]), runtime: given },
      (actionId) => invoke(tool, 'call', this, input, isOptions ? { ...given, actionId } : given, ...others),
    );
  };
}
