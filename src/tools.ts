/**
 * Puts the tools of an agent under Mandate: each call is judged by the rules, approved if they require it, and executed
 * once. This file has no imports, so that a copy of it works anywhere.
 */

export interface GovernOptions<Input = unknown, Result = unknown> {
  /** The conversation or job. Equal calls of one session are one action. Default in LangGraph and Mastra: the thread. */
  readonly session?: string | (() => string) | undefined;
  /** The name in rules and requests, for a single tool. Default: its own name, or its key in the record. */
  readonly name?: string | undefined;
  /** Facts for rules and approvers, which the model neither sets nor reads. At most 32 KB, within 10 seconds. */
  readonly context?: Facts | ((input: Input, call: ContextCall) => Facts | PromiseLike<Facts>) | undefined;
  /** Executes each call untouched, and only reports it. Mandate records what the rules would have done. */
  readonly watch?: boolean | undefined;
  /** How long a call waits for a decision before the model reads "Not executed yet". Default: 300. */
  readonly waitSeconds?: number | undefined;
  /** Pauses the framework's run instead of waiting: `true`, or in LangGraph its function `interrupt`. */
  readonly pause?: boolean | ((request: { mandate: string }) => unknown) | undefined;
  /** Withdraws the request if the run is aborted while the call waits. By default, it stays open for a retry. */
  readonly withdrawOnAbort?: boolean | undefined;
  /** Identifies an action across sessions, such as the order of a refund. `false`: this call needs no key. */
  readonly key?: ((input: Input) => string | number | false | undefined) | undefined;
  /** Executes an equal call again if the model makes it again, as a switch needs. With `ask`, a person decides. */
  readonly repeatable?: boolean | 'ask' | undefined;
  /** Returns true for an error after which the tool has certainly had no effect, as after `NothingHappened`. */
  readonly nothingHappened?: ((error: Error & Readonly<Record<string, unknown>>) => boolean) | undefined;
  /** Returns the result of a call whose outcome is unknown, or undefined if it finds no effect. */
  readonly lookUp?:
    ((input: Input, actionId: string) => Result | undefined | PromiseLike<Result | undefined>) | undefined;
  /** If false, results stay in this process. */
  readonly store?: boolean | undefined;
  /** How long the tool may run before its outcome counts as unknown. Default: 60. */
  readonly timeoutSeconds?: number | undefined;
  /** How long to keep trying if Mandate does not answer. Default: 20. */
  readonly retrySeconds?: number | undefined;
  /** Default: MANDATE_URL. */
  readonly url?: string | undefined;
  /** Default: MANDATE_AGENT_KEY. */
  readonly agentKey?: string | undefined;
}

const OPTION_NAMES: Readonly<Record<keyof GovernOptions, true>> = {
  session: true,
  name: true,
  context: true,
  watch: true,
  waitSeconds: true,
  pause: true,
  withdrawOnAbort: true,
  key: true,
  repeatable: true,
  nothingHappened: true,
  lookUp: true,
  store: true,
  timeoutSeconds: true,
  retrySeconds: true,
  url: true,
  agentKey: true,
};

// Any object but a function. Only the second type accepts interfaces.
type Facts = Readonly<Record<string, unknown>> | (object & { readonly [Symbol.hasInstance]?: never });

/** The second argument of the function `context`. */
export interface ContextCall {
  readonly tool: string;
  /** Aborts when the facts are no longer needed. */
  readonly signal: AbortSignal;
  /**
   * What the framework passes to the tool besides its input. For a plain function, the options of the call.
   * Undefined in `pauseHook`.
   */
  readonly runtime: unknown;
}

/** Why a call has no result. `done` means that it was executed earlier, and that its result is not stored. */
export type CallStatus =
  | 'waiting'
  | 'denied'
  | 'rejected'
  | 'stopped'
  | 'conflict'
  | 'failed'
  | 'unknown'
  | 'done'
  | 'invalid'
  | 'unreachable';

/** A governed call has no result. The message is written for the model. */
export class CallError extends Error {
  override readonly name = 'CallError';
  readonly status: CallStatus;
  /** The id of the action and of its request. */
  readonly actionId: string | undefined;

  constructor(status: CallStatus, message: string, actionId?: string, cause?: unknown) {
    super(message, cause === undefined ? {} : { cause });
    this.status = status;
    this.actionId = actionId;
  }
}

/** A tool throws this if it certainly had no effect. After any other error, the outcome is unknown. */
export class NothingHappened extends Error {
  override readonly name = 'NothingHappened';
}

/** The second argument that a governed plain function receives. */
export interface ToolContext {
  /** The same for each try of an action, so it can serve as an idempotency key. */
  readonly actionId: string;
  readonly signal: AbortSignal | undefined;
}

/** The second argument of a call of a governed plain function. */
export interface CallOptions {
  readonly session?: string | undefined;
  /** The model's id of the call. A `repeatable` tool is executed once for each id. */
  readonly callId?: string | undefined;
  readonly signal?: AbortSignal | undefined;
}

type AnyFunction = (...values: never[]) => unknown;
type Parsed<Schema> = Schema extends { readonly '~standard': { readonly types?: { output: infer Output } | undefined } }
  ? Output
  : unknown;
type Runner<Tool> = Tool extends AnyFunction
  ? Tool
  : Tool extends { readonly lc_namespace: unknown }
    ? (input: Tool extends { schema: infer Schema } ? Parsed<Schema> : unknown) => unknown
    : Tool extends { handler: infer Handler; inputSchema: unknown }
      ? Handler
      : Tool extends { execute?: infer Execute } & ({ inputSchema: unknown } | { parameters: unknown } | { id: string })
        ? NonNullable<Execute>
        : never;
type Runners<Tool> = [Runner<Tool>] extends [never]
  ? Runner<Tool extends readonly unknown[] ? Tool[number] : Tool[keyof Tool]>
  : Runner<Tool>;
type InputOf<Run> = Run extends (input: infer Input, ...others: never[]) => unknown ? Input : never;
type ResultOf<Run> = Run extends (...values: never[]) => infer Result ? LastPart<Awaited<Result>> : never;
type LastPart<Result> = Result extends AsyncIterable<infer Part> ? Part : Result;
type OptionsFor<Tool> = GovernOptions<InputOf<Runners<Tool>>, ResultOf<Runners<Tool>>>;
type GovernedFunction<Input, Result> = (
  ...values: undefined extends Input ? [input?: Input, call?: CallOptions] : [input: Input, call?: CallOptions]
) => Result extends AsyncGenerator<infer Part> ? AsyncGenerator<Part, void> : Promise<Awaited<Result>>;

/** The tools of frameworks keep their types. Plain functions become asynchronous. */
export type Governed<Tool> = Tool extends (input: infer Input, context: ToolContext) => infer Result
  ? GovernedFunction<Input, Result>
  : Tool extends Readonly<Record<string, AnyFunction>> | readonly AnyFunction[]
    ? { [Name in keyof Tool]: Tool[Name] extends AnyFunction ? Governed<Tool[Name]> : never }
    : Tool extends AnyFunction
      ? never
      : Tool;

/** Governs the options of `tool()` in OpenAI's Agents SDK. */
export function govern<
  const Tool,
  Schema,
  Result,
  // These two take the types that the caller has written, which no fixed type could.
  // oxlint-disable-next-line typescript/no-unnecessary-type-parameters
  Context = { readonly context: unknown },
  // oxlint-disable-next-line typescript/no-unnecessary-type-parameters
  Details = { readonly signal?: AbortSignal | undefined },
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
  for (const name of Object.keys(options).filter((each) => !Object.hasOwn(OPTION_NAMES, each)))
    warnOnce(`the option ${name} is unknown and has no effect. The options: ${Object.keys(OPTION_NAMES).join(', ')}.`);
  if (findAdapter(tool) !== undefined || !isObject(tool)) return adapt(tool, options);
  if (options.name !== undefined) throw new TypeError('govern: the option name is for a single tool.');
  if (Array.isArray(tool)) return tool.map((each) => adapt(each, options));
  if (typeof tool['description'] === 'string') return adapt(tool, options);
  return Object.fromEntries(Object.entries(tool).map(([key, each]) => [key, adapt(each, options, key)]));
}

/** Returns the id of the running action, from the context that a framework passes to a governed tool. */
export function getActionId(context: unknown): string {
  if (isObject(context) && typeof context['actionId'] === 'string') return context['actionId'];
  throw new TypeError('getActionId needs the last argument that a governed tool receives.');
}

/** Sends the reports of watched calls. Only needed before `process.exit`, or before a serverless function returns. */
export function flushReports(): Promise<void> {
  return (sending ??= Promise.resolve().then(sendReports));
}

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

// The frameworks. Each adapter returns a copy of its tool.

type Fields = Record<string | symbol, unknown>;
type Adapter = (tool: Fields, name: string, options: GovernOptions) => unknown;

const MUST_WAIT = Symbol('mustWait');
const MAX_NOTES = 1_000;

function findAdapter(tool: unknown): Adapter | undefined {
  if (typeof tool === 'function') return adaptFunction;
  if (!isObject(tool)) return undefined;
  if (typeof tool['_call'] === 'function') return adaptLangChain;
  if (typeof tool['handler'] === 'function' && 'inputSchema' in tool) return adaptClaude;
  if (tool['type'] === 'function' && typeof tool['invoke'] === 'function') {
    throw new TypeError("govern: a finished tool of OpenAI's Agents SDK hides its errors. Write tool(govern({...})).");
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
  const adapter = findAdapter(given);
  if (adapter === undefined) {
    throw new TypeError(`govern: ${key ?? 'this value'} is neither a function nor a tool that this process executes.`);
  }
  const tool = given as Fields;
  const own = adapter === adaptMastra ? tool['id'] : tool['name'];
  const name = options.name ?? (adapter === adaptFunction || adapter === adaptMastra ? (key ?? own) : (own ?? key));
  if (typeof name !== 'string' || name === '') {
    throw new TypeError('govern: the tool has no name. Write govern({ NAME: tool }), or set the option name.');
  }
  const needsSession = options.watch !== true && [adaptAiSdk, adaptOpenAi, adaptClaude].includes(adapter);
  if (needsSession && options.session === undefined) {
    throw new TypeError(`govern: ${name} needs the option session, the id of the conversation or job.`);
  }
  return adapter(tool, name, options);
}

function adaptFunction(tool: Fields, name: string, options: GovernOptions): unknown {
  if (options.watch === true) return watchFunction(tool, name, options);
  const run = isStreaming(tool)
    ? streamOnce
    : async (...values: Parameters<typeof runOnce>) => (await runOnce(...values)).result;
  return (input: unknown, given: CallOptions = {}) => {
    if (!isObject(given)) throw new TypeError(`${name} is governed, so it takes its arguments in one object.`);
    const { session, callId, signal }: CallOptions = given;
    const own = { ...options, session: session ?? options.session };
    return run(own, { tool: name, input, callId, signal, runtime: given }, (edited, actionId) =>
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

function adaptAiSdk(tool: Fields, name: string, options: GovernOptions): unknown {
  const toCall = (input: unknown, runtime: Fields): Call => {
    const { toolCallId: callId, abortSignal: signal } = runtime;
    return { tool: name, input, callId, signal, runtime, schema: tool['inputSchema'] };
  };
  if (options.watch === true) {
    // The SDK recognizes a stream only if it is returned at once, as any function that is not async may do.
    const isAsync = typeOf(tool['execute']) === 'AsyncFunction';
    const watch = isStreaming(tool['execute']) ? watchStream : isAsync ? watchAsync : watchNow;
    const watched = (input: unknown, context: Fields = {}): unknown =>
      watch(options, toCall(input, context), (actionId) => invoke(tool, 'execute', input, { ...context, actionId }));
    return { ...tool, execute: watched };
  }
  // The application gets the result with its exact type, so notes reach the model on another way.
  const notes = new Map<unknown, string | undefined>();
  const prepare = (input: unknown, context: Fields = {}): Parameters<typeof runOnce> => {
    const onNote = (note: string | undefined): void => {
      notes.set(context['toolCallId'], note);
      if (notes.size > MAX_NOTES) notes.delete(notes.keys().next().value);
    };
    const call = { ...toCall(input, context), onNote };
    return [options, call, (edited, actionId) => invoke(tool, 'execute', edited, { ...context, actionId })];
  };
  const execute = async (input: unknown, context?: Fields): Promise<unknown> => {
    let last: unknown;
    for await (const part of streamOnce(...prepare(input, context))) last = part;
    return last;
  };
  // Version 6 asks again on resume, and denies the call if the answer has become false.
  const needsApproval = async (input: unknown, context: Fields): Promise<unknown> =>
    (context['messages'] as readonly Fields[])
      .flatMap(({ content }) => (Array.isArray(content) ? (content as Fields[]) : []))
      .some((part) => part['type'] === 'tool-approval-request' && part['toolCallId'] === context['toolCallId']) ||
    (await mustWait(options, toCall(input, context))) ||
    Boolean(await evaluate(tool['needsApproval'], input, context));
  return {
    ...tool,
    ...(Boolean(options.pause) && { needsApproval }),
    execute: isStreaming(tool['execute'])
      ? (input: unknown, context?: Fields) => streamOnce(...prepare(input, context))
      : execute,
    async toModelOutput(given: Fields): Promise<unknown> {
      const { output = null, toolCallId } = given;
      const shown = ((await evaluate(tool['toModelOutput'], given)) ??
        (typeof output === 'string'
          ? { type: 'text', value: output }
          : { type: 'json', value: JSON.parse(JSON.stringify(output)) as unknown })) as Fields;
      const note = notes.get(toolCallId);
      if (note === undefined) return shown;
      const result = shown['value'];
      const isContent = shown['type'] === 'content' && Array.isArray(result);
      return { ...shown, value: isContent ? [textPart(note), ...(result as unknown[])] : addNote({ result, note }) };
    },
  };
}

function adaptOpenAi(tool: Fields, name: string, options: GovernOptions): unknown {
  const needsApproval = async (runtime: unknown, input: unknown, callId: unknown): Promise<boolean> =>
    (await mustWait(options, { tool: name, input, callId, runtime })) ||
    Boolean(await evaluate(tool['needsApproval'], runtime, input, callId));
  return {
    ...tool,
    name: tool['name'] ?? name,
    ...(Boolean(options.pause) && options.watch !== true && { needsApproval }),
    async execute(input: unknown, runtime: unknown, details: Fields = {}): Promise<unknown> {
      const { toolCall, signal } = details;
      const callId = field(toolCall, 'callId');
      const call = { tool: name, input, callId, signal, runtime, schema: tool['parameters'] };
      const run: Execute = (edited, actionId) => invoke(tool, 'execute', edited, runtime, { ...details, actionId });
      if (options.watch === true) return watchAsync(options, call, (actionId) => run(input, actionId));
      const running = runOnce(options, call, run);
      return tool['outputSchema'] === undefined ? running.then(addNote, errorText) : (await running).result;
    },
  };
}

function adaptLangChain(tool: Fields, name: string, options: GovernOptions): unknown {
  if (options.pause === true && options.watch !== true)
    throw new TypeError(`govern: to pause ${name}, pass LangGraph's function: pause: interrupt.`);
  return copyWith(tool, {
    async _call(input: unknown, manager: Fields | undefined, config: Fields = {}): Promise<unknown> {
      const { toolCall, configurable, signal } = config;
      const callId = field(toolCall, 'id') ?? numberInTask(config, name, input);
      const thread = field(configurable, 'thread_id');
      const call = { tool: name, input, callId, thread, signal, runtime: config, schema: tool['schema'] };
      const run: Execute = (edited, actionId) => invoke(tool, '_call', edited, manager, { ...config, actionId });
      if (options.watch === true) return watchAsync(options, call, (actionId) => run(input, actionId));
      const running = runOnce(options, call, async (edited, actionId) => {
        const result = await run(edited, actionId);
        if (!isStream(result)) return result;
        // A generator yields events, and returns its result.
        for (const events = result[Symbol.asyncIterator](); ;) {
          const { done, value } = await events.next();
          if (done === true) return value;
          if (manager !== undefined) await invoke(manager, 'handleToolEvent', value);
        }
      }).then(({ result, note }) => ({ result: reviveOutput(result, field(toolCall, 'id')), note }));
      // A program that calls the tool must not mistake a refusal for a result.
      if (toolCall === undefined) return (await running).result;
      if (tool['responseFormat'] !== 'content_and_artifact') return running.then(addNote, errorText);
      return running.then(
        ({ result, note }) => [addNote({ result: field(result, '0'), note }), field(result, '1')],
        (error: unknown) => [errorText(error), undefined],
      );
    },
  });
}

const taskCounts = new WeakMap<object, Map<string, number>>();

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

/** Restores a command or a message of LangChain that was stored as JSON, as the answer to the given call. */
function reviveOutput(result: unknown, callId: unknown): unknown {
  if (!isObject(result) || Object.getPrototypeOf(result) !== Object.prototype) return result;
  if (result['lc'] === 1 && field(result['kwargs'], 'tool_call_id') !== undefined)
    return field(result['kwargs'], 'content');
  if (result['lg_name'] !== 'Command') return result;
  const command = JSON.parse(JSON.stringify(result), (name, value: unknown) =>
    name === 'tool_call_id' ? (callId ?? value) : value,
  ) as Fields;
  const { update = {} } = command;
  const toTuples = (): unknown => (Array.isArray(update) ? update : Object.entries(update ?? {}));
  return Object.assign(Object.create({ _updateAsTuples: toTuples, lc_direct_tool_output: true }) as object, command);
}

function adaptMastra(tool: Fields, name: string, options: GovernOptions): unknown {
  if (tool['suspendSchema'] !== undefined && options.watch !== true) {
    throw new TypeError(`govern: ${name} suspends itself, so it runs more than once. Use the option pause instead.`);
  }
  return copyWith(tool, {
    async execute(given: unknown, context: Fields = {}): Promise<unknown> {
      const host = (context['agent'] ?? context['workflow'] ?? context) as Fields;
      const { toolCallId: callId, resumeData } = host;
      // Mastra would parse the input a second time for a copy of the context.
      const run: Execute = (edited, actionId) => invoke(tool, 'execute', edited, Object.assign(context, { actionId }));
      const [schema, signal] = [tool['inputSchema'], context['abortSignal']];
      const thread = options.session === undefined ? findMastraThread(host, context) : undefined;
      const call = { tool: name, input: given, callId, thread, signal, runtime: context, schema };
      if (options.watch === true) return watchAsync(options, call, (actionId) => run(given, actionId));
      // Mastra does not parse the arguments of a resumed call, which would then be another call than the approved one.
      const isRaw = callId !== undefined && (resumeData ?? undefined) !== undefined;
      const { value: input = given } = isRaw ? await validate(schema, given) : {};
      try {
        const finished = await runOnce(options, { ...call, input }, run);
        const hasFixedShape = callId === undefined || (tool['outputSchema'] ?? tool['toModelOutput']) !== undefined;
        return hasFixedShape ? finished.result : addNote(finished);
      } catch (error) {
        const isWaiting = error instanceof CallError && error.status === 'waiting';
        if (!isWaiting || !options.pause || host['suspend'] === undefined) throw error;
        return invoke(host, 'suspend', { mandate: error.actionId });
      }
    },
  });
}

const SUB_AGENT_MEMORY = JSON.stringify({ lastMessages: false, generateTitle: false });
const DELEGATION = /-[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/;
// The first of the three ids can be that of the application.
const NESTED_DELEGATION = /(?:-?[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}){3}$/;

/**
 * Returns the thread of the conversation. Each delegation appends a random id to the thread, and the name of the
 * sub-agent to the resource. Applications end their threads with such ids too, so only both together prove one.
 */
async function findMastraThread(
  { threadId, resourceId, agentId }: Fields,
  { mastra, requestContext }: Fields,
): Promise<unknown> {
  if (typeof threadId !== 'string' || typeof resourceId !== 'string' || !DELEGATION.test(threadId)) return threadId;
  const list = async (owner: unknown): Promise<Fields> => {
    try {
      return { ...((await invoke(owner as Fields, 'listAgents', { requestContext })) as Fields) };
    } catch {
      return {};
    }
  };
  const agents = new Map(Object.values(await list(mastra)).map((each) => [field(each, 'id'), each]));
  const delegations: { name: string; from: unknown; to: unknown }[] = [];
  for (const [from, agent] of agents) {
    for (const [name, each] of Object.entries(await list(agent))) {
      delegations.push({ name, from, to: field(each, 'id') });
      agents.set(field(each, 'id'), each);
    }
  }
  const strip = (thread: string, resource: string, agent: unknown): string => {
    const found = delegations.find(({ name, to }) => to === agent && resource.endsWith(`-${name}`));
    if (found === undefined || !DELEGATION.test(thread)) return thread;
    return strip(thread.replace(DELEGATION, ''), resource.slice(0, -found.name.length - 1), found.from);
  };
  const thread = strip(threadId, resourceId, agentId);
  // A supervisor that is not registered shows only in the settings that it gives to the memory of its sub-agent.
  const memory = tryTo(() => invoke(requestContext as Fields, 'get', 'MastraMemory'));
  const isDelegated = tryTo(() => JSON.stringify(field(memory, 'memoryConfig'))) === SUB_AGENT_MEMORY;
  if (thread !== threadId || !isDelegated) return thread;
  // After nested delegations, the conversation is not known, and a repeated job would run again.
  return NESTED_DELEGATION.test(threadId) ? undefined : threadId.replace(DELEGATION, '');
}

function adaptClaude(tool: Fields, name: string, options: GovernOptions): unknown {
  const schema = tool['inputSchema'];
  return {
    ...tool,
    // A hook sees the arguments before defaults are filled in, and the handler afterwards.
    async [MUST_WAIT](given: unknown, callId: unknown): Promise<boolean> {
      if (options.watch === true) return false;
      const { value, issues } = await validate(schema, given);
      return issues === undefined && mustWait(options, { tool: name, input: value, callId });
    },
    handler(input: unknown, extra: Fields = {}): Promise<unknown> {
      const callId = field(extra['_meta'], 'claudecode/toolUseId');
      const call = { tool: name, input, callId, signal: extra['signal'], runtime: extra, schema, findError };
      const run: Execute = (edited, actionId) => invoke(tool, 'handler', edited, { ...extra, actionId });
      if (options.watch === true) return watchAsync(options, call, (actionId) => run(input, actionId));
      return runOnce(options, call, run).then(
        ({ result, note }) => {
          const isWhole = Array.isArray(field(result, 'content'));
          const whole = (isWhole ? result : { content: [textPart(JSON.stringify(result))] }) as { content: unknown[] };
          return note === undefined ? whole : { ...whole, content: [textPart(note), ...whole.content] };
        },
        (error: unknown) => ({ content: [textPart(errorText(error))] }),
      );
    },
  };
}

function findError(result: unknown): Error | undefined {
  if (field(result, 'isError') !== true) return undefined;
  const parts = [field(result, 'content')].flat().map((part) => toText(field(part, 'text') ?? part));
  return new Error(parts.join('\n'), { cause: result });
}

function addNote({ result, note }: Finished): unknown {
  // LangGraph's commands and messages must stay what they are.
  if (note === undefined || field(result, 'lc_direct_tool_output') === true) return result;
  return typeof result === 'string' ? `${note}\n\n${result}` : { note, result };
}

function errorText(error: unknown): string {
  if (error instanceof CallError) return error.message;
  throw error;
}

// One call: ask, claim, execute, report.

interface Call {
  readonly tool: string;
  readonly input: unknown;
  readonly callId?: unknown;
  /** The framework's id of the conversation, or a promise of it. */
  readonly thread?: unknown;
  readonly signal?: unknown;
  readonly runtime?: unknown;
  readonly schema?: unknown;
  /** For tools that return their errors. */
  readonly findError?: (result: unknown) => Error | undefined;
  readonly onNote?: (note: string | undefined) => void;
}

interface Finished {
  readonly result: unknown;
  /** What the model must know besides the result. */
  readonly note: string | undefined;
}

/** The permission to execute a call. Exactly one of its functions must be called afterwards. */
interface Claim {
  readonly actionId: string;
  readonly input: unknown;
  readonly note: string | undefined;
  finish(result: unknown): Promise<Finished>;
  /** Throws, unless `lookUp` finds the effect. */
  fail(error: unknown, isSilent?: boolean): Promise<Finished>;
}

type Execute = (input: unknown, actionId: string) => unknown;

interface Answer {
  readonly status: CallStatus | 'run' | 'ready' | 'recorded' | 'withdrawn' | 'refused';
  readonly id?: string;
  readonly message?: string;
  readonly edits?: Fields;
  readonly result?: unknown;
  readonly isReplay?: boolean;
  readonly at?: string;
  readonly startWithinMs?: number;
  readonly isRunning?: boolean;
  readonly reversible?: boolean;
  /** Added by this client: why the look-up of the context has failed. */
  readonly cause?: unknown;
}

const MAX_CALL_BYTES = 250_000;
const MAX_CONTEXT_BYTES = 32_768;
const CONTEXT_SECONDS = 10;
const MAX_RESULT_BYTES = 15 * 1_024 * 1_024;
// Proxies close connections that stay silent for 30 seconds.
const POLL_SECONDS = 25;
const RETRY_MS = 500;
// An aborted run waits this long for a server that does not answer.
const WITHDRAW_SECONDS = 5;
const ABANDONED = 'its stream was not read to the end';

async function runOnce(options: GovernOptions, call: Call, execute: Execute): Promise<Finished> {
  const claim = await begin(options, call);
  if ('result' in claim) return claim;
  let result: unknown;
  try {
    result = await execute(claim.input, claim.actionId);
  } catch (error) {
    return claim.fail(error);
  }
  const error = call.findError?.(result);
  return error === undefined ? claim.finish(result) : claim.fail(error);
}

/** Passes on the parts of a streaming tool. The last part is its result. */
async function* streamOnce(options: GovernOptions, call: Call, execute: Execute): AsyncGenerator<unknown, void> {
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
    await claim.finish(last);
    if (parts !== undefined) return;
  } catch (error) {
    isAbandoned = false;
    last = (await claim.fail(error)).result;
  } finally {
    if (isAbandoned) await claim.fail(new Error(ABANDONED), true).catch(() => undefined);
  }
  yield last;
}

/** Returns the permission to execute, or the result of an equal call. */
async function begin(options: GovernOptions, given: Call): Promise<Claim | Finished> {
  const attempt = crypto.randomUUID();
  const call = { ...given, input: copyArguments(given.input) };
  const described = await describe(options, { ...call, callId: call.callId ?? attempt });
  let requestId: string | undefined;
  const withdrawIfAborted = async (): Promise<void> => {
    if (options.withdrawOnAbort === true && isAborted(call) && requestId !== undefined)
      await withdraw(options, requestId, 'The run was aborted.');
  };
  const answer = await waitForClaim(options, call, { described, attempt, onAction: (id) => (requestId = id) }).catch(
    async (error: unknown) => {
      await withdrawIfAborted();
      throw error;
    },
  );
  const { status, id: actionId = '', edits } = answer;
  const note = edits && `An approver changed these arguments before the call ran: ${JSON.stringify(edits)}.`;
  const report = (outcome: Fields): Promise<void> => reportOutcome(options, actionId, { attempt, ...outcome });
  const finish = async (result: unknown): Promise<Finished> => {
    await report({ outcome: 'happened', ...(options.store !== false && { result: toStored(result) }) });
    return { result, note };
  };
  const lookUp = async (message: string, cause?: unknown): Promise<Finished> => {
    // A search that fails has found nothing.
    const found = await (async () => options.lookUp?.(applyEdits(call.input, edits), actionId))().catch(
      () => undefined,
    );
    if (found === undefined || found === null) throw new CallError('unknown', message, actionId, cause);
    return finish(found);
  };
  const fail = async (cause: unknown, isSilent = false): Promise<Finished> => {
    const error = toText(cause);
    const isCertain = !isSilent && hadNoEffect(options, cause);
    const isHarmless = !isSilent && !isAborted(call) && answer.reversible === true;
    await report({ outcome: isCertain || isHarmless ? 'failed' : 'unknown', error });
    if (isCertain) throw new CallError('failed', `Not executed: ${error}`, actionId, cause);
    if (isHarmless) throw new CallError('failed', `The tool failed: ${error}`, actionId, cause);
    const advice =
      'If the error plainly refuses the call, correct the arguments or tell the user. Otherwise do not try to do the same in another way.';
    return lookUp(`It is not known whether this call took effect: ${error} (action ${actionId}). ${advice}`, cause);
  };

  if (status === 'unknown') return lookUp(answer.message ?? '');
  if (status === 'done') {
    const again = answer.isReplay ? undefined : `This call was already executed at ${answer.at} and was not repeated.`;
    if ('result' in answer) return { result: answer.result, note: [again, note].join(' ').trim() || undefined };
    throw new CallError('done', [answer.message, note].join(' ').trim(), actionId);
  }
  if (status === 'waiting') await withdrawIfAborted();
  if (status !== 'run')
    throw new CallError(status as CallStatus, answer.message ?? 'Not executed.', answer.id, answer.cause);
  const badEdit = await checkEdits(call, answer);
  const obstacle = findObstacle(call, answer, described);
  if (obstacle !== undefined) {
    await report({ outcome: 'failed', unstarted: true, error: obstacle });
    await withdrawIfAborted();
    throw new CallError('failed', `Not executed: ${obstacle}`, actionId, new NothingHappened(obstacle));
  }
  if (badEdit !== undefined) return fail(new NothingHappened(badEdit));
  return { actionId, input: applyEdits(call.input, edits), note, finish, fail };
}

/** Returns why a permitted call must not start. Its approval stays usable. */
function findObstacle(call: Call, { startWithinMs = 0 }: Answer, described: Fields): string | undefined {
  if (isAborted(call)) return 'the call was aborted.';
  if (startWithinMs <= 0) return 'the permission arrived too late. Make the same call again.';
  // An object that cannot be copied is still shared with the program.
  const isUnchanged = tryTo(() => stringify(toArguments(call.input))) === JSON.stringify(described['input']);
  return isUnchanged ? undefined : 'the program changed the arguments after it made the call.';
}

/** Never throws, because the caller has left, and a request that stays open executes nothing. */
async function withdraw(options: GovernOptions, id: string, reason: string): Promise<void> {
  const retrySeconds = Math.min(options.retrySeconds ?? WITHDRAW_SECONDS, WITHDRAW_SECONDS);
  await post({ ...options, retrySeconds }, `/${encodeURIComponent(id)}/withdraw`, { reason }).catch((error: unknown) =>
    warn(`request ${id} is not withdrawn: ${toText(error).replace(/^Not executed: /, '')}`),
  );
}

function toStored(result: unknown): unknown {
  // The JSON of a command of LangGraph leaves out the graph that it is meant for.
  return field(result, 'lg_name') === 'Command' ? { ...(result as Fields) } : (result ?? null);
}

function isAborted({ signal }: Call): boolean {
  return field(signal, 'aborted') === true;
}

function hadNoEffect({ nothingHappened }: GovernOptions, error: unknown): boolean {
  // Only `true` counts: a promise, or the error that a class returns when it is called, would permit a repetition.
  return error instanceof NothingHappened || tryTo(() => evaluate(nothingHappened, error)) === true;
}

interface Asking {
  readonly described: Fields;
  readonly attempt: string;
  /** Learns the id of the action as soon as the call has one. */
  readonly onAction: (id: string) => void;
}

/** Waits without an attempt, so that a caller that is aborted or dies while it waits has claimed nothing. */
async function waitForClaim(options: GovernOptions, call: Call, asking: Asking): Promise<Answer> {
  const { described, attempt, onAction } = asking;
  const { pause, waitSeconds = 300 } = options;
  const signal = call.signal as AbortSignal | undefined;
  const until = Date.now() + waitSeconds * 1_000;
  // The end of an equal call that is running would not resume a paused run.
  const canWait = ({ status, isRunning }: Answer): boolean =>
    status === 'waiting' && (!pause || isRunning === true) && Date.now() < until;
  let [answer, announced] = [] as [Answer?, (string | undefined)?];
  let [found, sentAt, tries]: [Found, number, number] = [{ fields: {} }, 0, 0];
  // Called for each try, because facts from before an outage are stale.
  const toClaim = async (): Promise<Fields> => {
    if (answer?.status !== 'run') found = await findContext(options, call, answer?.edits);
    [sentAt, tries] = [Date.now(), tries + 1];
    return { ...described, ...found.fields, attempt };
  };
  for (let round = 0; ; round += 1) {
    signal?.throwIfAborted();
    answer = await post(options, '', toClaim, { until: round === 0 || pause ? 0 : until, signal, isClaim: true });
    const { status, startWithinMs = 0 } = answer;
    if (answer.id !== undefined) onAction(answer.id);
    // The permission may have run out on its way. The same attempt can ask how much of it is left.
    if (status === 'run' && startWithinMs > 0 && Date.now() - sentAt > startWithinMs && !signal?.aborted) continue;
    // The unknown outcome may be that of an earlier try, whose answer was lost. Mandate refuses the report otherwise.
    if (status === 'unknown' && tries > 1) {
      tries = 0;
      const path = `/${encodeURIComponent(answer.id ?? '')}/outcome`;
      if ((await post(options, path, { attempt, outcome: 'failed', unstarted: true })).status === 'recorded') continue;
    }
    if (status === 'failed' && 'cause' in found) {
      signal?.throwIfAborted();
      // Other errors may quote facts, which are not for the model.
      if (hadNoEffect(options, found.cause))
        return { ...answer, message: `Not executed: ${toText(found.cause)}`, cause: found.cause };
      warn(`the context of ${call.tool} is missing: ${toText(found.cause)}`);
      return { ...answer, cause: found.cause };
    }
    while (canWait(answer)) {
      if (answer.id !== announced && announce(options, call, answer)) announced = answer.id;
      // JSON has no number for an endless wait.
      const totalWaitSeconds = Math.max(0, Math.min(Number.MAX_SAFE_INTEGER, (until - Date.now()) / 1_000));
      const seconds = Math.min(POLL_SECONDS, totalWaitSeconds);
      const poll = { ...described, ...found.fields, waitSeconds: seconds, totalWaitSeconds };
      answer = await post(options, '', poll, { until, signal, seconds });
      if (answer.id !== undefined) onAction(answer.id);
    }
    // LangGraph's interrupt throws, except that it first returns the values of earlier resumes.
    if (answer.status === 'waiting' && typeof pause === 'function') await pause({ mandate: answer.id ?? '' });
    else if (answer.status !== 'ready') return answer;
    // An approved call that a limit holds back is ready at once, each time.
    if (round > 0) await sleep(RETRY_MS);
  }
}

/** Prints where to decide, and returns true, if a call waits for a request and not for a limit or an equal call. */
function announce(options: GovernOptions, { tool }: Call, { id = '', message = '' }: Answer): boolean {
  if (!message.includes(`request ${id}`)) return false;
  warn(
    `${tool} waits for a person. Decide at ${readAccess(options).url}/requests/${id} or with: mandate approve ${id}`,
  );
  return true;
}

/** Starts or finds the request of a call, and claims nothing. Refusals are reported when the tool is executed. */
async function mustWait(options: GovernOptions, given: Call): Promise<boolean> {
  const call = { ...given, input: copyArguments(given.input) };
  try {
    const body = { ...(await describe(options, call)), ...(await findContext(options, call)).fields };
    const { status, isRunning } = await post(options, '', body);
    return status === 'waiting' && isRunning !== true;
  } catch (error) {
    if (error instanceof CallError) return false;
    throw error;
  }
}

/** Copies the arguments before it waits for anything, because a watched tool may change them. */
async function describe(options: GovernOptions, { tool, input, callId, thread }: Call): Promise<Fields> {
  const { repeatable, store, timeoutSeconds } = options;
  const body = {
    tool,
    input: toArguments(input),
    // Some providers put a long signature after the id.
    callId: typeof callId === 'string' && callId !== '' ? callId.slice(0, 200) : undefined,
    key: findKey(options, tool, input),
    repeatable,
    ...(options.watch !== true && { store, timeoutSeconds }),
  };
  const copy = JSON.parse(toJson(body, MAX_CALL_BYTES)) as Fields;
  const session = evaluate(options.session) ?? (await thread);
  if (typeof session !== 'string' && typeof session !== 'number') {
    throw invalid(`${tool} has no session. Tell the user to pass the id of the conversation to govern as session.`);
  }
  return { session: String(session), ...copy };
}

/** Refuses a call whose key is missing, because it could run a second time in another session. */
function findKey({ key }: GovernOptions, tool: string, input: unknown): string | undefined {
  const found: unknown = key ? key(copyArguments(input)) : false;
  if (found === false) return undefined;
  if ((typeof found === 'string' && found !== '') || Number.isFinite(found)) return String(found);
  const value = isObject(found) ? `a ${typeOf(found)}` : found === '' ? 'an empty text' : String(found);
  throw invalid(`the key of ${tool} is ${value}. Check the arguments, or tell the user to correct the option key.`);
}

/** The fields that a look-up of the context adds to a call, and why it has failed. */
interface Found {
  readonly fields: Fields;
  readonly cause?: unknown;
}

/** Ends the look-ups of watched calls when the program has nothing else to do. */
const openLookUps = new Set<() => void>();

function endLookUps(): void {
  for (const end of openLookUps) end();
}

/** Looks up the context of a call with the approvers' edits. Never rejects. */
function findContext({ context, watch }: GovernOptions, call: Call, edits?: Fields): Promise<Found> {
  if (context === undefined) return Promise.resolve({ fields: {} });
  return new Promise((resolve) => {
    const [aborting, signal] = [new AbortController(), call.signal as AbortSignal | undefined];
    const end = (found: Found): void => {
      resolve(found);
      clearTimeout(timer);
      signal?.removeEventListener('abort', giveUp);
      if (openLookUps.delete(giveUp) && openLookUps.size === 0) process.off('beforeExit', endLookUps);
    };
    const fail = (cause: unknown): void => end({ fields: { contextFailed: true }, cause });
    const accept = (facts: unknown): void => end({ fields: { context: copyFacts(facts), edits } });
    const giveUp = (): void => {
      fail(new Error(`its look-up has not ended in time (at most ${CONTEXT_SECONDS} seconds).`));
      aborting.abort();
    };
    const timer = setTimeout(giveUp, CONTEXT_SECONDS * 1_000);
    if (watch !== true) signal?.addEventListener('abort', giveUp);
    else if (unref(timer) && openLookUps.add(giveUp).size === 1) process.on('beforeExit', endLookUps);
    try {
      const about = { tool: call.tool, signal: aborting.signal, runtime: call.runtime };
      const facts = evaluate(context, applyEdits(call.input, edits), about);
      if (isThenable(facts)) void Promise.resolve(facts).then(accept).catch(fail);
      else accept(facts);
    } catch (error) {
      fail(error);
    }
  });
}

function copyFacts(facts: unknown): unknown {
  if (typeOf(facts ?? {}) !== 'Object') throw new TypeError(`it must be an object, and is a ${typeOf(facts)}.`);
  const text = stringify(facts ?? {});
  const bytes = new TextEncoder().encode(text).length;
  if (bytes <= MAX_CONTEXT_BYTES) return JSON.parse(text);
  throw new RangeError(`it has ${bytes} bytes, and the limit is ${MAX_CONTEXT_BYTES}. Return only the needed facts.`);
}

function toArguments(input: unknown): Fields {
  return isObject(input) && !Array.isArray(input) ? input : { input };
}

/** Returns a copy, so that no function of the program can change the arguments of another. */
function applyEdits(input: unknown, edits: Fields | undefined): unknown {
  if (edits === undefined) return copyArguments(input);
  return copyArguments(toArguments(input) === input ? { ...(input as Fields), ...edits } : edits['input']);
}

/** Copies arguments with their types, so that a program that reuses its object cannot change a judged call. */
function copyArguments(input: unknown): unknown {
  const copies = new Map<object, object>();
  const copy = (value: unknown): unknown => {
    if (typeof value === 'string') return toWellFormed(value);
    if (!isObject(value)) return value;
    const prototype = Object.getPrototypeOf(value) as object | null;
    if (prototype === Date.prototype) return new Date(Number(value));
    if (copies.has(value) || !canCopy(value)) return copies.get(value) ?? value;
    const made = Object.setPrototypeOf(Array.isArray(value) ? [] : {}, prototype) as object;
    copies.set(value, made);
    for (const name of Reflect.ownKeys(value)) {
      const own = Object.getOwnPropertyDescriptor(value, name) ?? {};
      // JSON shows only these members. Others, such as a hidden connection, stay shared.
      const isShown = typeof name === 'string' && own.enumerable === true;
      const shown = isShown && { value: copy(value[name]), enumerable: true, writable: true, configurable: true };
      Object.defineProperty(made, isShown ? toWellFormed(name) : name, shown || own);
    }
    return made;
  };
  // Arguments that are nested too deeply are refused when they are sent.
  return tryTo(() => copy(input)) ?? input;
}

// A method that names a private field, or passes `this` on, may need state that a copy lacks.
const USES_IDENTITY = /\.#|\[native code\]|[(,=]\s*this\s*[,;)]/;

/** Returns false for an object whose copy could behave differently, such as a URL or an entity of a database. */
function canCopy(value: Fields): boolean {
  if (Array.isArray(value)) return true;
  const hasOwnMethod = Object.values(value).some((each) => typeof each === 'function');
  if (typeOf(value) !== 'Object' || 'toJSON' in value || hasOwnMethod) return false;
  const hasPlainMethods = (prototype: object | null): boolean =>
    prototype === null ||
    Object.getPrototypeOf(prototype) === null ||
    (Object.entries(Object.getOwnPropertyDescriptors(prototype))
      .flatMap(([name, member]) => (name === 'constructor' ? [] : (Object.values(member) as unknown[])))
      .every((each) => typeof each !== 'function' || !USES_IDENTITY.test(String(each))) &&
      hasPlainMethods(Object.getPrototypeOf(prototype) as object | null));
  return hasPlainMethods(Object.getPrototypeOf(value) as object | null);
}

async function checkEdits(call: Call, { edits }: Answer): Promise<string | undefined> {
  if (edits === undefined || toArguments(call.input) !== call.input) return undefined;
  const { issues = [] } = await validate(call.schema, JSON.parse(JSON.stringify(applyEdits(call.input, edits))));
  // The other arguments are parsed already, and may no longer look like input.
  const issue = issues.find(
    ({ path: [step] = [] }) => step === undefined || ((field(step, 'key') ?? step) as PropertyKey) in edits,
  );
  return issue && `an approver's changes ${JSON.stringify(edits)} are invalid: ${issue.message}.`;
}

interface Validation {
  readonly value?: unknown;
  readonly issues?: readonly { readonly message: string; readonly path?: readonly unknown[] | undefined }[];
}

/** Takes a Standard Schema, or a record of them. Other schemas accept everything. */
async function validate(schema: unknown, value: unknown): Promise<Validation> {
  const standard = field(schema, '~standard');
  if (isObject(standard)) return (await invoke(standard, 'validate', value)) as Validation;
  const shape = Object.entries(isObject(schema) ? schema : {});
  if (!isObject(schema) || !shape.every(([, each]) => isObject(field(each, '~standard')))) return { value };
  const parsed: Fields = {};
  const issues = [];
  for (const [name, each] of shape) {
    const result = await validate(each, field(value, name));
    parsed[name] = result.value;
    issues.push(...(result.issues ?? []).map(({ message }) => ({ message, path: [name] })));
  }
  return issues.length === 0 ? { value: parsed } : { issues };
}

/** Never throws: the caller needs the result even if Mandate is away, and then records the outcome as unknown. */
async function reportOutcome(options: GovernOptions, actionId: string, report: Fields): Promise<void> {
  const path = `/${encodeURIComponent(actionId)}/outcome`;
  try {
    await post(options, path, report);
  } catch (error) {
    if (error instanceof CallError && error.status === 'unreachable') return;
    // The outcome matters more than a result that is too large or no JSON.
    await post(options, path, { attempt: report['attempt'], outcome: report['outcome'] }).catch(() => undefined);
  }
}

// Watching: the tool runs as it does without Mandate, and its call is reported afterwards.

type Run = (actionId: string) => unknown;

interface Report {
  readonly options: GovernOptions;
  /** Missing if the call cannot be described. */
  readonly body: Promise<Fields | undefined>;
  readonly giveUpAt: number;
}

// Facts that are at hand are read before the tool changes them. A slower look-up runs beside the tool.
const HEAD_START_MS = 5;
const MAX_REPORTS = 10_000;
// A program that ends waits this long for a server that stays silent.
const REPORT_SECONDS = 4;
const reports: Report[] = [];
let sending: Promise<void> | undefined;
let retry: ReturnType<typeof setTimeout> | undefined;

function watchNow(options: GovernOptions, call: Call, run: Run): unknown {
  return startWatching(options, call).execute(run);
}

async function watchAsync(options: GovernOptions, call: Call, run: Run): Promise<unknown> {
  const { found, execute } = startWatching(options, call);
  if (typeof options.context === 'function') await Promise.race([found, sleep(HEAD_START_MS)]);
  return execute(run);
}

async function* watchStream(options: GovernOptions, call: Call, run: Run): AsyncGenerator<unknown, unknown> {
  return yield* (await watchAsync(options, call, run)) as AsyncGenerator;
}

function startWatching(options: GovernOptions, call: Call): { found: Promise<Found>; execute: (run: Run) => unknown } {
  const attempt = crypto.randomUUID();
  const described = describe(options, call).catch((error: unknown) => {
    warnUnrecorded(error);
    return undefined;
  });
  const found = findContext(options, call);
  const end = (outcome: Fields): void => {
    const body = Promise.all([described, found]).then(([fields, context]) => {
      if ('cause' in context) warnOnce(`the context of ${call.tool} is missing: ${toText(context.cause)}`);
      return fields && { ...fields, ...context.fields, attempt, ...outcome };
    });
    if (reports.length >= MAX_REPORTS) return warnUnrecorded(`${MAX_REPORTS} reports are waiting.`);
    reports.push({ options, body, giveUpAt: Date.now() + (options.retrySeconds ?? 20) * 1_000 });
    void flushReports();
  };
  const endWith = (error: unknown): void =>
    end({ outcome: hadNoEffect(options, error) ? 'failed' : 'unknown', error: toText(error) });
  const fail = (error: unknown): never => {
    // A tool that LangGraph interrupts runs again, and is reported then.
    if (field(error, 'name') !== 'GraphInterrupt') endWith(error);
    throw error;
  };
  async function* passOn(parts: AsyncGenerator): AsyncGenerator {
    let outcome: Fields | undefined = { outcome: 'unknown', error: ABANDONED };
    try {
      const result: unknown = yield* parts;
      outcome = { outcome: 'happened' };
      return result;
    } catch (error) {
      outcome = undefined;
      return fail(error);
    } finally {
      if (outcome !== undefined) end(outcome);
    }
  }
  const follow = (result: unknown): unknown => {
    if (isThenable(result)) return Promise.resolve(result).then(follow, fail);
    if (typeOf(result) === 'AsyncGenerator') return passOn(result as AsyncGenerator);
    const error = call.findError?.(result);
    if (error === undefined) end({ outcome: 'happened' });
    else endWith(error);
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

/** Sends the reports in their order, which decides what counts as a repeat. A retry keeps no program running. */
async function sendReports(): Promise<void> {
  for (let report = reports[0]; report !== undefined; report = reports[0]) {
    const { options, giveUpAt } = report;
    let isAway = false;
    try {
      const body = await report.body;
      const seconds = Math.max(REPORT_SECONDS, options.retrySeconds ?? 0);
      if (body !== undefined) await post({ ...options, retrySeconds: 0 }, '/watched', body, { seconds });
    } catch (error) {
      isAway = field(error, 'status') === 'unreachable';
      warnUnrecorded(isAway ? `Mandate does not answer. To fix it, ${REMEDY}.` : error);
    }
    if (!isAway || Date.now() >= giveUpAt) reports.shift();
    if (!isAway) continue;
    clearTimeout(retry);
    if (reports.length > 0) unref((retry = setTimeout(() => void flushReports(), RETRY_MS)));
    break;
  }
  sending = undefined;
}

function warnUnrecorded(reason: unknown): void {
  warnOnce(`a watched call is not recorded: ${toText(reason).replace(/^Not executed: /, '')}`);
}

// HTTP. Each operation can be repeated.

const REMEDY = 'start Mandate (mandate dev) or check MANDATE_URL';

interface Waiting {
  /** Retries go on until this time, and at least for `retrySeconds`. */
  readonly until?: number;
  /** How long Mandate may hold the answer back. */
  readonly seconds?: number;
  readonly signal?: AbortSignal | undefined;
  /** The answer to a claim is awaited despite the signal, so that the claim can be given back. */
  readonly isClaim?: boolean;
}

async function post(
  options: GovernOptions,
  path: string,
  given: Fields | (() => Promise<Fields>),
  waiting: Waiting = {},
): Promise<Answer> {
  const { until = 0, seconds = 0, signal, isClaim = false } = waiting;
  const { url, agentKey } = readAccess(options);
  const retryMs = (options.retrySeconds ?? 20) * 1_000;
  const headers = { authorization: `Bearer ${agentKey}`, 'content-type': 'application/json' };
  for (let giveUpAt; ; await sleep(RETRY_MS)) {
    const body = typeof given === 'function' ? await given() : given;
    const text = toJson(body, MAX_RESULT_BYTES);
    giveUpAt ??= Math.max(until, Date.now() + retryMs);
    const timeout = AbortSignal.timeout(Math.ceil(seconds * 1_000 + Math.max(retryMs, 1_000)));
    const response = await fetch(`${url}/api/calls${path}`, {
      method: 'POST',
      headers,
      body: text,
      redirect: 'manual',
      signal: signal === undefined || isClaim ? timeout : AbortSignal.any([signal, timeout]),
    })
      .then(async (received) => ({ code: received.status, text: await received.text() }))
      .catch(() => undefined);
    if (response !== undefined && !isTemporary(response.code)) {
      return readAnswer(response.code, response.text, path);
    }
    if (isClaim && (signal?.aborted === true || Date.now() >= giveUpAt))
      await giveBack(`${url}/api/calls`, headers, JSON.stringify({ ...body, unstarted: true }));
    signal?.throwIfAborted();
    if (Date.now() >= giveUpAt) {
      const advice = `Make the same call again later, or tell the user to ${REMEDY}. Do not try it in another way.`;
      throw new CallError('unreachable', `Not executed: Mandate, which must permit it, does not answer. ${advice}`);
    }
  }
}

/** Reports that an attempt without an answer will never start. Retries for eight minutes, unless the process ends. */
async function giveBack(url: string, headers: Record<string, string>, body: string, delayMs = 1_000): Promise<void> {
  const signal = AbortSignal.timeout(1_000);
  const code = await fetch(url, { method: 'POST', headers, body, redirect: 'manual', signal })
    .then((response) => response.text().then(() => response.status))
    .catch(() => undefined);
  if ((code !== undefined && !isTemporary(code)) || delayMs > 256_000) return;
  unref(setTimeout(() => void giveBack(url, headers, body, delayMs * 2), delayMs));
}

function isTemporary(code: number): boolean {
  return code >= 500 || code === 408 || code === 429;
}

function readAccess(options: GovernOptions): { url: string; agentKey: string } {
  const env = typeof process === 'undefined' ? {} : process.env;
  const url = (options.url ?? env['MANDATE_URL'] ?? '').trim().replace(/\/+$/, '');
  const agentKey = (options.agentKey ?? env['MANDATE_AGENT_KEY'] ?? '').trim();
  const advice = 'Tell the user to set it to the value from: mandate keys create NAME';
  if (!/^https?:/i.test(url) || !URL.canParse(url)) throw invalid(`MANDATE_URL is not an HTTP address. ${advice}`);
  if (!/^[!-~]+$/.test(agentKey)) throw invalid(`MANDATE_AGENT_KEY is not a key. ${advice}`);
  return { url, agentKey };
}

function readAnswer(code: number, text: string, path: string): Answer {
  let body: unknown;
  try {
    body = JSON.parse(text);
  } catch {
    // Reported below, like any other answer that is not Mandate's.
  }
  const { status, id, message } = isObject(body) ? body : ({} as Fields);
  if (code === 200 && typeof status === 'string' && typeof (id ?? message) === 'string') return body as Answer;
  const reason = field(field(body, 'error'), 'message');
  const option = typeof reason === 'string' ? findNewOption(code, reason, path) : undefined;
  if (option !== undefined) throw invalid(`this Mandate is too old for ${option}. Tell the user to upgrade it.`);
  if (typeof reason === 'string' && code !== 404) throw invalid(reason);
  throw invalid(`the answer (HTTP ${code}) is not Mandate's. Tell the user to check MANDATE_URL.`);
}

/** Returns the option that a server has refused because it does not know it. */
function findNewOption(code: number, reason: string, path: string): string | undefined {
  if (path === '/watched' && code === 404) return 'the option watch';
  if (path.endsWith('/withdraw') && code === 404) return 'withdrawals';
  if (code !== 400) return undefined;
  if (/\bcontext(?:Failed)?: unknown field/.test(reason)) return 'the option context';
  return reason.includes('repeatable: must be true or false, given "ask"') ? "repeatable: 'ask'" : undefined;
}

/** Refuses what JSON would change, because approvers must see the arguments that the tool gets. */
function stringify(body: unknown): string {
  const text = JSON.stringify(body, (name, value: unknown) => {
    const type = typeOf(value);
    const isFinite = type === 'Number' && Number.isFinite(value);
    if (isFinite || ['Object', 'Array', 'String', 'Boolean', 'Null', 'Undefined'].includes(type)) return value;
    throw new TypeError(`${name} is ${type === 'Number' ? String(value) : `a ${type}`}`);
  });
  // JSON escapes a surrogate only if it is half of a character.
  return text.replaceAll(/\\\\|\\ud[89a-f][\da-f]{2}/g, (escape) => (escape === '\\\\' ? escape : '\uFFFD'));
}

/** Replaces half a character, as in a text that was cut in an emoji, with U+FFFD. UTF-8 does the same. */
function toWellFormed(text: string): string {
  return text.replaceAll(/\p{Surrogate}/gu, '\uFFFD');
}

function toJson(body: Fields, maxBytes: number): string {
  let text: string;
  try {
    text = stringify(body);
  } catch (error) {
    const [reason] = String(field(error, 'message')).split('\n');
    throw invalid(`the arguments are not JSON (${reason}). Use only text, numbers, booleans, lists and objects.`);
  }
  const bytes = new TextEncoder().encode(text).length;
  if (bytes <= maxBytes) return text;
  throw invalid(`the call has ${bytes} bytes, and the limit is ${maxBytes}. Make it with shorter arguments.`);
}

function invalid(reason: string): CallError {
  return new CallError('invalid', reason.startsWith('Not executed') ? reason : `Not executed: ${reason}`);
}

const MAX_WARNINGS = 100;
const warned = new Set<string>();

function warn(text: string): void {
  // oxlint-disable-next-line no-console
  console.error(`Mandate: ${text.replaceAll(/\p{Cc}+/gu, ' ')}`);
}

function warnOnce(text: string): void {
  if (warned.size < MAX_WARNINGS && warned.size < warned.add(text).size) warn(text);
}

/** Returns the text of anything that can be thrown. */
function toText(error: unknown): string {
  const message = field(error, 'message') ?? error;
  const text = tryTo(() => (isObject(message) ? JSON.stringify(message) : String(message)));
  return (text ?? 'an error without a text').slice(0, 1_000);
}

/** Returns undefined if the work throws. */
function tryTo<Result>(work: () => Result): Result | undefined {
  try {
    return work();
  } catch {
    return undefined;
  }
}

/** Lets the program end before a timer fires. Returns false outside of Node and its relatives. */
function unref(timer: unknown): boolean {
  return isObject(timer) && 'unref' in timer && Boolean(invoke(timer, 'unref')) && typeof process !== 'undefined';
}

function typeOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice(8, -1);
}

function isThenable(value: unknown): value is PromiseLike<unknown> {
  return typeof field(value, 'then') === 'function';
}

function isObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null;
}

function field(value: unknown, name: string): unknown {
  return isObject(value) || typeof value === 'function' ? (value as Fields)[name] : undefined;
}

/** Calls a function, and returns any other value as it is. */
function evaluate(value: unknown, ...values: unknown[]): unknown {
  return typeof value === 'function' ? Reflect.apply(value, undefined, values) : value;
}

function invoke(owner: Fields, method: string, ...values: unknown[]): unknown {
  return Reflect.apply(owner[method] as AnyFunction, owner, values);
}

function copyWith(tool: Fields, changes: Fields): unknown {
  return Object.assign(Object.create(Object.getPrototypeOf(tool) as object) as object, tool, changes);
}

function isStreaming(run: unknown): boolean {
  return typeOf(run) === 'AsyncGeneratorFunction';
}

function isStream(value: unknown): value is AsyncIterable<unknown, unknown> {
  return isObject(value) && Symbol.asyncIterator in value;
}

function textPart(text: string): Fields {
  return { type: 'text', text };
}

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => void setTimeout(resolve, ms));
}
