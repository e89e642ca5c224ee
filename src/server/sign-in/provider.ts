import * as openId from 'openid-client';
import { z } from 'zod';
import type { SignInSettings } from '../../config/page.ts';
import { EmailAddress, KnownId } from '../../contract/approval/principal.ts';
import type { Identity } from '../../store/approval/identities.ts';
import {
  createClientAuthentication,
  findRefusedPart,
  getOtherMethod,
  maySupportBothMethods,
  type SecretMethod,
} from './client-authentication.ts';
import { readGroups } from './groups.ts';

/** Data that only the browser that starts a sign-in has, so that no other browser can complete it. */
export const PendingSignIn = z.object({ state: z.string(), nonce: z.string(), verifier: z.string(), next: z.string() });
export type PendingSignIn = z.infer<typeof PendingSignIn>;

/** An OpenID Connect provider. */
export interface SignInProvider {
  readonly name: string;
  /** Returns the address of the provider's sign-in page. */
  createSignInUrl(begun: PendingSignIn): Promise<URL>;
  /** Returns the identity for the query with which the provider redirects the browser back. */
  fetchIdentityAfterSignIn(query: string, begun: PendingSignIn): Promise<Identity>;
}

/** Thrown when a sign-in fails: the provider is unavailable, refuses it, or answers without a matching start. */
export class SignInFault extends Error {
  override readonly name = 'SignInFault';
  readonly isProviderDown: boolean;
  /** What an operator needs to know to fix it. */
  readonly detail: string | undefined;

  constructor(message: string, isProviderDown: boolean, { cause, detail }: { cause?: unknown; detail?: string }) {
    super(message, { cause });
    this.detail = detail;
    this.isProviderDown = isProviderDown;
  }
}

export function createPendingSignIn(next: string): PendingSignIn {
  return {
    state: openId.randomState(),
    nonce: openId.randomNonce(),
    verifier: openId.randomPKCECodeVerifier(),
    next,
  };
}

// Short, because a person waits for the page.
const TIMEOUT_SECONDS = 10;

const EXPIRED = 'This sign-in has expired or was already used. Sign in again.';
const CREDENTIALS = 'page.signIn.clientId and MANDATE_SIGN_IN_SECRET';

type Tokens = Awaited<ReturnType<typeof openId.authorizationCodeGrant>>;
type Redemption =
  | { readonly refused?: undefined; readonly tokens: Tokens }
  | { readonly refused: 'client' | 'code'; readonly cause: unknown };

/**
 * Creates a provider that uses the authorization code flow with PKCE. Its configuration is loaded at the first sign-in.
 */
export function createSignInProvider(
  settings: SignInSettings,
  secret: string | undefined,
  pageUrl: string,
): SignInProvider {
  const { issuer, clientId, scopes, name = new URL(issuer).host } = settings;
  const callback = `${pageUrl}/sign-in/callback`;
  // Each method has its own configuration, so that simultaneous sign-ins can't change each other's method.
  const found: Partial<Record<SecretMethod, openId.Configuration>> = {};
  let preferred: SecretMethod = 'client_secret_basic';

  const discoverProviderOnce = async (method: SecretMethod): Promise<openId.Configuration> => {
    const url = new URL(issuer);
    // The settings allow HTTP only for a provider on this machine.
    // oxlint-disable-next-line typescript/no-deprecated
    const plain = url.protocol === 'http:' ? [openId.allowInsecureRequests] : [];
    found[method] ??= await openId.discovery(url, clientId, undefined, createClientAuthentication(secret, method), {
      timeout: TIMEOUT_SECONDS,
      [openId.customFetch]: async (address, options) => {
        const { fetchWithProxySettings } = await import('../../lib/http/proxy.ts');
        return fetchWithProxySettings(address, options as RequestInit);
      },
      execute: [openId.enableNonRepudiationChecks, ...plain],
    });
    return found[method];
  };

  const redeemCode = async (method: SecretMethod, query: string, begun: PendingSignIn): Promise<Redemption> => {
    const configuration = await discoverProviderOnce(method);
    const checks = { pkceCodeVerifier: begun.verifier, expectedState: begun.state, expectedNonce: begun.nonce };
    try {
      return { tokens: await openId.authorizationCodeGrant(configuration, new URL(`${callback}${query}`), checks) };
    } catch (cause) {
      const refused = await findRefusedPart(cause);
      if (refused === undefined) throw cause;
      return { refused, cause };
    }
  };

  /** Some providers offer both methods but accept only one, for example because they don't percent-decode the header. */
  const redeemWithEitherMethod = async (query: string, begun: PendingSignIn): Promise<Tokens> => {
    const method = preferred;
    const first = await redeemCode(method, query, begun);
    if (first.refused === undefined) return first.tokens;
    if (first.refused === 'code') throw new SignInFault(EXPIRED, false, { cause: first.cause });

    const server = (await discoverProviderOnce(method)).serverMetadata();
    if (secret === undefined || !maySupportBothMethods(server)) throw createClientFault(name);
    const second = await redeemCode(getOtherMethod(method), query, begun);
    if (second.refused === 'client') throw createClientFault(name);
    // Also if the first attempt has spent the code, so that the next sign-in works.
    preferred = getOtherMethod(method);
    if (second.refused === undefined) return second.tokens;
    throw new SignInFault("The sign-in didn't finish. Sign in again.", false, {
      detail: `${name} refused ${method} (invalid_client), so Mandate now uses ${preferred}. If that fails too, check ${CREDENTIALS}.`,
    });
  };

  return {
    name,

    async createSignInUrl({ state, nonce, verifier }) {
      try {
        return openId.buildAuthorizationUrl(await discoverProviderOnce(preferred), {
          redirect_uri: callback,
          scope: [...new Set(['openid', ...scopes])].join(' '),
          code_challenge: await openId.calculatePKCECodeChallenge(verifier),
          code_challenge_method: 'S256',
          state,
          nonce,
        });
      } catch (error) {
        throw toSignInFault(error, name);
      }
    },

    async fetchIdentityAfterSignIn(query, begun) {
      try {
        const configuration = await discoverProviderOnce(preferred);
        const tokens = await redeemWithEitherMethod(query, begun);
        const claims = tokens.claims();
        if (claims === undefined) throw new Error(`${name} sent no ID token. Add openid to page.signIn.scopes.`);
        // Many providers return e-mail addresses and groups only from this endpoint.
        const more =
          configuration.serverMetadata().userinfo_endpoint === undefined
            ? {}
            : await openId.fetchUserInfo(configuration, tokens.access_token, claims.sub);
        return requireAllowedIdentity({ ...more, ...claims }, claims.iss, settings);
      } catch (error) {
        throw toSignInFault(error, name);
      }
    },
  };
}

function requireAllowedIdentity(
  claims: Readonly<Record<string, unknown>>,
  issuer: string,
  settings: SignInSettings,
): Identity {
  const { idClaim, groupsClaim, requiredClaims } = settings;
  for (const [claim, value] of Object.entries(requiredClaims)) {
    if ([claims[claim]].flat().some((each) => String(each) === value)) continue;
    const detail = `The sign-in provider must send ${claim} = ${value} for this account.`;
    throw new SignInFault("This account doesn't have access. Sign in with another account.", false, { detail });
  }
  const groups = groupsClaim === undefined ? undefined : readGroups(claims, groupsClaim);
  if (typeof groups === 'string')
    throw new SignInFault("Mandate couldn't read which groups you belong to. Ask an operator for help.", false, {
      detail: groups,
    });
  const email = isEmailVerified(claims) ? EmailAddress.safeParse(claims['email']).data : undefined;
  return {
    issuer,
    subject: String(claims['sub']),
    id: KnownId.safeParse(idClaim === 'email' ? email?.toLowerCase() : claims[idClaim]).data,
    email: email ?? null,
    groups,
  };
}

/** Microsoft Entra ID has its own claim for verified addresses, and some providers send a string. */
function isEmailVerified({
  email_verified: verified,
  xms_edov: ofMicrosoft,
}: Readonly<Record<string, unknown>>): boolean {
  return [verified, ofMicrosoft].some((claim) => ['true', '1'].includes(String(claim).toLowerCase()));
}

function createClientFault(providerName: string): SignInFault {
  return new SignInFault(`Signing in with ${providerName} isn't set up correctly. Ask an operator for help.`, true, {
    detail: `${providerName} refused Mandate's credentials (invalid_client). Check ${CREDENTIALS}.`,
  });
}

function toSignInFault(error: unknown, providerName: string): SignInFault {
  if (error instanceof SignInFault) return error;
  if (error instanceof openId.AuthorizationResponseError) {
    return new SignInFault(`${providerName} refused the sign-in. Try again, or use another account.`, false, {
      cause: error,
    });
  }
  const isRefused =
    error instanceof openId.ClientError && /CLAIM|INVALID_RESPONSE|INVALID_REQUEST/.test(error.code ?? '');
  return isRefused
    ? new SignInFault(EXPIRED, false, { cause: error })
    : new SignInFault(`${providerName} isn't responding properly. Try again in a few minutes.`, true, { cause: error });
}
