import type { IncomingHttpHeaders } from 'node:http';
import type { Readable } from 'node:stream';
import type { Dispatcher } from 'undici';

// `fetch` would give up after 300 s of silence, may repeat a request, and needs more memory than the rest of a pipe.

const MAX_REDIRECTS = 3;

/** How long a body that nobody needs may take to end. Its connection can only be used again if it does. */
export const HANG_UP_MS = 1_000;

export interface HttpOutgoing {
  readonly method: 'GET' | 'POST' | 'DELETE';
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string;
  readonly signal: AbortSignal;
}

export interface HttpIncoming {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Readable;
}

let proxy: Dispatcher | undefined;

/** Sends a request once, with Mandate's proxy settings. Follows redirects only where the credentials may go. */
export async function exchangeHttp(url: URL, request: HttpOutgoing, redirects = 0): Promise<HttpIncoming> {
  const response = await sendOnce(url, request);
  const { status, headers, body } = response;
  body.on('error', () => undefined);
  const next = (status === 307 || status === 308) && headers.location !== undefined && new URL(headers.location, url);
  if (next === false || next.origin !== url.origin || redirects === MAX_REDIRECTS) return response;
  discardBody(response);
  return exchangeHttp(next, request, redirects + 1);
}

/** Drops a body that nobody needs, and hangs up if it doesn't end. */
export function discardBody({ body }: HttpIncoming): void {
  const timer = setTimeout(() => body.destroy(), HANG_UP_MS).unref();
  body.once('close', () => clearTimeout(timer)).resume();
}

async function sendOnce(url: URL, { body, ...request }: HttpOutgoing): Promise<HttpIncoming> {
  const dispatcher = await findProxy(url);
  if (dispatcher !== undefined) {
    const target = { origin: url.origin, path: url.pathname + url.search, headersTimeout: 0, bodyTimeout: 0 };
    const response = await dispatcher.request({ ...target, ...request, body: body ?? null });
    return { status: response.statusCode, headers: response.headers, body: response.body };
  }
  const client =
    url.protocol === 'https:' ? process.getBuiltinModule('node:https') : process.getBuiltinModule('node:http');
  const { signal, ...options } = request;
  signal.throwIfAborted();
  return new Promise((resolve, reject) => {
    const sent = client.request(url, options, (response) =>
      resolve({ status: response.statusCode ?? 0, headers: response.headers, body: response }),
    );
    // Given the signal, Node would also fail the connection after it has returned to the pool, where no listener is.
    const abort = (): void => void sent.destroy();
    signal.addEventListener('abort', abort);
    sent.on('close', () => signal.removeEventListener('abort', abort));
    sent.on('error', reject).end(body);
  });
}

async function findProxy(url: URL): Promise<Dispatcher | undefined> {
  // oxlint-disable-next-line no-restricted-properties -- A proxy belongs to the process, and undici reads it there too.
  const { env } = process;
  if (!(env['HTTPS_PROXY'] || env['https_proxy'] || env['HTTP_PROXY'] || env['http_proxy'])) return undefined;
  const { createProxyAgent, needsProxy } = await import('../../lib/http/proxy.ts');
  return needsProxy(url.href, env) ? (proxy ??= createProxyAgent()) : undefined;
}
