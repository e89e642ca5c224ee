import type { IncomingMessage, ServerResponse } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { exportJWK, generateKeyPair } from 'jose';
import { Provider } from 'oidc-provider';
import { forwardRequest, listenForTest } from '../support/conformant.ts';

const SCOPE = 'crm';

/** Puts an MCP server behind a real authorization server, which ends a login whose refresh token is used twice. */
export class ProtectedServer {
  url = '';
  readonly accessTokens: string[] = [];
  readonly refreshTokens: string[] = [];
  refreshes = 0;
  isTokenEndpointDown = false;
  /** Runs before a request is refused for its token. */
  beforeRefusal: () => Promise<unknown> = async () => undefined;
  private issuer = '';
  private provider!: Provider;

  async start(target: string): Promise<this> {
    this.url = `${(await listenForTest((request, response) => this.guard(request, response, target))).url}/mcp`;
    ({ url: this.issuer } = await listenForTest((request, response) => this.authorize(request, response)));
    const { privateKey } = await generateKeyPair('RS256', { extractable: true });
    this.provider = new Provider(this.issuer, {
      cookies: { keys: ['of this test'] },
      jwks: { keys: [await exportJWK(privateKey)] },
      scopes: ['openid', 'offline_access', SCOPE],
      ttl: { AccessToken: 3_600, RefreshToken: 3_600, Grant: 3_600, Interaction: 600, Session: 600 },
      features: {
        registration: { enabled: true },
        resourceIndicators: { enabled: true, getResourceServerInfo: () => ({ scope: SCOPE }) },
      },
      findAccount: (_context, accountId) => ({ accountId, claims: () => ({ sub: accountId }) }),
      issueRefreshToken: () => true,
      rotateRefreshToken: true,
    });
    this.provider.on('access_token.saved', ({ jti }) => this.accessTokens.push(jti));
    this.provider.on('refresh_token.saved', ({ jti }) => this.refreshTokens.push(jti));
    this.provider.on('refresh_token.consumed', () => (this.refreshes += 1));
    return this;
  }

  async expireAccess(): Promise<void> {
    for (const token of this.accessTokens) await (await this.provider.AccessToken.find(token))?.destroy();
  }

  async endLogin(): Promise<void> {
    await this.expireAccess();
    for (const token of this.refreshTokens) await (await this.provider.RefreshToken.find(token))?.destroy();
  }

  /** Signs in and consents as a browser would, and returns the address of the last redirect. */
  readonly browse = async (link: string): Promise<string> => {
    const cookies = new Map<string, string>();
    let [address, form] = [link, undefined as URLSearchParams | undefined];
    while (address.startsWith(`${this.issuer}/`)) {
      const headers = { cookie: [...cookies.values()].join('; ') };
      const answer = await fetch(address, { redirect: 'manual', headers, ...(form && { method: 'POST', body: form }) });
      for (const cookie of answer.headers.getSetCookie()) cookies.set(cookie.split('=')[0]!, cookie.split(';')[0]!);
      const [location, page] = [answer.headers.get('location'), await answer.text()];
      const prompt = /name="prompt" value="(\w+)"/.exec(page)?.[1];
      if (location === null && prompt === undefined) throw new Error(`The provider says: ${page}`);
      form = prompt === undefined ? undefined : new URLSearchParams({ prompt, login: 'olga', password: 'any' });
      address = new URL(location ?? address, address).href;
    }
    return address;
  };

  private async authorize(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    if (request.url !== '/token') return this.provider.callback()(request, response);
    if (this.isTokenEndpointDown) return response.writeHead(503).end();
    // Gives a second client the time to send the same refresh token.
    await sleep(300);
    return this.provider.callback()(request, response);
  }

  private async guard(request: IncomingMessage, response: ServerResponse, target: string): Promise<unknown> {
    if (request.url === '/about') {
      const about = { resource: this.url, authorization_servers: [this.issuer], scopes_supported: [SCOPE] };
      return response.writeHead(200, { 'Content-Type': 'application/json' }).end(JSON.stringify(about));
    }
    const token = request.headers.authorization?.slice('Bearer '.length);
    if (token && (await this.provider.AccessToken.find(token)))
      return forwardRequest(request, response, target, request.headers);
    await this.beforeRefusal();
    const challenge = `Bearer resource_metadata="${new URL('/about', this.url).href}"`;
    return response.writeHead(401, { 'WWW-Authenticate': challenge }).end(`${token} is invalid`);
  }
}
