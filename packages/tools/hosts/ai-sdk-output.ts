import type { DoneCall } from '../later/runner.ts';
import { evaluate, field, isObject, isThenable, tryTo, type Fields } from '../values.ts';

// AI SDK 5 calls `toModelOutput(result)`, and later versions call `await toModelOutput({ toolCallId, input, output })`.

/** Returns whether the argument of `toModelOutput` has the form of version 6 and later. */
export function isEnvelope(given: unknown): given is Fields {
  return isObject(given) && 'toolCallId' in given && 'output' in given;
}

/**
 * Calls a tool's `toModelOutput` outside of a run, where only what the function reads shows its version. With the wrong
 * argument, a function that removes a secret from the result would leave it in.
 */
export function convertResult(convert: unknown, { callId, input, result }: DoneCall): unknown {
  const envelope = { toolCallId: callId, input, output: result };
  const { converted, names, isListed } = tryConverting(convert, envelope);
  if (isThenable(converted)) return converted;

  const readsResult = names.some((name) => !(name in envelope) && field(result, name) !== undefined);
  if (readsResult) return evaluate(convert, result);
  // A spread or `JSON.stringify` fits both forms.
  if (isListed) return tryTo(() => convertIfUsable(convert, result)) ?? evaluate(convert, envelope);
  const readsEnvelope = names.some((name) => Object.hasOwn(envelope, name));
  if (!readsEnvelope) return evaluate(convert, result);
  // `({ output }) => …` fits both if the result has its own `output`. It isn't meant to pass on the whole result.
  const mayReadResult = field(result, 'output') !== undefined;
  if (mayReadResult && (converted === undefined || quotes(converted, result))) return evaluate(convert, result);
  // If the function has thrown, this passes on its error.
  return converted ?? evaluate(convert, envelope);
}

interface Attempt {
  /** Undefined if the function has thrown. */
  readonly converted: unknown;
  /** The members that the function has read. */
  readonly names: readonly (string | symbol)[];
  /** Whether it has listed all members before it read `output`. */
  readonly isListed: boolean;
}

function tryConverting(convert: unknown, envelope: Fields): Attempt {
  const names: (string | symbol)[] = [];
  let isListed = false;
  const observed = new Proxy(envelope, {
    get(target, name) {
      names.push(name);
      return target[name];
    },
    ownKeys(target) {
      isListed ||= !names.includes('output');
      return Reflect.ownKeys(target);
    },
  });
  const converted = tryTo(() => evaluate(convert, observed));
  return { converted, names, isListed };
}

function convertIfUsable(convert: unknown, result: unknown): unknown {
  const converted = evaluate(convert, result);
  return field(converted, 'value') === undefined ? undefined : converted;
}

/** Also finds the result as JSON inside a string. */
function quotes(converted: unknown, result: unknown): boolean {
  return tryTo(() => toUnescapedJson(converted).includes(toUnescapedJson(result))) === true;
}

function toUnescapedJson(value: unknown): string {
  return JSON.stringify(value).replaceAll('\\', '');
}
