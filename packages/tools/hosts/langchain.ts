import { applyEdits } from '../arguments.ts';
import { share } from '../copies.ts';
import { CallError } from '../errors.ts';
import { runOnce, type Execute } from '../execute.ts';
import { listContextMembers, type ContextMembers } from '../later/run-context.ts';
import { RUNNER, type Runner } from '../later/runner.ts';
import type { GovernOptions } from '../options.ts';
import {
  copyWith,
  field,
  invoke,
  isObject,
  isStream,
  toText,
  tryTo,
  type AnyFunction,
  type Fields,
} from '../values.ts';
import { watchAsync } from '../watch.ts';
import {
  findErrorMessage,
  readLangChainAnswer,
  readStoredMessage,
  returnsPair,
  reviveOutput,
  showLangChainResult,
} from './langchain-results.ts';
import { refuseVersion } from './older-versions.ts';
import { addNoteToParts } from './results.ts';

export function adaptLangChain(tool: Fields, name: string, options: GovernOptions): unknown {
  if (options.pause === true && options.watch !== true)
    throw new TypeError(`govern: to pause ${name}, pass LangGraph's function: pause: interrupt.`);
  // By tool call: the fields that its message needs, and that `_call` has no way to return.
  const messageFields = new WeakMap<object, Fields>();
  return copyWith(tool, {
    [RUNNER]: makeRunner(tool, name, options),
    async invoke(input: unknown, config?: Fields): Promise<unknown> {
      const message: unknown = await Reflect.apply(tool['invoke'] as AnyFunction, this, [input, config]);
      const added = isObject(input) ? messageFields.get(input) : undefined;
      if (added === undefined || !isObject(message)) return message;
      messageFields.delete(input as object);
      for (const fields of [message, message['lc_kwargs'] ?? {}]) Object.assign(fields, added);
      return message;
    },
    async _call(input: unknown, manager: Fields | undefined, config: Fields = {}): Promise<unknown> {
      const { toolCall, configurable, signal } = config;
      const callId = field(toolCall, 'id') ?? numberInTask(config, name, input);
      const thread = field(configurable, 'thread_id');
      const call = {
        tool: name,
        input,
        callId,
        // Without `executionInfo`, LangGraph doesn't say when it retries a node, so the retry's calls get new numbers.
        hasUnstableId: toolCall === undefined && config['executionInfo'] === undefined,
        thread,
        signal,
        runtime: config,
        schema: tool['schema'],
        findError: findErrorMessage,
        readAnswer: (result: unknown) => readLangChainAnswer(tool, result),
        validateEdits: (edits: Fields) => checkJsonSchema(tool, applyEdits(input, edits)),
        listContext: () => listLangChainContext(config),
      };
      const run: Execute = (edited, actionId) => invoke(tool, '_call', edited, manager, { ...config, actionId });
      if (options.watch === true) return watchAsync(options, call, (actionId) => run(input, actionId));
      // Older versions only pass the ID of the model's call, so the model couldn't be told about edits or duplicates.
      const isTooOld = toolCall === undefined && field(configurable, 'tool_call_id') !== undefined;
      if (isTooOld) throw refuseVersion(name, '@langchain/core');
      const runToEnd: Execute = async (edited, actionId) => readEvents(await run(edited, actionId), manager);
      const running = runOnce(options, call, runToEnd).then(({ result, note }) => {
        const artifact = readStoredMessage(result)?.['artifact'];
        if (artifact !== undefined && isObject(toolCall)) messageFields.set(toolCall, { artifact });
        return { result: reviveOutput(result, field(toolCall, 'id')), note };
      });
      // A program that calls the tool must not mistake a refusal for a result.
      if (toolCall === undefined) return (await running).result;
      const isPair = returnsPair(tool);
      try {
        const { result, note } = await running;
        const content = isPair ? field(result, '0') : result;
        const shown = addNoteToParts({ result: content, note }, content, (type) => typeof type === 'string');
        return isPair ? [shown, field(result, '1')] : shown;
      } catch (error) {
        // `handleToolErrors` and middleware decide about the errors of a tool. A refusal must not end the run.
        if (!(error instanceof CallError) || error.isToolError) throw error;
        // LangChain gives each message that it makes of a result the status `success`.
        if (isObject(toolCall)) messageFields.set(toolCall, { status: 'error' });
        return isPair ? [error.message, undefined] : error.message;
      }
    },
  });
}

function makeRunner(tool: Fields, name: string, options: GovernOptions): Runner {
  return {
    tool: name,
    schema: tool['schema'],
    findError: findErrorMessage,
    readAnswer: (result: unknown) => readLangChainAnswer(tool, result),
    showResult: showLangChainResult,
    options,
    prepare({ session, callId, input }, given) {
      const ownThread = options.session === undefined ? { thread_id: session } : {};
      const configurable: Fields = { ...ownThread, ...(field(given, 'configurable') as Fields) };
      const toolCall = { type: 'tool_call', id: callId, name: tool['name'], args: input };
      const runtime = { ...(given as Fields), configurable, toolCall, toolCallId: callId };
      const execute: Execute = async (edited, actionId) =>
        readEvents(await invoke(tool, '_call', edited, undefined, { ...runtime, actionId }), undefined);
      const validateEdits = (edits: Fields): Promise<string | undefined> =>
        checkJsonSchema(tool, applyEdits(input, edits));
      return { runtime, thread: configurable['thread_id'], execute, validateEdits };
    },
  };
}

/** LangChain checks a JSON schema only inside `call`, so this makes a call that stops right after the check. */
async function checkJsonSchema(tool: Fields, input: unknown): Promise<string | undefined> {
  if (field(tool['schema'], '~standard') !== undefined || typeof tool['call'] !== 'function') return undefined;
  const passed = new Error('The input is valid.');
  const stop = (): never => {
    throw passed;
  };
  const probe = copyWith(tool, { _call: stop, verboseParsingErrors: true }) as Fields;
  // Reading its callbacks is the next step, and would start a trace of a call that never happens.
  Object.defineProperty(probe, 'callbacks', { get: stop });
  try {
    await invoke(probe, 'call', input);
  } catch (error) {
    if (error !== passed) return toText(error);
  }
  return undefined;
}

const INTERNAL_SETTING = /^(?:__|checkpoint_|thread_id$|ls_)/;
const INTERNAL_STATE = /^(?:_|messages$|jumpTo$|structuredResponse$)/;

function listLangChainContext({ context, configurable, state }: Fields): ContextMembers | undefined {
  const hasOwnState = Object.keys(state ?? {}).some((name) => !INTERNAL_STATE.test(name));
  const values: Record<string, unknown> = { context, state: hasOwnState ? state : undefined };
  for (const [name, value] of Object.entries(configurable ?? {})) {
    if (INTERNAL_SETTING.test(name)) continue;
    // LangChain itself reads `model`, which is harmless for an object.
    values[`configurable.${name}`] = name === 'model' ? { value } : value;
  }
  return listContextMembers(values);
}

/** A generator yields events, and returns its result. */
async function readEvents(result: unknown, manager: Fields | undefined): Promise<unknown> {
  if (!isStream(result)) return result;
  const events = result[Symbol.asyncIterator]();
  for (;;) {
    const { done, value } = await events.next();
    if (done === true) return value;
    if (manager !== undefined) await invoke(manager, 'handleToolEvent', value);
  }
}

const taskCounts = share('taskCounts', new WeakMap<object, Map<string, number>>());

/** Returns an id for a call that a node of LangGraph makes itself. It is the same when the node runs again. */
function numberInTask({ configurable, executionInfo }: Fields, name: string, input: unknown): string | undefined {
  const [task, execution] = [field(configurable, 'checkpoint_ns'), field(configurable, '__pregel_scratchpad')];
  if (typeof task !== 'string' || !isObject(execution)) return undefined;
  const counts = taskCounts.get(execution) ?? new Map<string, number>();
  const key = tryTo(() => JSON.stringify([field(executionInfo, 'nodeAttempt'), name, input])) ?? '';
  const count = (counts.get(key) ?? 0) + 1;
  taskCounts.set(execution, counts.set(key, count));
  return `${task.slice(-100)}#${count}`;
}
