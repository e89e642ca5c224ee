import { isWaiting } from '../ask.ts';
import type { Call } from '../call.ts';
import { CallError } from '../errors.ts';
import { streamOnce, type Execute } from '../execute.ts';
import { listContextMembers, type ContextMembers } from '../later/run-context.ts';
import { RUNNER, type Runner } from '../later/runner.ts';
import { drain } from '../lazy-result.ts';
import { notDone } from '../messages.ts';
import type { GovernOptions } from '../options.ts';
import {
  evaluate,
  field,
  invoke,
  isStreaming,
  isThenable,
  takesSecondParameter,
  typeOf,
  type Fields,
} from '../values.ts';
import { warnOnce } from '../warnings.ts';
import { watchAsync, watchNow, watchStream } from '../watch.ts';
import { NotesByResult, remember } from './ai-sdk-notes.ts';
import { isEnvelope } from './ai-sdk-output.ts';
import { showAiSdkResult } from './model-text.ts';
import { textPart, wrapWithNote } from './results.ts';

const OWN_APPROVAL = {
  cause: "the application's toolApproval does not call that of Mandate",
  advice: 'Tell the user to write: async (step) => (await yours(step)) ?? toolApproval(step)',
};
const NO_APPROVAL = {
  cause: 'that needs a run of AI SDK 6 or newer',
  advice: 'Tell the user to upgrade the AI SDK, or to use the option later instead of pause.',
};

/** The `toModelOutput` of each governed tool. It finds notes by call id, which some providers reuse. */
const noteAdders = new WeakSet<object>();

/** The option `toolApproval` of AI SDK 7. It pauses the run while a tool with `pause: true` waits for a decision. */
export async function toolApproval(step: {
  readonly toolCall: { readonly toolName: string; readonly toolCallId: string; readonly input: unknown };
  readonly tools: object | undefined;
  readonly messages: readonly unknown[];
  readonly toolsContext?: unknown;
}): Promise<'user-approval' | undefined> {
  const { toolName, toolCallId, input } = step.toolCall;
  const needsApproval = (step.tools as Record<string, Fields> | undefined)?.[toolName]?.['needsApproval'];
  const runtime = { toolCallId, messages: step.messages, context: field(step.toolsContext, toolName) };
  return (await evaluate(needsApproval, input, runtime)) ? 'user-approval' : undefined;
}

export function adaptAiSdk(tool: Fields, name: string, options: GovernOptions): unknown {
  const toCall = (input: unknown, runtime: Fields): Call => {
    const { toolCallId: callId, abortSignal: signal } = runtime;
    const { context, experimental_context } = runtime;
    const listContext = (): ContextMembers | undefined => listContextMembers({ context, experimental_context });
    const takesContext = takesSecondParameter(tool['execute']);
    return { tool: name, input, callId, signal, runtime, schema: tool['inputSchema'], listContext, takesContext };
  };
  const runner = makeRunner(tool, name, options);
  if (options.watch === true) {
    // The SDK recognizes a stream only if it is returned at once, as any function that is not async may do.
    const isAsync = typeOf(tool['execute']) === 'AsyncFunction';
    const watch = isStreaming(tool['execute']) ? watchStream : isAsync ? watchAsync : watchNow;
    const watched = (input: unknown, context: Fields = {}): unknown =>
      watch(options, toCall(input, context), (actionId) => invoke(tool, 'execute', input, { ...context, actionId }));
    return { ...tool, execute: watched, [RUNNER]: runner };
  }
  // The application gets the result with its exact type, so notes reach the model on another way.
  const notes = new Map<unknown, string | undefined>();
  const notesByResult = new NotesByResult(typeof options.session === 'function');
  const asked = new Map<unknown, true>();
  async function* stream(input: unknown, context: Fields = {}): AsyncGenerator<unknown, void> {
    const { toolCallId } = context;
    let note: string | undefined;
    const onNote = (given: string | undefined): void => {
      note = given;
      remember(notes, toolCallId, note);
    };
    const call = { ...toCall(input, context), onNote };
    const run: Execute = (edited, actionId) => invoke(tool, 'execute', edited, { ...context, actionId });
    // Only `needsApproval` can pause. Version 5 lacks it, and version 7 skips it for the application's `toolApproval`.
    const isBypassed = Boolean(options.pause) && !asked.has(toolCallId) && !isResumed(context);
    const { cause, advice } = 'context' in context ? OWN_APPROVAL : NO_APPROVAL;
    const cannotPause = `${name} cannot pause, because ${cause}.`;
    if (isBypassed && asked.size === 0) warnOnce(cannotPause);
    try {
      let last: unknown;
      for await (last of streamOnce(options, call, run)) yield last;
      notesByResult.add(last, note);
    } catch (error) {
      if (!isBypassed || !(error instanceof CallError) || error.status !== 'waiting') throw error;
      const message = notDone(`the call must wait, but ${cannotPause}`, `${advice} (action ${error.actionId})`);
      throw new CallError('invalid', message, error.actionId);
    }
  }
  const execute = async (input: unknown, context?: Fields): Promise<unknown> => drain(stream(input, context));
  const needsApproval = async (input: unknown, context: Fields): Promise<unknown> => {
    remember(asked, context['toolCallId'], true);
    // Version 6 asks again on resume, and denies the call if the answer has become false.
    if (isResumed(context) || (await isWaiting(options, toCall(input, context)))) return true;
    return Boolean(await evaluate(tool['needsApproval'], input, context));
  };
  const governed = {
    ...tool,
    [RUNNER]: runner,
    ...(Boolean(options.pause) && { needsApproval }),
    execute: isStreaming(tool['execute']) ? stream : execute,
    // Version 5 doesn't await this, so it only returns a promise if the tool's own function does.
    toModelOutput(this: void, given: unknown): unknown {
      const output = isEnvelope(given) ? given['output'] : given;
      const note = isEnvelope(given) ? notes.get(given['toolCallId']) : notesByResult.read(given);
      const finish = (shown: unknown): Fields => addOutputNote((shown ?? toDefaultOutput(output)) as Fields, note);
      const converted = evaluate(tool['toModelOutput'], given);
      return isThenable(converted) ? converted.then(finish) : finish(converted);
    },
  };
  noteAdders.add(governed.toModelOutput);
  return governed;
}

function makeRunner(tool: Fields, name: string, options: GovernOptions): Runner {
  return {
    tool: name,
    schema: tool['inputSchema'],
    options,
    showResult: (given, done) => showAiSdkResult(noteAdders.has(given['toModelOutput'] as object) ? tool : given, done),
    prepare({ callId }, given) {
      const runtime = { messages: [], ...(given as Fields), toolCallId: callId };
      return {
        runtime,
        execute: (input, actionId) => invoke(tool, 'execute', input, Object.assign(runtime, { actionId })),
      };
    },
  };
}

function toDefaultOutput(output: unknown): Fields {
  if (typeof output === 'string') return { type: 'text', value: output };
  return { type: 'json', value: JSON.parse(JSON.stringify(output ?? null)) as unknown };
}

function addOutputNote(shown: Fields, note: string | undefined): Fields {
  if (note === undefined) return shown;
  const result = shown['value'];
  const isContent = shown['type'] === 'content' && Array.isArray(result);
  return { ...shown, value: isContent ? [textPart(note), ...(result as unknown[])] : wrapWithNote(result, note) };
}

function isResumed({ messages = [], toolCallId }: Fields): boolean {
  return (messages as readonly Fields[])
    .flatMap(({ content }) => (Array.isArray(content) ? (content as Fields[]) : []))
    .some((part) => part['type'] === 'tool-approval-request' && part['toolCallId'] === toolCallId);
}
