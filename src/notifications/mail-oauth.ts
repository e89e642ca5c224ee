/** A login with OAuth 2. Access tokens are fetched with the refresh token. */
export interface MailOauth {
  readonly tokenUrl: string;
  readonly clientId: string;
  readonly refreshToken: string;
  readonly clientSecret: string | undefined;
}

/** Returns an access token that is valid for at least one more minute. */
export type AccessTokenProvider = () => Promise<string>;

const ANSWER_WITHIN_MS = 10_000;
const MARGIN_MS = 60_000;

/** Creates a function that fetches access tokens and reuses each until shortly before it expires. */
export function createAccessTokenProvider({
  tokenUrl,
  clientId,
  refreshToken,
  clientSecret,
}: MailOauth): AccessTokenProvider {
  // Microsoft returns a new refresh token each time.
  let latestRefreshToken = refreshToken;
  let current: { readonly token: string; readonly untilMs: number } | undefined;
  return async () => {
    if (current !== undefined && current.untilMs > Date.now()) return current.token;
    const { fetchWithProxySettings } = await import('../lib/http/proxy.ts');
    const response = await fetchWithProxySettings(tokenUrl, {
      method: 'POST',
      body: new URLSearchParams({
        grant_type: 'refresh_token',
        client_id: clientId,
        refresh_token: latestRefreshToken,
        ...(clientSecret === undefined ? {} : { client_secret: clientSecret }),
      }),
      signal: AbortSignal.timeout(ANSWER_WITHIN_MS),
    });
    const answer = (await response.json().catch(() => ({}))) as TokenAnswer;
    if (!response.ok || answer.access_token === undefined) {
      const fix = answer.error === 'invalid_client' ? 'Check the client ID and secret' : 'Renew the refresh token';
      throw new Error(
        `${new URL(tokenUrl).host} refused access to the mailbox (${answer.error ?? response.status}). ${fix} in MANDATE_MAIL_OAUTH`,
      );
    }
    latestRefreshToken = answer.refresh_token ?? latestRefreshToken;
    const lifeMs = (answer.expires_in ?? 0) * 1_000;
    current = { token: answer.access_token, untilMs: Date.now() + lifeMs - MARGIN_MS };
    return current.token;
  };
}

interface TokenAnswer {
  readonly access_token?: string;
  readonly refresh_token?: string;
  readonly expires_in?: number;
  readonly error?: string;
}
