// Node stays alive while a `fetch` waits for its answer, and `fetch` has no option against that. But it publishes the
// socket of each request on a diagnostics channel.

const MARK = 'x-mandate-background';
let headers: Readonly<Record<string, string>> | undefined;

/** Returns the headers for a request that must not keep the process alive. */
export function getBackgroundHeaders(): Readonly<Record<string, string>> {
  // No other request may reuse the socket, or the process could end while that one waits.
  return (headers ??= subscribe() ? { [MARK]: '1', connection: 'close' } : {});
}

function subscribe(): boolean {
  if (typeof process === 'undefined') return false;
  const channels = (process as Partial<NodeJS.Process>).getBuiltinModule?.('node:diagnostics_channel');
  channels?.subscribe('undici:client:sendHeaders', (message) => {
    const sent = message as { readonly headers?: string; readonly socket?: { unref?(): void } };
    // With HTTP/2, all requests share one socket.
    if (sent.headers?.includes(`\r\n${MARK}:`) && sent.headers.includes(' HTTP/1.1\r\n')) sent.socket?.unref?.();
  });
  return channels !== undefined;
}
