import { isInWorkflow } from './activity.ts';
import { adaptAiSdk } from './hosts/ai-sdk.ts';
import { adaptClaude } from './hosts/claude.ts';
import { adaptFunction } from './hosts/function.ts';
import { adaptLangChain } from './hosts/langchain.ts';
import { adaptMastra } from './hosts/mastra.ts';
import { adaptOpenAi } from './hosts/openai.ts';
import { requireValidOptions, type GovernOptions } from './options.ts';
import type { Governed, GovernedFunction, LastPart, OptionsFor, Parsed, ToolContext } from './tool-types.ts';
import { isObject, isPlainObject, toText, type AnyFunction, type Fields } from './values.ts';
import { warnOnce } from './warnings.ts';

/** Governs the options of `tool()` in OpenAI's Agents SDK. */
export function govern<
  const Tool,
  Schema,
  Result,
  // These two take the types that the caller has written, which no fixed type could.
  // oxlint-disable-next-line typescript/no-unnecessary-type-parameters
  Context = { readonly context: unknown },
  // oxlint-disable-next-line typescript/no-unnecessary-type-parameters
  Details = { readonly signal?: AbortSignal | undefined; readonly toolCall?: unknown },
>(
  tool: Tool & { parameters: Schema; execute: (input: Parsed<Schema>, context?: Context, details?: Details) => Result },
  options?: GovernOptions<Parsed<Schema>, Awaited<Result>>,
): NoInfer<Tool>;
/** Governs a plain function with one argument. */
export function govern<Input, Result>(
  tool: (input: Input, context: ToolContext) => Result,
  options?: GovernOptions<Input, NoInfer<LastPart<Awaited<Result>>>>,
): GovernedFunction<Input, Result>;
/** Governs a tool of a framework, or each tool of a record or list. */
export function govern<Tool extends object>(
  tool: Tool & (Tool extends AnyFunction ? never : unknown),
  options?: NoInfer<OptionsFor<Tool>>,
): Governed<Tool>;
export function govern(tool: unknown, given: object = {}): unknown {
  const options: GovernOptions = given;
  requireValidOptions(options);
  if (findAdapter(tool) !== undefined || !isObject(tool)) return adapt(tool, options);
  if (options.name !== undefined) throw new TypeError('govern: the name option only applies to a single tool.');
  if (Array.isArray(tool)) return tool.map((each) => adapt(each, options));
  if (typeof tool['description'] === 'string') return adapt(tool, options);
  // A Map, a promise, or an object whose class has the methods, would become an empty record.
  if (!isPlainObject(tool) && Object.keys(tool).length === 0) return adapt(tool, options);
  return Object.fromEntries(Object.entries(tool).map(([key, each]) => [key, adapt(each, options, key)]));
}

/** Returns the id of the running action, from the context that a framework passes to a governed tool. */
export function getActionId(context: unknown): string {
  if (isObject(context) && typeof context['actionId'] === 'string') return context['actionId'];
  throw new TypeError('getActionId needs the last argument that a governed tool receives.');
}

/** Returns a governed copy of a tool of one framework. */
type Adapter = (tool: Fields, name: string, options: GovernOptions) => unknown;

function findAdapter(tool: unknown): Adapter | undefined {
  if (typeof tool === 'function') return adaptFunction;
  if (!isObject(tool)) return undefined;
  if (typeof tool['_call'] === 'function') return adaptLangChain;
  if (typeof tool['handler'] === 'function' && 'inputSchema' in tool) return adaptClaude;
  if (tool['type'] === 'function' && typeof tool['invoke'] === 'function') {
    throw new TypeError(
      "govern: tool() in OpenAI's Agents SDK hides errors, so govern must go inside it. Write tool(govern({...})).",
    );
  }
  if (typeof tool['execute'] !== 'function') return undefined;
  if ('requireApproval' in tool) return adaptMastra;
  if ('parameters' in tool) return adaptOpenAi;
  return 'inputSchema' in tool ? adaptAiSdk : undefined;
}

function adapt(given: unknown, options: GovernOptions, key?: string): unknown {
  try {
    return adaptTool(given, options, key);
  } catch (error) {
    if (options.watch !== true) throw error;
    warnOnce(`a tool is not watched: ${toText(error)}`);
    return given;
  }
}

function adaptTool(given: unknown, options: GovernOptions, key?: string): unknown {
  if (isInWorkflow()) {
    const advice = 'Make the tool an activity, and name it in the MandatePlugin of mandate-tools/temporal.';
    throw new TypeError(`govern cannot run in a Temporal workflow, which has no network. ${advice}`);
  }
  const adapter = findAdapter(given);
  if (adapter === undefined) {
    throw new TypeError(`govern: ${key ?? 'this value'} is neither a function nor a tool that this process executes.`);
  }
  const tool = given as Fields;
  const own = adapter === adaptMastra ? tool['id'] : tool['name'];
  const name = options.name ?? (adapter === adaptFunction || adapter === adaptMastra ? (key ?? own) : (own ?? key));
  if (typeof name !== 'string' || name === '') {
    throw new TypeError('govern: the tool has no name. Write govern({ NAME: tool }), or set the name option.');
  }
  const needsSession = options.watch !== true && [adaptAiSdk, adaptOpenAi, adaptClaude].includes(adapter);
  if (needsSession && options.session === undefined) {
    throw new TypeError(`govern: ${name} needs the session option, the ID of the conversation or job.`);
  }
  return adapter(tool, name, options);
}
