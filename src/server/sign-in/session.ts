import { createHash } from 'node:crypto';
import type { Context } from 'hono';
import { deleteCookie, getCookie, setCookie } from 'hono/cookie';
import type { CookieOptions } from 'hono/utils/cookie';
import { validateTokenOwner, validateToken } from '../../activities/approval/author.ts';
import { doesTokenMatchPublicKey, createPersonalToken } from '../../activities/approval/decision-proof.ts';
import { INVITATION_LABEL } from '../../contract/approval/principal.ts';
import { parsePersonalToken } from '../../policy/approval/token.ts';
import { isSameSecret } from '../is-same-secret.ts';
import { SESSION_MS } from '../../store/approval/login-sessions.ts';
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
  readonly isRemembered: boolean;
}

/** The label of session tokens in a list of tokens. */
const SESSION_LABEL = 'session on the page';
const DEVICE_LABEL = 'remembered device';
const LINK_LABEL = 'link to the page';
const INVITED_LABEL = 'from an invitation';

const COOKIE = 'mandate_session';
/** Has what the person last searched for. */
export const SEARCH_COOKIE = 'search';
const MINUTE_MS = 60_000;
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
  if (isSentByPerson(context) && now - Date.parse(session.usedAt) > MINUTE_MS)
    await store.sessions.recordSessionUse(owner.tokenId, new Date(now).toISOString());
  const formToken = createHash('sha256').update(`form ${token}`).digest('base64url');
  return {
    id: owner.tokenId,
    person: owner.id,
    groups: owner.groups,
    signedUpWith: owner.signedUpWith,
    token,
    formToken,
    isRemembered: session.rememberedSeconds !== null,
  };
}

/** Returns false for what an open page or the browser loads by itself. Without TLS, browsers omit `Sec-Fetch-Dest`. */
export function isSentByPerson({ req }: Context): boolean {
  if (req.header('sec-fetch-dest') === 'empty' || req.header('sec-purpose') !== undefined) return false;
  return req.header('x-live-update') === undefined && req.path !== '/events';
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

/**
 * Signs in the owner of a token, and remembers the device for `rememberedSeconds` unless that is 0. The token of a link
 * or an invitation works once.
 */
export async function signInOwnerOfToken(
  context: Context,
  token: string,
  store: SessionStore,
  rememberedSeconds: number,
): Promise<SignedIn | undefined> {
  const owner = await findTokenOwner(token.trim(), store);
  if (owner === undefined || (await store.sessions.get(owner.tokenId)) !== undefined) return undefined;
  if (isLinkLabel(owner.label)) {
    const revoked = await store.tokens.revokeWithSessions(owner.tokenId, {
      by: owner.id,
      time: new Date().toISOString(),
    });
    if (revoked.outcome !== 'revoked') return undefined;
  }
  const person = owner.id;
  if (owner.label === LINK_LABEL) {
    // `mandate open` sends its link without asking, which must not make a remembered device forget her.
    const current = await resumeLoginSession(context, store);
    const isKept = current?.person === person && current.isRemembered && rememberedSeconds === 0;
    if (!isKept) await replaceLoginSession(context, person, store, { rememberedSeconds });
    return { person };
  }
  if (owner.label !== INVITATION_LABEL) {
    await replaceLoginSession(context, person, store, { openedWith: owner, rememberedSeconds });
    return { person };
  }
  const issued = await issueToken(person, INVITED_LABEL, Date.now() + INVITED_MS, store);
  const openedWith = { tokenId: issued.id, expiresAt: issued.expiresAt };
  await replaceLoginSession(context, person, store, { openedWith, rememberedSeconds });
  return { person, issued };
}

/** Returns whether a token with this label is a link that signs in once. */
export function isLinkLabel(label: string): boolean {
  return [LINK_LABEL, INVITATION_LABEL].includes(label);
}

interface SessionTerms {
  /** The personal token of the sign-in, which the session does not outlast. */
  readonly openedWith?: Pick<TokenOwner, 'tokenId' | 'expiresAt'>;
  /** Default: 0, so that the device is not remembered. */
  readonly rememberedSeconds?: number;
}

/** Replaces the session of the browser with a new one for this person. */
export async function replaceLoginSession(
  context: Context,
  person: string,
  store: SessionStore,
  { openedWith, rememberedSeconds = 0 }: SessionTerms = {},
): Promise<void> {
  const before = await resumeLoginSession(context, store);
  if (before !== undefined) await revokeLoginSession(before.id, before.person, store);
  const now = Date.now();
  const lifeMs = Math.max(SESSION_MS, rememberedSeconds * 1_000);
  const expiresMs = Math.min(now + lifeMs, Date.parse(openedWith?.expiresAt ?? '9999-01-01'));
  const { token, id } = await issueToken(
    person,
    rememberedSeconds > 0 ? DEVICE_LABEL : SESSION_LABEL,
    expiresMs,
    store,
  );
  await store.sessions.saveLoginSession({
    token: id,
    person,
    openedWith: openedWith?.tokenId ?? null,
    usedAt: new Date(now).toISOString(),
    rememberedSeconds: rememberedSeconds > 0 ? rememberedSeconds : null,
  });
  // A revocation since the token was checked could not find this session yet.
  const opener = openedWith && (await store.tokens.get(openedWith.tokenId));
  if (opener !== undefined && opener.revokedAt !== null) await revokeLoginSession(id, person, store);
  forgetSearch(context);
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
  forgetSearch(context);
}

function forgetSearch(context: Context): void {
  const name = getCookieName(context, SEARCH_COOKIE);
  if (getCookie(context, name, getCookiePrefix(context)) !== undefined)
    deleteCookie(context, name, getCookieOptions(context));
}

/** Creates the token of a link that signs a person in once, within ten minutes. */
export async function createOneTimeSignInToken(person: string, store: Pick<Store, 'tokens'>): Promise<string> {
  return (await issueToken(person, LINK_LABEL, Date.now() + LINK_MS, store)).token;
}

/**
 * Creates the token of an invitation. Revokes the person's earlier invitations, the tokens that they gave, and all
 * remembered devices, because a new invitation is the remedy for a lost phone.
 */
export async function createInvitation(
  person: string,
  expiresAt: string,
  changer: Changer,
  store: Pick<Store, 'tokens'>,
): Promise<string> {
  for (const { id, label } of await store.tokens.list({ principal: person }))
    if ([INVITATION_LABEL, INVITED_LABEL, DEVICE_LABEL].includes(label))
      await store.tokens.revokeWithSessions(id, changer);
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
