import { fetch as fetchBy } from 'undici';
import { createClientWithProxySettings } from '../../lib/http/proxy.ts';

// A model may think for longer than the five minutes that undici waits by default.
const LIMITS = { headersTimeout: 0, bodyTimeout: 0, maxResponseSize: 16 * 1024 * 1024 };

/** A `fetch` with Mandate's proxy settings. It follows no redirect, which would take the key to another server. */
export const fetchForModel: typeof fetch = async (input, init) => {
  const request = new Request(input, init);
  const dispatcher = createClientWithProxySettings(new URL(request.url).origin, LIMITS);
  try {
    const response = await fetchBy(request.url, {
      method: request.method,
      headers: [...request.headers],
      body: request.body && (await request.arrayBuffer()),
      // The request's own signal stops following this one once the request is collected.
      signal: init?.signal ?? request.signal,
      redirect: 'manual',
      dispatcher,
    });
    const body = await response.arrayBuffer().catch((error: Error) => {
      // The SDK recognizes a broken connection by these words.
      throw error instanceof TypeError ? new TypeError('fetch failed', { cause: error }) : error;
    });
    const { status, statusText, headers } = response;
    return new Response(body.byteLength > 0 ? body : null, { status, statusText, headers: [...headers] });
  } finally {
    await dispatcher.destroy();
  }
};
