export interface GovernOptions<Input = unknown, Result = unknown> {
  /**
   * The conversation or job. Duplicate calls of one session are one action. Default in LangGraph and Mastra: the
   * thread.
   */
  readonly session?: string | FromRuntime | undefined;
  /** The name in rules and requests, for a single tool. Default: its own name, or its key in the record. */
  readonly name?: string | undefined;
  /** Facts for rules and approvers, which the model neither sets nor reads. At most 32 KB, within 10 seconds. */
  readonly context?: Facts | ((input: Input, call: ContextCall) => Facts | PromiseLike<Facts>) | undefined;
  /** Executes each call untouched, and only reports it. Mandate records what the rules would have done. */
  readonly watch?: boolean | undefined;
  /** How long a call waits for a decision before the model is told that it is pending. Default: 300. */
  readonly waitSeconds?: number | undefined;
  /** For chats: a call that must wait returns at once, and `runApproved` executes it after the approval. */
  readonly later?: boolean | undefined;
  /** For jobs: pauses the framework's run instead of waiting: `true`, or in LangGraph its function `interrupt`. */
  readonly pause?: boolean | ((request: { mandate: string }) => unknown) | undefined;
  /** Withdraws the request if the run is aborted while the call waits. By default, it stays open for a retry. */
  readonly withdrawOnAbort?: boolean | undefined;
  /** Identifies an action across sessions, such as the order of a refund. `false`: this call needs no key. */
  readonly key?: ((input: Input) => string | number | false | undefined) | undefined;
  /** Runs a duplicate call that has a new call ID, as a switch needs. With `ask` or without an ID, it needs approval. */
  readonly repeatable?: boolean | 'ask' | undefined;
  /**
   * The arguments that only explain a call. A person decides about a call that differs from an earlier one only in
   * these. Default: `true`, for the usual ones, such as `reason`.
   */
  readonly remarks?: boolean | readonly string[] | undefined;
  /**
   * Returns true for an error after which the tool has certainly had no effect, as after `NothingHappened`. Returns
   * `temporary` if the same call may also succeed later, which keeps its approval valid. It also gets a result that
   * looks like an error, with its text as `message` and the result itself as `cause`.
   */
  readonly nothingHappened?: ((error: Error & Readonly<Record<string, unknown>>) => boolean | 'temporary') | undefined;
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
  later: true,
  pause: true,
  withdrawOnAbort: true,
  key: true,
  repeatable: true,
  remarks: true,
  nothingHappened: true,
  lookUp: true,
  store: true,
  timeoutSeconds: true,
  retrySeconds: true,
  url: true,
  agentKey: true,
};

export const GOVERN_OPTIONS: readonly string[] = Object.keys(OPTION_NAMES);

// As a method, its parameter can have the type of any framework's context.
type FromRuntime = { find(runtime: unknown): string }['find'];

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

/** Throws if an option is misspelt. Without its `key`, for example, an action could run twice. */
export function requireKnownOptions(caller: string, options: object, known: readonly string[]): void {
  const unknown = Object.keys(options).find((each) => !known.includes(each));
  if (unknown !== undefined)
    throw new TypeError(`${caller}: the option ${unknown} is unknown. The options: ${known.join(', ')}.`);
}

interface OptionType {
  readonly accepts: (value: unknown) => boolean;
  readonly expected: string;
}

const BOOLEAN: OptionType = { accepts: (value) => typeof value === 'boolean', expected: 'true or false' };
const SECONDS: OptionType = {
  accepts: (value) => typeof value === 'number' && !Number.isNaN(value),
  expected: 'a number',
};
const FUNCTION: OptionType = {
  accepts: (value) => value === null || typeof value === 'function',
  expected: 'a function',
};

// The other options are checked where they're used.
const OPTION_TYPES: Readonly<Partial<Record<keyof GovernOptions, OptionType>>> = {
  watch: BOOLEAN,
  later: BOOLEAN,
  withdrawOnAbort: BOOLEAN,
  store: BOOLEAN,
  waitSeconds: SECONDS,
  timeoutSeconds: SECONDS,
  retrySeconds: SECONDS,
  key: FUNCTION,
  lookUp: FUNCTION,
  nothingHappened: {
    accepts: (value) => FUNCTION.accepts(value) && !isErrorClass(value),
    expected: 'a function that tests an error, such as (error) => error.status === 404',
  },
  pause: {
    accepts: (value) => BOOLEAN.accepts(value) || FUNCTION.accepts(value),
    expected: "true, false or LangGraph's interrupt",
  },
  repeatable: { accepts: (value) => BOOLEAN.accepts(value) || value === 'ask', expected: "true, false or 'ask'" },
  remarks: {
    accepts: (value) => BOOLEAN.accepts(value) || isListOfNames(value),
    expected: 'true, false or a list of argument names',
  },
};

function isErrorClass(value: unknown): boolean {
  return value === Error || (typeof value === 'function' && value.prototype instanceof Error);
}

function isListOfNames(value: unknown): boolean {
  return Array.isArray(value) && value.every((each) => typeof each === 'string');
}

function describeValue(value: unknown): string {
  if (typeof value === 'function') return isErrorClass(value) ? 'a class' : 'a function';
  if (value instanceof RegExp) return 'a regular expression';
  if (typeof value === 'object' && value !== null) return Array.isArray(value) ? 'a list' : 'an object';
  return typeof value === 'string' ? JSON.stringify(value) : String(value);
}

/** Throws if an option is unknown, has the wrong type, or contradicts another. */
export function requireValidOptions(options: GovernOptions): void {
  requireKnownOptions('govern', options, GOVERN_OPTIONS);
  for (const [name, { accepts, expected }] of Object.entries(OPTION_TYPES)) {
    const value = options[name as keyof GovernOptions];
    if (value !== undefined && !accepts(value))
      throw new TypeError(`govern: ${name} is ${describeValue(value)}. Pass ${expected}.`);
  }
  const { later, pause, watch } = options;
  if (watch !== true && later === true && Boolean(pause))
    throw new TypeError('govern: later and pause cannot be used together. Use later for a chat, and pause for a job.');
}
