import { field, invoke, isObject, isStream, type AnyFunction, type Fields } from './values.ts';

// A function can return before its work has ended, without being an async generator: it returns an iterator or a
// stream, whose reader drives the work. Its outcome is known only when the reader has reached the end.

export const ABANDONED = 'its stream was not read to the end';

export interface Observer {
  /** Gets the last part of an iterator. The chunks of a web or Node stream are only fragments. */
  onEnd(last?: unknown): unknown;
  onError(error: unknown): unknown;
  onAbandon(): unknown;
}

export function isLazy(result: unknown): result is Fields {
  return isStream(result) || isIterator(result);
}

function isIterator(value: unknown): boolean {
  if (!isObject(value) || typeof value['next'] !== 'function') return false;
  return Symbol.iterator in value || Symbol.asyncIterator in value;
}

/** Reads a lazy result to its end, and returns its last part. Returns any other result as it is. */
export async function drain(result: unknown): Promise<unknown> {
  if (!isLazy(result)) return result;
  let last: unknown;
  for await (const part of result as unknown as AsyncIterable<unknown>) last = part;
  return last;
}

/** Tells an observer once how a lazy result ends. Returns what the caller must read, which has the same type. */
export function observe(result: Fields, given: Observer): unknown {
  const observer = onlyOnce(given);
  if (result instanceof ReadableStream) return observeWebStream(result, observer);
  if (typeof result['pipe'] === 'function' && typeof result['once'] === 'function')
    return observeNodeStream(result, observer);
  if (isIterator(result)) return observeIterator(result, observer);
  const open = result[Symbol.asyncIterator] as () => Fields;
  replaceMethod(result, Symbol.asyncIterator, () => observeIterator(open.call(result), observer));
  return result;
}

function onlyOnce(observer: Observer): Observer {
  let hasEnded = false;
  const tell = (notify: () => unknown): unknown => {
    if (hasEnded) return undefined;
    hasEnded = true;
    return notify();
  };
  return {
    onEnd: (last) => tell(() => observer.onEnd(last)),
    onError: (error) => tell(() => observer.onError(error)),
    onAbandon: () => tell(() => observer.onAbandon()),
  };
}

function observeWebStream(source: ReadableStream, observer: Observer): ReadableStream {
  const { readable, writable } = new TransformStream();
  source.pipeTo(writable).then(
    () => observer.onEnd(),
    (error: unknown) => observer.onError(error ?? new Error(ABANDONED)),
  );
  return readable;
}

/** A listener for `error` would keep an unhandled error from ending the program. */
function observeNodeStream(stream: Fields, observer: Observer): Fields {
  invoke(stream, 'once', 'end', () => observer.onEnd());
  invoke(stream, 'once', 'close', () =>
    stream['errored'] ? observer.onError(stream['errored']) : observer.onAbandon(),
  );
  return stream;
}

/** Changes the iterator in place, so that it keeps its other members. */
function observeIterator(iterator: Fields, observer: Observer): Fields {
  let last: unknown;
  for (const name of ['next', 'throw', 'return']) {
    const method = iterator[name] as AnyFunction | undefined;
    if (method === undefined) continue;
    const onStep = (step: unknown): unknown => {
      last = field(step, 'value') ?? last;
      if (field(step, 'done') !== true) return undefined;
      return name === 'return' ? observer.onAbandon() : observer.onEnd(last);
    };
    replaceMethod(iterator, name, (...values) =>
      observeStep(() => Reflect.apply(method, iterator, values), onStep, observer),
    );
  }
  return iterator;
}

/** The reader of an asynchronous iterator gets the last step only after the observer has finished. */
function observeStep(take: () => unknown, onStep: (step: unknown) => unknown, observer: Observer): unknown {
  let step: unknown;
  try {
    step = take();
  } catch (error) {
    observer.onError(error);
    throw error;
  }
  if (!(step instanceof Promise)) {
    onStep(step);
    return step;
  }
  return step.then(
    async (taken: unknown) => {
      await onStep(taken);
      return taken;
    },
    async (error: unknown) => {
      await observer.onError(error);
      throw error;
    },
  );
}

/** A frozen object stays as it is. Its outcome then becomes unknown, because none is reported. */
function replaceMethod(owner: Fields, name: string | symbol, value: (...values: unknown[]) => unknown): void {
  Reflect.defineProperty(owner, name, { value, configurable: true, writable: true });
}
