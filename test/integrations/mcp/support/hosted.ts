import type { IncomingMessage, ServerResponse } from 'node:http';
import { connect } from 'node:net';
import { text as readText } from 'node:stream/consumers';
import { listenForTest } from './conformant.ts';

export interface Hosted {
  url: string;
  renewals: number;
  /** The parameters of each sign-in. */
  readonly consents: Record<string, string>[];
  /** The scope that the tool `order` needs. */
  neededScope: string;
  /** The newest tokens. Without an access token, all earlier ones have expired too. */
  access?: string | undefined;
  refresh?: string | undefined;
  isDown?: boolean;
  isDeclined?: boolean;
  /** Set if it registers no further clients. */
  isClosed?: boolean;
  metadata?: object;
  /** Runs when new tokens are valid, before they are sent. */
  beforeTokens?: () => Promise<unknown>;
}

/** Starts a server with its authorization server, which ends a login whose refresh token is used twice. */
export async function startHostedServer(hostname = '127.0.0.1'): Promise<Hosted> {
  const hosted: Hosted = { url: '', renewals: 0, consents: [], neededScope: 'write' };
  const scopes = new Map<string | undefined, string[]>();
  let issued = 0;
  const listening = await listenForTest((request, response) => void handle(request, response));
  const url = listening.url.replace('127.0.0.1', hostname);
  async function handle(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const { pathname, searchParams } = new URL(request.url ?? '', url);
    const body = await readText(request);
    const send = (status: number, value: object, headers = {}): unknown =>
      response.writeHead(status, { 'Content-Type': 'application/json', ...headers }).end(JSON.stringify(value));
    if (hosted.access === undefined) scopes.clear();
    if (pathname === '/about')
      return send(200, { resource: `${url}/mcp`, authorization_servers: [url], scopes_supported: ['read', 'write'] });
    if (pathname.startsWith('/.well-known/oauth-authorization-server')) {
      const endpoints = ['authorization', 'token', 'registration'].map((name) => [
        `${name}_endpoint`,
        `${url}/${name}`,
      ]);
      return send(200, {
        issuer: url,
        response_types_supported: ['code'],
        ...Object.fromEntries(endpoints),
        ...hosted.metadata,
      });
    }
    if (pathname === '/registration')
      return hosted.isClosed ? send(403, {}) : send(201, { ...(JSON.parse(body) as object), client_id: 'client' });
    if (pathname === '/authorization') {
      hosted.consents.push(Object.fromEntries(searchParams));
      const answer = `${hosted.isDeclined ? 'error=access_denied' : 'code=good'}&state=${searchParams.get('state')}`;
      return send(302, {}, { Location: `${searchParams.get('redirect_uri')}?${answer}` });
    }
    if (pathname === '/token') {
      const form = new URLSearchParams(body);
      if (hosted.isDown) return send(503, { error: 'temporarily_unavailable' });
      if (form.has('refresh_token')) hosted.renewals += 1;
      const isValid = form.get('code') === 'good' || form.get('refresh_token') === hosted.refresh;
      issued += 1;
      [hosted.access, hosted.refresh] = isValid ? [`access-token-${issued}`, `refresh-token-${issued}`] : [];
      if (!isValid) return send(400, { error: 'invalid_grant' });
      scopes.set(`Bearer ${hosted.access}`, hosted.consents.at(-1)?.['scope']?.split(' ') ?? []);
      await hosted.beforeTokens?.();
      return send(200, {
        access_token: hosted.access,
        refresh_token: hosted.refresh,
        token_type: 'Bearer',
        expires_in: 3_600,
      });
    }
    if (request.method !== 'POST') return send(405, {});
    const granted = scopes.get(request.headers.authorization);
    if (granted === undefined) return send(401, {}, { 'WWW-Authenticate': `Bearer resource_metadata="${url}/about"` });
    const { id, method } = JSON.parse(body) as { id?: number; method: string };
    if (method === 'tools/call' && !granted.includes(hosted.neededScope))
      return send(403, {}, { 'WWW-Authenticate': `Bearer error="insufficient_scope", scope="${hosted.neededScope}"` });
    const description = `For ${request.headers.authorization?.slice('Bearer '.length)}`;
    const result = {
      initialize: {
        protocolVersion: '2025-11-25',
        capabilities: { tools: {} },
        serverInfo: { name: 'shop', version: '1' },
      },
      'tools/list': { content: [], tools: [{ name: 'order', inputSchema: { type: 'object' }, description }] },
      'tools/call': { content: [{ type: 'text', text: 'Ordered' }] },
    }[method];
    const answer = result === undefined ? { error: { code: -32_601, message: 'Method not found' } } : { result };
    return id === undefined ? response.writeHead(202).end() : send(200, { jsonrpc: '2.0', id, ...answer });
  }
  hosted.url = `${url}/mcp`;
  return hosted;
}

/** Starts a proxy that opens tunnels to one server only, and keeps what is sent through them. */
export async function startProxy(hosted: Hosted): Promise<{ readonly url: string; sent: string }> {
  const { url, server } = await listenForTest((_, response) => response.writeHead(502).end());
  const proxy = { url, sent: '' };
  const { host, port } = new URL(hosted.url);
  server.on('connect', (request, socket) => {
    socket.on('error', () => undefined);
    if (request.url !== host) return void socket.end('HTTP/1.1 502 Bad Gateway\r\n\r\n');
    const target = connect(Number(port), '127.0.0.1').on('error', () => undefined);
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    socket.on('data', (part: Buffer) => (proxy.sent += part.toString()));
    socket.pipe(target).pipe(socket);
  });
  return proxy;
}
