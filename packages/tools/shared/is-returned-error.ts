/** Returns whether a result only reports an error. `{ id, error }` doesn't, because it may describe a payment that was made. */
export function isReturnedError(result: Readonly<Record<string, unknown>>): boolean {
  if (isMcpError(result)) return true;
  if (isEmptyError(result['error'])) return false;
  if (result['ok'] === false || result['success'] === false) return true;
  return Object.entries(result).every(([name, value]) => name === 'error' || value === undefined);
}

export function isMcpError(result: Readonly<Record<string, unknown>>): boolean {
  return result['isError'] === true && result['content'] !== undefined;
}

export function isEmptyError(error: unknown): boolean {
  if (error instanceof Error) return false;
  return typeof error === 'object' && error !== null ? Object.keys(error).length === 0 : !error;
}
