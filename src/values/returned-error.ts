import { isReturnedError } from '../../packages/tools/shared/is-returned-error.ts';
import { redactSecretsIn } from './secrets.ts';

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
