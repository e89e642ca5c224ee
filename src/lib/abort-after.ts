/**
 * Returns a timeout that is safe to pass to `AbortSignal.any`, or to code that may do so. `any` holds its sources
 * weakly, so Node 20 can collect a plain `AbortSignal.timeout` as garbage before it fires.
 */
export function abortAfter(ms: number): AbortSignal {
  const timeout = AbortSignal.timeout(ms);
  // Node keeps a timeout that has a listener, until it fires.
  timeout.addEventListener('abort', () => undefined, { once: true });
  return timeout;
}
