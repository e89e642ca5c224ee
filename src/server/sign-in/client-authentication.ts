import * as openId from 'openid-client';
import { z } from 'zod';

/** How the client secret is sent: in the Authorization header, or in the request body. */
export type SecretMethod = 'client_secret_basic' | 'client_secret_post';

/** Uses the preferred method, unless the provider says that it doesn't support it. */
export function createClientAuthentication(secret: string | undefined, preferred: SecretMethod): openId.ClientAuth {
  if (secret === undefined) return openId.None();
  const senders: Record<SecretMethod, openId.ClientAuth> = {
    client_secret_basic: openId.ClientSecretBasic(secret),
    client_secret_post: openId.ClientSecretPost(secret),
  };
  return (server, ...others) => {
    const method = maySupport(server, preferred) ? preferred : getOtherMethod(preferred);
    return senders[method](server, ...others);
  };
}

export function getOtherMethod(method: SecretMethod): SecretMethod {
  return method === 'client_secret_basic' ? 'client_secret_post' : 'client_secret_basic';
}

export function maySupportBothMethods(server: openId.ServerMetadata): boolean {
  return maySupport(server, 'client_secret_basic') && maySupport(server, 'client_secret_post');
}

function maySupport(server: openId.ServerMetadata, method: SecretMethod): boolean {
  return server.token_endpoint_auth_methods_supported?.includes(method) ?? true;
}

const ErrorBody = z.object({ error: z.string() });

/** Returns whether the token endpoint refused Mandate's credentials or the code. Undefined for other errors. */
export async function findRefusedPart(error: unknown): Promise<'client' | 'code' | undefined> {
  const isChallenge = error instanceof openId.WWWAuthenticateChallengeError;
  if (!isChallenge && !(error instanceof openId.ResponseBodyError)) return undefined;
  const reason = isChallenge ? await readChallengeReason(error) : error.error;
  if (reason === 'invalid_grant') return 'code';
  return reason === 'invalid_client' || error.status === 401 ? 'client' : undefined;
}

/** The library doesn't read the body of a response that has a WWW-Authenticate header. */
async function readChallengeReason(challenge: openId.WWWAuthenticateChallengeError): Promise<string | undefined> {
  const body: unknown = await challenge.response.json().catch(() => undefined);
  return ErrorBody.safeParse(body).data?.error ?? challenge.cause[0]?.parameters.error;
}
