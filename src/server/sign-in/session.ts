import { createHash } from 'node:crypto';
import type { Context } from 'hono';
import { deleteCookie, getCookie, setCookie } from 'hono/cookie';
import type { CookieOptions } from 'hono/utils/cookie';
import { validateTokenOwner, validateToken } from '../../activities/approval/author.ts';
import { doesTokenMatchPublicKey, createPersonalToken } from '../../activities/approval/decision-proof.ts';
import { INVITATION_LABEL } from '../../contract/approval/principal.ts';
import { parsePersonalToken } from '../../policy/approval/token.ts';
import { isSameSecret } from '../is-same-secret.ts';
import type { Changer } from '../../store/approval/principals.ts';
import type { Store } from '../../store/open.ts';

type SessionStore = Pick<Store, 'principals' | 'tokens' | 'sessions'>;

/**
 * A session of a signed-in person. It is a personal token that only the browser keeps: it proves decisions and can be
 * revoked like any other token, and readers of the database cannot use it.
 */
export interface LoginSession {
  /** The id of its token. */
  readonly id: string;
  readonly person: string;
  readonly groups: readonly string[];
  readonly signedUpWith: string | null;
  /** Signs the decisions of the person. */
  readonly token: string;
  /** Part of every form of the page. */
  readonly formToken: string;
}

/** The label of session tokens in a list of tokens. */
const SESSION_LABEL = 'session on the page';
const LINK_LABEL = 'link to the page';
const INVITED_LABEL = 'from an invitation';

const COOKIE = 'mandate_session';
const MINUTE_MS = 60_000;
// NIST SP 800-63B-4 requires a new sign-in at least once a day. Idle sessions end earlier.
const SESSION_MS = 12 * 60 * MINUTE_MS;
const LINK_MS = 10 * MINUTE_MS;
const INVITED_MS = 90 * 24 * 60 * MINUTE_MS;

/** Returns the valid session of a request, and records its use. */
export async function resumeLoginSession(context: Context, store: SessionStore): Promise<LoginSession | undefined> {
  const token = getCookie(context, getCookieName(context, COOKIE), getCookiePrefix(context));
  const owner = token === undefined ? undefined : await findTokenOwner(token, store);
  if (token === undefined || owner === undefined) return undefined;
  const session = await store.sessions.get(owner.tokenId);
  if (session === undefined) return undefined;
  const now = Date.now();
  // Requests that an open page sends by itself do not extend the session.
  const isUse = context.req.header('sec-fetch-dest') !== 'empty';
  if (isUse && now - Date.parse(session.usedAt) > MINUTE_MS)
    await store.sessions.recordSessionUse(owner.tokenId, new Date(now).toISOString());
  const formToken = createHash('sha256').update(`form ${token}`).digest('base64url');
  return {
    id: owner.tokenId,
    person: owner.id,
    groups: owner.groups,
    signedUpWith: owner.signedUpWith,
    token,
    formToken,
  };
}

/** Returns whether a form has the token of this session. */
export function isOwnForm({ formToken }: LoginSession, submittedToken: unknown): boolean {
  return typeof submittedToken === 'string' && isSameSecret(submittedToken, formToken);
}

export interface SignedIn {
  readonly person: string;
  /** The personal token that replaces an invitation. It is shown once. */
  readonly issued?: IssuedToken;
}

export interface IssuedToken {
  readonly token: string;
  readonly id: string;
  readonly expiresAt: string;
}

/** Signs in the owner of a token. The token of a link or an invitation works once. */
export async function signInOwnerOfToken(
  context: Context,
  token: string,
  store: SessionStore,
): Promise<SignedIn | undefined> {
  const owner = await findTokenOwner(token.trim(), store);
  if (owner === undefined || (await store.sessions.get(owner.tokenId)) !== undefined) return undefined;
  const isLink = [LINK_LABEL, INVITATION_LABEL].includes(owner.label);
  if (isLink) {
    const revoked = await store.tokens.revokeWithSessions(owner.tokenId, {
      by: owner.id,
      time: new Date().toISOString(),
    });
    if (revoked.outcome !== 'revoked') return undefined;
  }
  const person = owner.id;
  if (owner.label !== INVITATION_LABEL) {
    await replaceLoginSession(context, person, store, isLink ? undefined : owner);
    return { person };
  }
  const issued = await issueToken(person, INVITED_LABEL, Date.now() + INVITED_MS, store);
  await replaceLoginSession(context, person, store, { tokenId: issued.id, expiresAt: issued.expiresAt });
  return { person, issued };
}

/** Replaces the session of the browser with a new one for this person. */
export async function replaceLoginSession(
  context: Context,
  person: string,
  store: SessionStore,
  openedWith?: { readonly tokenId: string; readonly expiresAt: string },
): Promise<void> {
  const before = await resumeLoginSession(context, store);
  if (before !== undefined) await revokeLoginSession(before.id, before.person, store);
  const now = Date.now();
  const expiresMs = Math.min(now + SESSION_MS, Date.parse(openedWith?.expiresAt ?? '9999-01-01'));
  const { token, id } = await issueToken(person, SESSION_LABEL, expiresMs, store);
  const usedAt = new Date(now).toISOString();
  await store.sessions.saveLoginSession({ token: id, person, openedWith: openedWith?.tokenId ?? null, usedAt });
  setCookie(context, getCookieName(context, COOKIE), token, {
    ...getCookieOptions(context),
    // With `Strict`, a link in webmail would lead to the sign-in. Forms of other sites fail without their token.
    sameSite: 'Lax',
    maxAge: Math.floor((expiresMs - now) / 1_000),
  });
}

/** Returns an id that all page servers of one database share. */
export async function createInstallationId({ addresses }: Pick<Store, 'addresses'>): Promise<string> {
  const secret = await addresses.ensureSigningSecret();
  return createHash('sha256').update(`installation ${secret}`).digest('hex').slice(0, 8);
}

/**
 * Returns the name of a cookie. Browsers share cookies between all ports of a host, so it names the installation, except
 * on the one standard port for TLS.
 */
export function getCookieName(context: Context, name: string): string {
  const isAlone = context.get('isSecure') === true && new URL(context.req.url).port === '';
  return isAlone ? name : `${name}_${context.get('installation')}`;
}

/** Returns the options of all cookies: hidden from scripts, and with TLS only for this host. */
export function getCookieOptions(context: Context): CookieOptions {
  const prefix = getCookiePrefix(context);
  return { httpOnly: true, path: '/', secure: prefix === 'host', ...(prefix && { prefix }) };
}

export function getCookiePrefix(context: Context): 'host' | undefined {
  return context.get('isSecure') === true ? 'host' : undefined;
}

export async function revokeLoginSession(id: string, revokedBy: string, { tokens }: SessionStore): Promise<void> {
  await tokens.revokeWithSessions(id, { by: revokedBy, time: new Date().toISOString() });
}

export function deleteSessionCookie(context: Context): void {
  deleteCookie(context, getCookieName(context, COOKIE), getCookieOptions(context));
}

/** Creates the token of a link that signs a person in once, within ten minutes. */
export async function createOneTimeSignInToken(person: string, store: Pick<Store, 'tokens'>): Promise<string> {
  return (await issueToken(person, LINK_LABEL, Date.now() + LINK_MS, store)).token;
}

/** Creates the token of an invitation. Revokes the person's earlier invitations, and the tokens that they gave. */
export async function createInvitation(
  person: string,
  expiresAt: string,
  changer: Changer,
  store: Pick<Store, 'tokens'>,
): Promise<string> {
  for (const { id, label } of await store.tokens.list({ principal: person }))
    if ([INVITATION_LABEL, INVITED_LABEL].includes(label)) await store.tokens.revokeWithSessions(id, changer);
  return (await issueToken(person, INVITATION_LABEL, Date.parse(expiresAt), store, changer.by)).token;
}

async function issueToken(
  principal: string,
  label: string,
  expiresAtMs: number,
  { tokens }: Pick<Store, 'tokens'>,
  by = principal,
): Promise<IssuedToken> {
  const { token, id, publicKey } = createPersonalToken();
  const expiresAt = new Date(expiresAtMs).toISOString();
  const changer = { by, time: new Date().toISOString() };
  const issued = await tokens.issueToActivePerson({ id, principal, label, publicKey, expiresAt }, changer);
  if (issued !== 'issued')
    throw new Error(`Cannot sign in ${principal}: ${issued}. Check the account with: mandate people list`);
  return { token, id, expiresAt };
}

/** The owner of a valid token. */
export interface TokenOwner {
  readonly id: string;
  readonly groups: readonly string[];
  readonly signedUpWith: string | null;
  readonly tokenId: string;
  readonly expiresAt: string;
  readonly label: string;
}

export async function findTokenOwner(
  tokenText: string,
  { principals, tokens }: Pick<Store, 'principals' | 'tokens'>,
): Promise<TokenOwner | undefined> {
  const read = parsePersonalToken(tokenText);
  const stored = read && (await tokens.get(read.id));
  if (read === undefined || stored === undefined || !doesTokenMatchPublicKey(read, stored.publicKey)) return undefined;
  if (validateToken(stored, new Date().toISOString()) !== undefined) return undefined;
  const owner = await principals.get(stored.principal);
  if (owner === undefined || validateTokenOwner(stored, owner) !== undefined) return undefined;
  const { id: token, expiresAt, label } = stored;
  return {
    id: owner.id,
    groups: owner.groups,
    signedUpWith: owner.signedUpWith,
    tokenId: token,
    expiresAt,
    label,
  };
}
