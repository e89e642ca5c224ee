import { randomUUID } from 'node:crypto';
import {
  auth,
  extractWWWAuthenticateParams,
  IssuerMismatchError,
  OAuthError,
  refreshAuthorization,
  RegistrationRejectedError,
  type FetchLike,
  type OAuthClientProvider,
  type OAuthTokens,
} from '@modelcontextprotocol/client';
import type { McpLogin } from '../../../config/mcp/logins.ts';
import type { Launch } from '../../../contract/mcp.ts';
import { exchangeHttp } from '../exchange-http.ts';

// The SDK needs much memory, so a session loads this file only for a renewal.

const TIMEOUT_MS = 20_000;
const MAX_ANSWER_BYTES = 1_000_000;
const EARLY_MS = 30_000;
const ENDED = /^(?:invalid_(?:grant|client|token)|unauthorized_client|unsupported_grant_type|access_denied)$/;

type RemoteLaunch = Extract<Launch, { url: string }>;

/** The person's part of a sign-in. */
export interface Consent {
  readonly redirectUrl: string;
  /** Scopes beyond those that the server asks for at first. The scopes in its settings are never exceeded. */
  readonly furtherScopes: readonly string[];
  /** Shows the link, and returns the parameters of the redirect that has this state. */
  ask(link: URL, state: string): Promise<URLSearchParams>;
}

/** Thrown if another attempt would end in the same way. */
export class SignInImpossible extends Error {}

/** Registers Mandate at the authorization server of an MCP server, and exchanges a person's consent for tokens. */
export async function obtainLogin(launch: RemoteLaunch, consent: Consent): Promise<McpLogin> {
  const { url } = launch;
  const { clientId, clientSecret, scope: ownScope, resource: ownResource } = launch.oauth || {};
  const state = randomUUID();
  const kept: { -readonly [Key in keyof McpLogin]?: McpLogin[Key] } & { link?: URL; verifier?: string } = {};
  if (clientId !== undefined)
    kept.client = { client_id: clientId, ...(clientSecret && { client_secret: clientSecret }) };
  const provider: OAuthClientProvider = {
    redirectUrl: consent.redirectUrl,
    clientMetadata: {
      client_name: 'Mandate',
      redirect_uris: [consent.redirectUrl],
      grant_types: ['authorization_code', 'refresh_token'],
      response_types: ['code'],
      token_endpoint_auth_method: 'none',
    },
    sdkLogger: { warn: () => undefined },
    state: () => state,
    clientInformation: () => kept.client,
    saveClientInformation: (client) => void (kept.client = client),
    discoveryState: () => kept.discovery,
    saveDiscoveryState: (discovery) => void (kept.discovery = discovery),
    saveResourceUrl: (resource) => void (kept.resource = resource),
    codeVerifier: () => kept.verifier ?? '',
    saveCodeVerifier: (verifier) => void (kept.verifier = verifier),
    redirectToAuthorization: (link) => void (kept.link = link),
    // The SDK also takes a text. A URL would add a slash to `https://api.example`, and so name another audience.
    ...(ownResource !== undefined && { validateResourceURL: async () => ownResource as unknown as URL }),
    tokens: () => undefined,
    saveTokens: (tokens) => void Object.assign(kept, readTokens(tokens)),
  };
  const { resourceMetadataUrl, scope: askedScope } = await readChallenge(launch);
  const scope =
    ownScope ?? [...new Set([askedScope, ...consent.furtherScopes].join(' ').trim().split(/\s+/))].join(' ');
  const options = {
    serverUrl: url,
    fetchFn: fetchWithProxy,
    ...(resourceMetadataUrl && { resourceMetadataUrl }),
    ...(scope && { scope }),
  };
  await auth(provider, options).catch((error: unknown) => {
    const obstacle = describeObstacle(error, kept);
    throw obstacle === undefined ? error : new SignInImpossible(obstacle, { cause: error });
  });
  if (kept.link === undefined || !/^https?:$/.test(kept.link.protocol))
    throw new Error('the server provides no sign-in page');
  const answer = await consent.ask(kept.link, state);
  const [authorizationCode, iss] = [answer.get('code'), answer.get('iss')];
  if (!authorizationCode)
    throw new Error(`it was refused (${answer.get('error_description') ?? answer.get('error') ?? 'no code'})`);
  await auth(provider, { ...options, authorizationCode, ...(iss !== null && { iss }) });
  const { discovery, client, resource, accessToken, refreshToken, renewAtMs } = kept;
  if (discovery === undefined || client === undefined) throw new Error('the server has not registered Mandate');
  const asked = kept.link.searchParams.get('scope') ?? undefined;
  return { url, discovery, client, resource, scope: asked, accessToken, refreshToken, renewAtMs };
}

/** Returns why a server does not let Mandate begin a sign-in, unless that is a passing fault. */
function describeObstacle(
  error: unknown,
  { discovery, client }: Partial<Pick<McpLogin, 'discovery' | 'client'>>,
): string | undefined {
  if (error instanceof IssuerMismatchError)
    return `its metadata names the issuer ${error.received} instead of ${error.expected}, so Mandate cannot tell who would receive the sign-in`;
  if (error instanceof RegistrationRejectedError && error.status < 500 && error.status !== 429)
    return `it registers only certain clients, and has refused Mandate with HTTP status ${error.status}`;
  const metadata = discovery?.authorizationServerMetadata;
  if (client !== undefined || metadata === undefined || metadata.registration_endpoint !== undefined) return undefined;
  return metadata.client_id_metadata_document_supported === true
    ? 'it accepts only clients that publish a metadata document on the web, and Mandate has none'
    : 'it does not let clients register';
}

/** Returns the login with new tokens, or with none if the server has ended it. Rejects if a later try may work. */
export async function renewMcpLogin(login: McpLogin, refreshToken: string): Promise<McpLogin> {
  const { discovery, client, resource } = login;
  try {
    const tokens = await refreshAuthorization(discovery.authorizationServerUrl, {
      ...(discovery.authorizationServerMetadata && { metadata: discovery.authorizationServerMetadata }),
      ...(resource !== undefined && { resource }),
      clientInformation: client,
      refreshToken,
      fetchFn: fetchWithProxy,
    });
    return { ...login, ...readTokens(tokens) };
  } catch (error) {
    if (error instanceof OAuthError && ENDED.test(error.code))
      return { ...login, accessToken: undefined, refreshToken: undefined, renewAtMs: 0 };
    // The model reads this, and an answer may quote the request.
    throw new Error(
      error instanceof OAuthError ? `its server responded with ${error.code}` : (error as Error).message.slice(0, 200),
      { cause: error },
    );
  }
}

function readTokens(tokens: OAuthTokens): Pick<McpLogin, 'accessToken' | 'refreshToken' | 'renewAtMs'> {
  const lifeMs = (tokens.expires_in ?? 0) * 1_000;
  return {
    accessToken: tokens.access_token,
    refreshToken: tokens.refresh_token,
    renewAtMs: lifeMs > 0 ? Date.now() + lifeMs - Math.min(EARLY_MS, lifeMs / 10) : undefined,
  };
}

/** Returns what a server tells a client without a token about its sign-in. */
async function readChallenge({
  url,
  headers,
  isSse,
}: RemoteLaunch): Promise<ReturnType<typeof extractWWWAuthenticateParams>> {
  const response = await exchangeHttp(new URL(url), {
    ...(isSse === true ? { method: 'GET' } : { method: 'POST', body: '{"jsonrpc":"2.0","id":0,"method":"ping"}' }),
    headers: {
      'user-agent': 'mandate',
      ...headers,
      accept: 'application/json, text/event-stream',
      'content-type': 'application/json',
    },
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  response.body.destroy();
  const challenge = response.headers['www-authenticate'] ?? '';
  return extractWWWAuthenticateParams(new Response(null, { headers: { 'www-authenticate': challenge } }));
}

const fetchWithProxy: FetchLike = async (url, init) => {
  const request = new Request(url, init);
  const { status, headers, body } = await exchangeHttp(new URL(url), {
    ...(request.method === 'POST' ? { method: 'POST', body: await request.text() } : { method: 'GET' }),
    headers: { 'user-agent': 'mandate', ...Object.fromEntries(request.headers) },
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  const parts: Buffer[] = [];
  let size = 0;
  for await (const part of body as AsyncIterable<Buffer>) {
    size += part.length;
    if (size > MAX_ANSWER_BYTES) throw new Error(`the answer of ${new URL(url).host} is larger than 1 MB`);
    parts.push(part);
  }
  return new Response(size === 0 ? null : Buffer.concat(parts).toString(), {
    status,
    headers: Object.entries(headers).map(([name, value]): [string, string] => [name, String(value)]),
  });
};
