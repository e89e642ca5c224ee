import { isMcpError, isReturnedError } from './shared/is-returned-error.ts';
import { field, isObject, toText, type Fields } from './values.ts';

/** Returns the error that a tool has returned instead of throwing it. */
export function findReturnedError(result: unknown): Error | undefined {
  if (!isObject(result)) return undefined;
  if (isMcpError(result)) return readMcpError(result);
  return isReturnedError(result) ? new Error(toText(result['error']), { cause: result }) : undefined;
}

function readMcpError(result: Fields): Error {
  const parts = [result['content']].flat().map((part) => toText(field(part, 'text') ?? part));
  return new Error(parts.join('\n'), { cause: result });
}
