/**
 * Puts the tools of an agent under Mandate: each call is judged by the rules, approved if they require it, and executed
 * once. This file has no imports, so that a copy of it works anywhere.
 */

export interface GovernOptions<Input = unknown, Result = unknown> {
  /** The conversation or job. Equal calls of one session are one action. Default in LangGraph and Mastra: the thread. */
  readonly session?: string | (() => string) | undefined;
  /** The name in rules and requests, for a single tool. Default: its own name, or its key in the record. */
  readonly name?: string | undefined;
  /** How long a call waits for a decision before the model reads "Not executed yet". Default: 300. */
  readonly waitSeconds?: number | undefined;
  /** Pauses the framework's run instead of waiting: `true`, or in LangGraph its function `interrupt`. */
  readonly pause?: boolean | ((request: { mandate: string }) => unknown) | undefined;
  /** Identifies an action across sessions, such as the order of a refund. */
  readonly key?: ((input: Input) => string | number | undefined) | undefined;
  /** Executes an equal call again if the model makes it again, as a switch needs. */
  readonly repeatable?: boolean | undefined;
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

/** The option `toolApproval` of AI SDK 7. It pauses the run while a tool with `pause: true` waits for a decision. */
export async function toolApproval(step: {
  readonly toolCall: { readonly toolName: string; readonly toolCallId: string; readonly input: unknown };
  readonly tools: object | undefined;
  readonly messages: readonly unknown[];
}): Promise<'user-approval' | undefined> {
  const { toolName, toolCallId, input } = step.toolCall;
  const needsApproval = (step.tools as Record<string, Fields> | undefined)?.[toolName]?.['needsApproval'];
  return (await evaluate(needsApproval, input, { toolCallId, messages: step.messages })) ? 'user-approval' : undefined;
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
  if (options.session === undefined && [adaptAiSdk, adaptOpenAi, adaptClaude].includes(adapter)) {
    throw new TypeError(`govern: ${name} needs the option session, the id of the conversation or job.`);
  }
  return adapter(tool, name, options);
}

function adaptFunction(tool: Fields, name: string, options: GovernOptions): unknown {
  const run = isStreaming(tool)
    ? streamOnce
    : async (...values: Parameters<typeof runOnce>) => (await runOnce(...values)).result;
  return (input: unknown, given: CallOptions = {}) => {
    if (!isObject(given)) throw new TypeError(`${name} is governed, so it takes its arguments in one object.`);
    const { session, callId, signal }: CallOptions = given;
    const own = { ...options, session: session ?? options.session };
    return run(own, { tool: name, input, callId, signal }, (edited, actionId) =>
      evaluate(tool, edited, { actionId, signal }),
    );
  };
}

function adaptAiSdk(tool: Fields, name: string, options: GovernOptions): unknown {
  // The application gets the result with its exact type, so notes reach the model on another way.
  const notes = new Map<unknown, string | undefined>();
  const prepare = (input: unknown, context: Fields = {}): Parameters<typeof runOnce> => {
    const { toolCallId: callId, abortSignal: signal } = context;
    const onNote = (note: string | undefined): void => {
      notes.set(callId, note);
      if (notes.size > MAX_NOTES) notes.delete(notes.keys().next().value);
    };
    const call = { tool: name, input, callId, signal, schema: tool['inputSchema'], onNote };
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
    (await mustWait(options, { tool: name, input, callId: context['toolCallId'] })) ||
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
  const needsApproval = async (context: unknown, input: unknown, callId: unknown): Promise<boolean> =>
    (await mustWait(options, { tool: name, input, callId })) ||
    Boolean(await evaluate(tool['needsApproval'], context, input, callId));
  return {
    ...tool,
    name: tool['name'] ?? name,
    ...(Boolean(options.pause) && { needsApproval }),
    async execute(input: unknown, context: unknown, details: Fields = {}): Promise<unknown> {
      const { toolCall, signal } = details;
      const call = { tool: name, input, callId: field(toolCall, 'callId'), signal, schema: tool['parameters'] };
      const running = runOnce(options, call, (edited, actionId) =>
        invoke(tool, 'execute', edited, context, { ...details, actionId }),
      );
      return tool['outputSchema'] === undefined ? running.then(addNote, errorText) : (await running).result;
    },
  };
}

function adaptLangChain(tool: Fields, name: string, options: GovernOptions): unknown {
  if (options.pause === true)
    throw new TypeError(`govern: to pause ${name}, pass LangGraph's function: pause: interrupt.`);
  return copyWith(tool, {
    async _call(input: unknown, manager: Fields | undefined, config: Fields = {}): Promise<unknown> {
      const { toolCall, configurable, signal } = config;
      const [callId, thread] = [field(toolCall, 'id'), field(configurable, 'thread_id')];
      const call = { tool: name, input, callId, thread, signal, schema: tool['schema'] };
      const running = runOnce(options, call, async (edited, actionId) => {
        const result = await invoke(tool, '_call', edited, manager, { ...config, actionId });
        if (!isStream(result)) return result;
        // A generator yields events, and returns its result.
        for (const events = result[Symbol.asyncIterator](); ;) {
          const { done, value } = await events.next();
          if (done === true) return value;
          if (manager !== undefined) await invoke(manager, 'handleToolEvent', value);
        }
      });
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

function adaptMastra(tool: Fields, name: string, options: GovernOptions): unknown {
  if (tool['suspendSchema'] !== undefined) {
    throw new TypeError(`govern: ${name} suspends itself, so it runs more than once. Use the option pause instead.`);
  }
  return copyWith(tool, {
    async execute(given: unknown, context: Fields = {}): Promise<unknown> {
      const host = (context['agent'] ?? context['workflow'] ?? context) as Fields;
      const { toolCallId: callId, threadId: thread, resumeData } = host;
      // Mastra does not parse the arguments of a resumed call, which would then be another call than the approved one.
      const isRaw = callId !== undefined && (resumeData ?? undefined) !== undefined;
      const { value: input = given } = isRaw ? await validate(tool['inputSchema'], given) : {};
      const call = { tool: name, input, callId, thread, signal: context['abortSignal'], schema: tool['inputSchema'] };
      try {
        // Mastra would parse the input a second time for a copy of the context.
        const finished = await runOnce(options, call, (edited, actionId) =>
          invoke(tool, 'execute', edited, Object.assign(context, { actionId })),
        );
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

function adaptClaude(tool: Fields, name: string, options: GovernOptions): unknown {
  const schema = tool['inputSchema'];
  return {
    ...tool,
    // A hook sees the arguments before defaults are filled in, and the handler afterwards.
    async [MUST_WAIT](given: unknown, callId: unknown): Promise<boolean> {
      const { value, issues } = await validate(schema, given);
      return issues === undefined && mustWait(options, { tool: name, input: value, callId });
    },
    handler(input: unknown, extra: Fields = {}): Promise<unknown> {
      const callId = field(extra['_meta'], 'claudecode/toolUseId');
      const call = { tool: name, input, callId, signal: extra['signal'], schema };
      return runOnce(options, call, async (edited, actionId) => {
        const result = await invoke(tool, 'handler', edited, { ...extra, actionId });
        if (field(result, 'isError') === true) throw new Error(JSON.stringify(field(result, 'content')));
        return result;
      }).then(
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
  /** The framework's id of the conversation. */
  readonly thread?: unknown;
  readonly signal?: unknown;
  readonly schema?: unknown;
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
  fail(error: unknown): Promise<Finished>;
}

type Execute = (input: unknown, actionId: string) => unknown;

interface Answer {
  readonly status: CallStatus | 'run' | 'ready' | 'recorded' | 'refused';
  readonly id?: string;
  readonly message?: string;
  readonly edits?: Fields;
  readonly result?: unknown;
  readonly isReplay?: boolean;
  readonly at?: string;
  readonly startWithinMs?: number;
  readonly isRunning?: boolean;
}

const MAX_CALL_BYTES = 250_000;
const MAX_RESULT_BYTES = 15 * 1_024 * 1_024;
// Proxies close connections that stay silent for 30 seconds.
const POLL_SECONDS = 25;
const RETRY_MS = 500;

async function runOnce(options: GovernOptions, call: Call, execute: Execute): Promise<Finished> {
  const claim = await begin(options, call);
  if ('result' in claim) return claim;
  let result: unknown;
  try {
    result = await execute(claim.input, claim.actionId);
  } catch (error) {
    return claim.fail(error);
  }
  return claim.finish(result);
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
    if (isAbandoned) await claim.fail(new Error('its stream was not read to the end')).catch(() => undefined);
  }
  yield last;
}

/** Returns the permission to execute, or the result of an equal call. */
async function begin(options: GovernOptions, call: Call): Promise<Claim | Finished> {
  const attempt = crypto.randomUUID();
  const answer = await waitForClaim(options, call, attempt);
  const { status, id: actionId = '', edits } = answer;
  const input = applyEdits(call.input, edits);
  const note = edits && `An approver changed these arguments before the call ran: ${JSON.stringify(edits)}.`;
  const report = (outcome: Fields): Promise<void> => reportOutcome(options, actionId, { attempt, ...outcome });
  const finish = async (result: unknown): Promise<Finished> => {
    await report({ outcome: 'happened', ...(options.store !== false && { result: result ?? null }) });
    return { result, note };
  };
  const lookUp = async (message: string, cause?: unknown): Promise<Finished> => {
    // A search that fails has found nothing.
    const found = await (async () => options.lookUp?.(input, actionId))().catch(() => undefined);
    if (found === undefined || found === null) throw new CallError('unknown', message, actionId, cause);
    return finish(found);
  };
  const fail = async (cause: unknown): Promise<Finished> => {
    const error = (cause instanceof Error ? cause.message : String(cause)).slice(0, 1_000);
    const isCertain = cause instanceof NothingHappened;
    await report({ outcome: isCertain ? 'failed' : 'unknown', error });
    if (isCertain) throw new CallError('failed', `Not executed: ${error}`, actionId, cause);
    const advice = 'A person will check. Do not try it in another way.';
    return lookUp(`It is not known whether this call took effect: ${error} (action ${actionId}). ${advice}`, cause);
  };

  if (status === 'unknown') return lookUp(answer.message ?? '');
  if (status === 'done') {
    const again = answer.isReplay ? undefined : `This call was already executed at ${answer.at} and was not repeated.`;
    if ('result' in answer) return { result: answer.result, note: [again, note].join(' ').trim() || undefined };
    throw new CallError('done', [answer.message, note].join(' ').trim(), actionId);
  }
  if (status !== 'run') throw new CallError(status as CallStatus, answer.message ?? 'Not executed.', answer.id);
  const isAborted = (call.signal as AbortSignal | undefined)?.aborted === true;
  if (isAborted || (answer.startWithinMs ?? 0) <= 0) {
    const error = isAborted ? 'the call was aborted.' : 'the permission arrived too late. Make the same call again.';
    await report({ outcome: 'failed', unstarted: true, error });
    throw new CallError('failed', `Not executed: ${error}`, actionId, new NothingHappened(error));
  }
  const obstacle = await checkEdits(call, answer);
  return obstacle === undefined ? { actionId, input, note, finish, fail } : fail(new NothingHappened(obstacle));
}

/** Waits without an attempt, so that a caller that is aborted or dies while it waits has claimed nothing. */
async function waitForClaim(options: GovernOptions, call: Call, attempt: string): Promise<Answer> {
  const { pause, waitSeconds = 300 } = options;
  const signal = call.signal as AbortSignal | undefined;
  const until = Date.now() + waitSeconds * 1_000;
  // The end of an equal call that is running would not resume a paused run.
  const canWait = ({ status, isRunning }: Answer): boolean =>
    status === 'waiting' && (!pause || isRunning === true) && Date.now() < until;
  const ask = (more: Fields, waiting: Waiting): Promise<Answer> =>
    post(options, '', { ...describe(options, { ...call, callId: call.callId ?? attempt }), ...more }, waiting);
  for (let round = 0; ; round += 1) {
    signal?.throwIfAborted();
    const sentAt = Date.now();
    let answer = await ask({ attempt }, { until: round === 0 || pause ? 0 : until, signal, isClaim: true });
    const { status, startWithinMs = 0 } = answer;
    // The permission may have run out on its way. The same attempt can ask how much of it is left.
    if (status === 'run' && startWithinMs > 0 && Date.now() - sentAt > startWithinMs && !signal?.aborted) continue;
    while (canWait(answer)) {
      // JSON has no number for an endless wait.
      const totalWaitSeconds = Math.max(0, Math.min(Number.MAX_SAFE_INTEGER, (until - Date.now()) / 1_000));
      const seconds = Math.min(POLL_SECONDS, totalWaitSeconds);
      answer = await ask({ waitSeconds: seconds, totalWaitSeconds }, { until, signal, seconds });
    }
    // LangGraph's interrupt throws, except that it first returns the values of earlier resumes.
    if (answer.status === 'waiting' && typeof pause === 'function') await pause({ mandate: answer.id ?? '' });
    else if (answer.status !== 'ready') return answer;
    // An approved call that a limit holds back is ready at once, each time.
    if (round > 0) await sleep(RETRY_MS);
  }
}

/** Starts or finds the request of a call, and claims nothing. Refusals are reported when the tool is executed. */
async function mustWait(options: GovernOptions, call: Call): Promise<boolean> {
  try {
    const { status, isRunning } = await post(options, '', describe(options, call));
    return status === 'waiting' && isRunning !== true;
  } catch (error) {
    if (error instanceof CallError) return false;
    throw error;
  }
}

function describe(options: GovernOptions, { tool, input, callId, thread }: Call): Fields {
  const { repeatable, store, timeoutSeconds } = options;
  const session = evaluate(options.session) ?? thread;
  if (typeof session !== 'string' && typeof session !== 'number') {
    throw invalid(`${tool} has no session. Tell the user to pass the id of the conversation to govern as session.`);
  }
  const key = options.key?.(input) ?? undefined;
  return {
    session: String(session),
    tool,
    input: toArguments(input),
    // Some providers put a long signature after the id.
    callId: typeof callId === 'string' && callId !== '' ? callId.slice(0, 200) : undefined,
    key: typeof key === 'number' ? String(key) : key,
    repeatable,
    store,
    timeoutSeconds,
  };
}

function toArguments(input: unknown): Fields {
  return isObject(input) && !Array.isArray(input) ? input : { input };
}

function applyEdits(input: unknown, edits: Fields | undefined): unknown {
  if (edits === undefined) return input;
  return toArguments(input) === input ? { ...(input as Fields), ...edits } : edits['input'];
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

// HTTP. Both operations can be repeated.

interface Waiting {
  /** Retries go on until this time, and at least for `retrySeconds`. */
  readonly until?: number;
  /** How long Mandate may hold the answer back. */
  readonly seconds?: number;
  readonly signal?: AbortSignal | undefined;
  /** The answer to a claim is awaited despite the signal, so that the claim can be given back. */
  readonly isClaim?: boolean;
}

async function post(options: GovernOptions, path: string, body: Fields, waiting: Waiting = {}): Promise<Answer> {
  const { until = 0, seconds = 0, signal, isClaim = false } = waiting;
  const { url, agentKey } = readAccess(options);
  const retryMs = (options.retrySeconds ?? 20) * 1_000;
  const text = toJson(body, path === '' ? MAX_CALL_BYTES : MAX_RESULT_BYTES);
  const headers = { authorization: `Bearer ${agentKey}`, 'content-type': 'application/json' };
  for (const giveUpAt = Math.max(until, Date.now() + retryMs); ; await sleep(RETRY_MS)) {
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
      return readAnswer(response.code, response.text);
    }
    if (isClaim && (signal?.aborted === true || Date.now() >= giveUpAt))
      await giveBack(`${url}/api/calls`, headers, JSON.stringify({ ...body, unstarted: true }));
    signal?.throwIfAborted();
    if (Date.now() >= giveUpAt) {
      const advice = 'Make the same call again later, or tell the user. Do not try it in another way.';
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
  const timer: unknown = setTimeout(() => void giveBack(url, headers, body, delayMs * 2), delayMs);
  if (isObject(timer) && 'unref' in timer) invoke(timer, 'unref');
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

function readAnswer(code: number, text: string): Answer {
  let body: unknown;
  try {
    body = JSON.parse(text);
  } catch {
    // Reported below, like any other answer that is not Mandate's.
  }
  const { status, id, message } = isObject(body) ? body : ({} as Fields);
  if (code === 200 && typeof status === 'string' && typeof (id ?? message) === 'string') return body as Answer;
  const reason = field(field(body, 'error'), 'message');
  if (typeof reason === 'string' && code !== 404) throw invalid(reason);
  throw invalid(`the answer (HTTP ${code}) is not Mandate's. Tell the user to check MANDATE_URL.`);
}

/** Refuses what JSON would change, because approvers must see the arguments that the tool gets. */
function toJson(body: Fields, maxBytes: number): string {
  let text: string;
  try {
    text = JSON.stringify(body, (name, value: unknown) => {
      const type = Object.prototype.toString.call(value).slice(8, -1);
      const isFinite = type === 'Number' && Number.isFinite(value);
      if (isFinite || ['Object', 'Array', 'String', 'Boolean', 'Null', 'Undefined'].includes(type)) return value;
      throw new TypeError(`${name} is ${type === 'Number' ? String(value) : `a ${type}`}`);
    });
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
  return Object.prototype.toString.call(run) === '[object AsyncGeneratorFunction]';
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
