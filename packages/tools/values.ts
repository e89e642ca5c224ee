export type Fields = Record<string | symbol, unknown>;
export type AnyFunction = (...values: never[]) => unknown;

/** Returns the text of anything that can be thrown. */
export function toText(error: unknown): string {
  const message = field(error, 'message') ?? error;
  const text = tryTo(() => (isObject(message) ? JSON.stringify(message) : String(message)));
  return (text ?? 'an error without a text').slice(0, 1_000);
}

/** Returns undefined if the work throws. */
export function tryTo<Result>(work: () => Result): Result | undefined {
  try {
    return work();
  } catch {
    return undefined;
  }
}

/** Lets the program end before a timer fires. Returns false outside of Node and its relatives. */
export function unref(timer: unknown): boolean {
  return isObject(timer) && 'unref' in timer && Boolean(invoke(timer, 'unref')) && typeof process !== 'undefined';
}

export function typeOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice(8, -1);
}

export function isThenable(value: unknown): value is PromiseLike<unknown> {
  return typeof field(value, 'then') === 'function';
}

export function isObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null;
}

/** Also accepts an object of another realm, such as the sandbox of Jest. */
export function isPlainObject(value: unknown): value is Fields {
  if (!isObject(value)) return false;
  const prototype = Object.getPrototypeOf(value) as object | null;
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

export function field(value: unknown, name: string | symbol): unknown {
  return isObject(value) || typeof value === 'function' ? (value as Fields)[name] : undefined;
}

/** Calls a function, and returns any other value as it is. */
export function evaluate(value: unknown, ...values: unknown[]): unknown {
  return typeof value === 'function' ? Reflect.apply(value, undefined, values) : value;
}

export function invoke(owner: Fields, method: string, ...values: unknown[]): unknown {
  return Reflect.apply(owner[method] as AnyFunction, owner, values);
}

export function copyWith(tool: Fields, changes: Fields): unknown {
  return Object.assign(Object.create(Object.getPrototypeOf(tool) as object) as object, tool, changes);
}

export function takesSecondParameter(run: unknown): boolean {
  return typeof run === 'function' && run.length > 1;
}

export function isStreaming(run: unknown): boolean {
  return typeOf(run) === 'AsyncGeneratorFunction';
}

export function isStream(value: unknown): value is AsyncIterable<unknown, unknown> {
  return isObject(value) && Symbol.asyncIterator in value;
}

export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => void setTimeout(resolve, ms));
}

/** A timeout for `AbortSignal.any`. Without a listener, Node 20 can collect it as garbage before it fires. */
export function abortAfter(ms: number): AbortSignal {
  const timeout = AbortSignal.timeout(ms);
  timeout.addEventListener('abort', () => undefined, { once: true });
  return timeout;
}
