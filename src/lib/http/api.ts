import { z } from 'zod';
import { tryParseJson } from '../../contract/json.ts';
import { redactToken, type ProviderAnswer } from './answer.ts';

interface Request {
  readonly signal: AbortSignal;
  /** Default: GET. */
  readonly method?: 'GET' | 'POST' | 'PUT';
  /** JSON text, or a value to send as JSON. */
  readonly body?: string | object;
  readonly headers?: Readonly<Record<string, string>>;
}

/** A provider's HTTP API, with the credential for it. */
export interface ProviderApi {
  readonly token: string;
  /** Sends one request, at most once. Throws if no response arrives. */
  request(path: string, request: Request): Promise<ProviderAnswer>;
}

// Far above the longest page of a provider. Limits the memory that a response can use.
const MAX_ANSWER_BYTES = 64 * 1024 * 1024;

const Fault = z.object({
  error: z.string().optional(),
  message: z.string().optional(),
  errors: z.unknown().optional(),
});

/** `url` has no trailing slash. */
export function createProviderApi({ url, token }: { readonly url: string; readonly token: string }): ProviderApi {
  const common = { authorization: `Bearer ${token}`, accept: 'application/json', 'user-agent': 'mandate' };
  return {
    token,
    async request(path, { signal, method = 'GET', body, headers }) {
      const { text, ...answer } = await sendHttpRequest(`${url}${path}`, {
        method,
        headers: { ...common, ...(body !== undefined && { 'content-type': 'application/json' }), ...headers },
        ...(body !== undefined && { body: typeof body === 'string' ? body : JSON.stringify(body) }),
        signal,
      });
      const data = tryParseJson(text);
      return { ...answer, data, said: redactToken(readErrorText(data) ?? text.slice(0, 300), token) };
    },
  };
}

interface Sent {
  readonly method: 'GET' | 'POST' | 'PUT';
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string;
  readonly signal: AbortSignal;
  /** Whether only the status is needed. The body is then not read. */
  readonly isBodyIgnored?: boolean;
}

/**
 * Sends one request on a new connection. Does not use `fetch`, which repeats a request after a 421 and follows
 * redirects to other hosts.
 */
export async function sendHttpRequest(
  url: string,
  { isBodyIgnored = false, ...request }: Sent,
): Promise<Pick<ProviderAnswer, 'status' | 'header'> & { readonly text: string }> {
  // Loaded with the first request, because undici would slow down the start of every worker.
  const { createClientWithProxySettings } = await import('./proxy.ts');
  const { origin, pathname, search } = new URL(url);
  const client = createClientWithProxySettings(origin, { maxResponseSize: MAX_ANSWER_BYTES });
  try {
    const answer = await client.request({ origin, path: `${pathname}${search}`, ...request });
    // If the connection breaks after the headers, the status still counts.
    const text = answer.body.text().catch(() => '');
    return {
      status: answer.statusCode,
      header: (name) => [answer.headers[name] ?? []].flat()[0],
      text: isBodyIgnored ? '' : await text,
    };
  } finally {
    await client.destroy();
  }
}

function readErrorText(data: unknown): string | undefined {
  const { error, message, errors } = Fault.safeParse(data).data ?? {};
  const said = error ?? message;
  return said === undefined || errors === undefined ? said : `${said}: ${JSON.stringify(errors)}`;
}
