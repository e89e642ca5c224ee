import type { Call } from './call.ts';
import { findFailedAnswer } from './shared/guessed-error.ts';
import { isMcpError, isReturnedError } from './shared/is-returned-error.ts';
import { field, isObject, toText, tryTo, type Fields } from './values.ts';

// Turns a result that doesn't count as done into an error, which is then recorded like a thrown one.

// A model reads the message when it repeats the call, and the application may hide the other fields from it.
const REPORTING_FIELD = /^(?:ok|success|result|outcome|output|text|code|msg|details?)$|error|message|status|reason/i;

/** A result such as `{ error }`, which is its `cause`. */
export class MarkedError extends Error {}

/** A result that only looks like an error. It may be a success after all. */
export class GuessedError extends Error {}

/** Returns the error in a tool's result, which is its `cause`. The call has the arguments that the tool got. */
export function findError(call: Call, result: unknown): Error | undefined {
  // A getter or a proxy may throw, and the outcome must be reported anyway.
  return tryTo(() => call.findError?.(result) ?? findReturnedError(result) ?? guessError(call, result));
}

/** Returns the error that a tool has marked as such, and returned instead of throwing it. */
export function findReturnedError(result: unknown): Error | undefined {
  if (result instanceof Error) return result;
  if (!isObject(result)) return undefined;
  if (isMcpError(result)) return readMcpError(result);
  return isReturnedError(result) ? new MarkedError(toText(result['error']), { cause: result }) : undefined;
}

function readMcpError(result: Fields): Error {
  const parts = [result['content']].flat().map((part) => toText(field(part, 'text') ?? part));
  return new Error(parts.join('\n'), { cause: result });
}

function guessError({ tool, input, isRead, readAnswer }: Call, result: unknown): Error | undefined {
  // What a read has found often describes something else that has failed.
  if (isRead === true) return undefined;
  const answer = findFailedAnswer(readAnswer ? readAnswer(result) : result, { kind: tool, payload: input });
  return answer === undefined ? undefined : new GuessedError(describeAnswer(answer), { cause: result });
}

/** Returns the fields in which an answer says how the call went. */
export function describeAnswer(answer: unknown): string {
  if (!isObject(answer)) return toText(answer);
  // The `ok` and `status` of a `Response` are getters of its class.
  const names = [...Object.keys(answer), 'ok', 'status'].filter((name) => REPORTING_FIELD.test(name));
  const fields = names.map((name) => [name, answer[name] instanceof Error ? answer[name].message : answer[name]]);
  return toText({ message: Object.fromEntries(fields) as Fields });
}
