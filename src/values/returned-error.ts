import { isRecord } from './own-value.ts';
import { redactSecretsIn } from './secrets.ts';

// Keep this in step with packages/tools/returned-error.ts. Neither file may import the other.

/** Returns whether a result only reports an error. `{ id, error }` doesn't, because it may describe a payment that was made. */
export function isReturnedError(result: Readonly<Record<string, unknown>>): boolean {
  const { error, ...others } = result;
  if (result['isError'] === true && result['content'] !== undefined) return true;
  const isEmpty = isRecord(error) || Array.isArray(error) ? Object.keys(error).length === 0 : !error;
  if (isEmpty) return false;
  return result['ok'] === false || result['success'] === false || Object.keys(others).length === 0;
}

/** Returns the text of a result that only reports an error. */
export function readReturnedError(result: Readonly<Record<string, unknown>>): string | undefined {
  return isReturnedError(result) ? describeReturnedError(result) : undefined;
}

export function describeReturnedError(result: Readonly<Record<string, unknown>>): string {
  const { error, ok: _ok, success: _success, ...details } = result;
  if (typeof error === 'string' && error !== '' && Object.keys(details).length === 0) return error;
  // The other fields may be the only sign of a timeout, as in `{ ok: false, error: 'upstream', status: 504 }`. The error
  // comes first, because a long text is truncated.
  return JSON.stringify(redactSecretsIn({ error, ...result }));
}
