import { field, isObject, toText, type Fields } from './values.ts';

/** Returns the error that a tool has returned instead of throwing it. */
export function findReturnedError(result: unknown): Error | undefined {
  if (!isObject(result)) return undefined;
  if (result['isError'] === true && result['content'] !== undefined) return readMcpError(result);
  return isErrorObject(result) ? new Error(toText(result['error']), { cause: result }) : undefined;
}

function readMcpError(result: Fields): Error {
  const parts = [result['content']].flat().map((part) => toText(field(part, 'text') ?? part));
  return new Error(parts.join('\n'), { cause: result });
}

/** `{ id, error }` is no error, because it may describe a payment that was made. */
function isErrorObject(result: Fields): boolean {
  if (isEmpty(result['error'])) return false;
  if (result['ok'] === false || result['success'] === false) return true;
  return Object.entries(result).every(([name, value]) => name === 'error' || value === undefined);
}

function isEmpty(error: unknown): boolean {
  if (error instanceof Error) return false;
  return isObject(error) ? Object.keys(error).length === 0 : !error;
}
