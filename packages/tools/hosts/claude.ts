import { validate } from '../schema.ts';
import { isWaiting } from '../ask.ts';
import { runOnce, type Execute } from '../execute.ts';
import { RUNNER, type Runner } from '../later/runner.ts';
import type { GovernOptions } from '../options.ts';
import { findReturnedError } from '../returned-error.ts';
import { evaluate, field, invoke, type Fields } from '../values.ts';
import { watchAsync } from '../watch.ts';
import { showParts, showValue } from './model-text.ts';
import { errorText, isDeclaredRead, textPart } from './results.ts';

const MUST_WAIT = Symbol.for('mandate-tools.mustWait');

interface Deferral {
  hookSpecificOutput?: { hookEventName: 'PreToolUse'; permissionDecision: 'defer' };
}

/** Returns a `PreToolUse` hook of the Claude Agent SDK that ends the query while one of these governed tools waits. */
export function pauseHook(tools: readonly { readonly name: string }[]): (event: object) => Promise<Deferral> {
  const longestFirst = [...tools].sort((a, b) => b.name.length - a.name.length) as readonly Fields[];
  if (!longestFirst.every((tool) => MUST_WAIT in tool)) throw new TypeError('pauseHook needs the result of govern.');
  return async (event) => {
    const { tool_name: name, tool_input: input, tool_use_id: callId } = event as Fields;
    const tool = longestFirst.find((each) => String(name).endsWith(`__${String(each['name'])}`));
    if (!(await evaluate(tool?.[MUST_WAIT], input, callId))) return {};
    return { hookSpecificOutput: { hookEventName: 'PreToolUse', permissionDecision: 'defer' } };
  };
}

export function adaptClaude(tool: Fields, name: string, options: GovernOptions): unknown {
  const schema = tool['inputSchema'];
  const isRead = isDeclaredRead(tool);
  const runWith =
    (extra: unknown): Execute =>
    (input, actionId) =>
      invoke(tool, 'handler', input, { ...(extra as Fields), actionId });
  const runner: Runner = {
    tool: name,
    schema,
    options,
    findError: findClaudeError,
    isRead,
    showResult: (_tool, { result }) => showContent(result),
    prepare: (_due, runtime = {}) => ({ runtime, execute: runWith(runtime) }),
  };
  return {
    ...tool,
    [RUNNER]: runner,
    // A hook sees the arguments before defaults are filled in, and the handler afterwards.
    async [MUST_WAIT](given: unknown, callId: unknown): Promise<boolean> {
      if (options.watch === true || options.later === true) return false;
      const { value, issues } = await validate(schema, given);
      return issues === undefined && isWaiting(options, { tool: name, input: value, callId });
    },
    handler(input: unknown, extra: Fields = {}): Promise<unknown> {
      const callId = field(extra['_meta'], 'claudecode/toolUseId');
      const call = { tool: name, input, callId, signal: extra['signal'], runtime: extra, schema, isRead };
      const run = runWith(extra);
      if (options.watch === true) return watchAsync(options, call, (actionId) => run(input, actionId));
      const runOrThrow: Execute = async (edited, actionId) => {
        const result = await run(edited, actionId);
        const error = findClaudeError(result);
        // The model reads the error together with what it means for a second call.
        if (error !== undefined) throw error;
        return result;
      };
      return runOnce(options, call, runOrThrow).then(
        ({ result, note }) => {
          const isWhole = Array.isArray(field(result, 'content'));
          const whole = (isWhole ? result : { content: [textPart(JSON.stringify(result))] }) as { content: unknown[] };
          return note === undefined ? whole : { ...whole, content: [textPart(note), ...whole.content] };
        },
        (error: unknown) => ({ content: [textPart(errorText(error))], isError: true }),
      );
    },
  };
}

function showContent(result: unknown): string | undefined {
  const content = field(result, 'content');
  return Array.isArray(content) ? showParts(content) : showValue(result);
}

function findClaudeError(result: unknown): Error | undefined {
  if (field(result, 'isError') !== true) return undefined;
  return findReturnedError(result) ?? new Error('the tool returned an error');
}
