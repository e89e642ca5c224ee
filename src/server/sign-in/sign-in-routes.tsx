import type { Context } from 'hono';
import { deleteCookie, getCookie, setCookie } from 'hono/cookie';
import { getRememberLimit } from '../../config/page.ts';
import type { Identified, Identity } from '../../store/approval/identities.ts';
import { Clock } from '../frame/clock.ts';
import { PendingSignIn, createSignInProvider, createPendingSignIn, SignInFault } from './provider.ts';
import type { PageEvent } from '../log.ts';
import { readClientAddress } from './rate-limits.ts';
import type { PageEnv, Page, ServerOptions } from '../routes.ts';
import { tryParseJson } from '../../values/json.ts';
import {
  getCookieName,
  getCookieOptions,
  revokeLoginSession,
  deleteSessionCookie,
  replaceLoginSession,
  resumeLoginSession,
  getCookiePrefix,
  signInOwnerOfToken,
} from './session.ts';
import { MePage, SignInPage, WelcomePage, type SignInProblem } from './sign-in.tsx';

const BEGUN = 'mandate_sign_in';
// Enough time to find a password.
const BEGUN_SECONDS = 600;

interface SignInDeps extends ServerOptions {
  readonly log: (event: PageEvent) => void;
}

/** Adds the sign-in with a personal token, a link, or an account at the configured provider. */
export function addSignInRoutes(app: Page, { store, page, signInSecret, log }: SignInDeps): void {
  const { url, signIn: settings } = page ?? {};
  const provider = url && settings ? createSignInProvider(settings, signInSecret, url) : undefined;
  const rememberLimit = getRememberLimit(page);
  const offers = { provider: provider?.name, rememberLimit };

  const logSignIn = (context: Context<PageEnv>, person: string, by: string): void => {
    const address = readClientAddress(context, page?.proxies);
    log({ level: 'INFO', message: 'signed in', person, address, by });
  };

  const reportSignInFault = async (
    context: Context<PageEnv>,
    fault: SignInProblem,
    next: string,
    why: string,
    isProviderDown = false,
  ) => {
    const address = readClientAddress(context, page?.proxies);
    log({ level: 'WARN', message: 'sign-in refused', address, why });
    const person = (await resumeLoginSession(context, store))?.person;
    return context.html(<SignInPage {...{ ...offers, next, fault, person }} />, isProviderDown ? 503 : 403);
  };

  app.get('/sign-in', async (context) => {
    const { req } = context;
    // A link on another site must not sign people in, and a mail program that checks an invitation must not use it up.
    const sendsLink = req.query('now') !== undefined && req.header('sec-fetch-site') === 'none';
    const next = getSafeNextPath(req.query('next'));
    const person = (await resumeLoginSession(context, store))?.person;
    return context.html(<SignInPage {...{ ...offers, next, sendsLink, person }} />);
  });

  app.post('/sign-in', async (context) => {
    const { token, next, remember } = await context.req.parseBody();
    const to = getSafeNextPath(next);
    const isChosen = remember === 'yes';
    const seconds = isChosen ? rememberLimit : 0;
    const signedIn = typeof token === 'string' ? await signInOwnerOfToken(context, token, store, seconds) : undefined;
    if (signedIn === undefined)
      return reportSignInFault(
        context,
        {
          text: 'This token or link is invalid, used or expired. Ask an operator for a new one.',
          isAboutToken: true,
          wasRememberChosen: isChosen,
        },
        to,
        'token',
      );
    const { person, issued } = signedIn;
    logSignIn(context, person, 'token');
    if (issued === undefined) return context.redirect(to, 303);
    const clock = new Clock(Date.now(), getCookie(context, 'zone'));
    return context.html(<WelcomePage {...{ clock, person, issued, rememberLimit, isChosen }} next={to} />);
  });

  if (provider === undefined) return;

  app.get('/sign-in/provider', async (context) => {
    const next = getSafeNextPath(context.req.query('next'));
    // A link on another site must not sign people in.
    if (!['same-origin', undefined].includes(context.req.header('sec-fetch-site'))) {
      return context.redirect(`/sign-in?next=${encodeURIComponent(next)}`, 303);
    }
    const begun = createPendingSignIn(next);
    try {
      const there = await provider.createSignInUrl(begun);
      // The provider sends the browser back from another site.
      const cookie = { ...getCookieOptions(context), sameSite: 'Lax', maxAge: BEGUN_SECONDS } as const;
      setCookie(context, getCookieName(context, BEGUN), JSON.stringify(begun), cookie);
      return context.redirect(there.href, 303);
    } catch (error) {
      return handleSignInError(context, error, next);
    }
  });

  app.get('/sign-in/callback', async (context) => {
    const begun = parsePendingSignIn(getCookie(context, getCookieName(context, BEGUN), getCookiePrefix(context)));
    deleteCookie(context, getCookieName(context, BEGUN), getCookieOptions(context));
    if (begun === undefined) {
      const text = 'This sign-in has expired or was started in another browser. Sign in again.';
      return reportSignInFault(context, { text }, getSafeNextPath(undefined), 'nothing begun');
    }
    const next = getSafeNextPath(begun.next);
    try {
      const identity = await provider.fetchIdentityAfterSignIn(new URL(context.req.url).search, begun);
      const mayAdd = settings?.newPeople === true;
      const identified = await store.identities.upsertPerson(identity, {
        mayAdd,
        time: new Date().toISOString(),
      });
      if (identified.outcome !== 'identified') {
        const why = `${identified.outcome}: ${identity.id}, subject ${identity.subject}`;
        return reportSignInFault(context, explainUnidentifiedAccount(identified.outcome, identity), next, why);
      }
      const { id: person } = identified.principal;
      await replaceLoginSession(context, person, store);
      logSignIn(context, person, provider.name);
      return context.redirect(next, 303);
    } catch (error) {
      return handleSignInError(context, error, next);
    }
  });

  function handleSignInError(context: Context<PageEnv>, error: unknown, next: string): Response | Promise<Response> {
    if (!(error instanceof SignInFault)) throw error;
    const fault = { text: error.message, detail: error.detail };
    return reportSignInFault(context, fault, next, formatErrorWithoutTokens(error), error.isProviderDown);
  }
}

/** Adds the page that shows people their sessions and signs them out. */
export function addAccountRoutes(app: Page, { store }: ServerOptions): void {
  app.get('/me', async (context) => {
    const { id, person } = context.get('session');
    const sessions = await store.sessions.listActive(person, new Date().toISOString());
    return context.html(<MePage viewer={context.get('viewer')} sessions={sessions} here={id} />);
  });

  app.post('/sign-out', async (context) => {
    const { id, person } = context.get('session');
    const { session = id } = await context.req.parseBody();
    const open = await store.sessions.listActive(person, new Date().toISOString());
    const ended = open.filter(({ token }) => session === 'all' || token === session);
    for (const { token } of ended) await revokeLoginSession(token, person, store);
    if (!ended.some(({ token }) => token === id)) return context.redirect('/me', 303);
    deleteSessionCookie(context);
    return context.redirect('/sign-in', 303);
  });
}

function explainUnidentifiedAccount(
  outcome: Exclude<Identified['outcome'], 'identified'>,
  { id, subject }: Identity,
): SignInProblem {
  const link = `To link the account, run: mandate people link ${id ?? 'PERSON'} ${subject}`;
  switch (outcome) {
    case 'unknown':
      if (id === undefined)
        return {
          text: "Your account has no verified email address, so Mandate can't identify you. Ask an operator to link it.",
          detail: link,
        };
      return {
        text: "You don't have a Mandate account yet. Ask an operator to add you.",
        detail: `To add the account, run: mandate people add ${id} --email ADDRESS`,
      };
    case 'id_taken':
      return {
        text: `The name ${id} belongs to another account. If both are yours, ask an operator to link them.`,
        detail: link,
      };
    case 'disabled':
      return {
        text: 'Your account is deactivated. Ask an operator to reactivate it.',
        detail: 'Find its ID with "mandate people list", then run: mandate people enable ID',
      };
  }
}

/** Returns only the causes of an error, because the rest of the provider's answer may contain tokens. */
function formatErrorWithoutTokens(error: unknown): string {
  if (error instanceof SignInFault && error.detail !== undefined) return error.detail;
  if (error instanceof Error)
    return [error.message, formatErrorWithoutTokens(error.cause)].filter((part) => part !== '').join(': ');
  return /"error":"(\w+)"/.exec(JSON.stringify(error) ?? '')?.[1] ?? '';
}

function parsePendingSignIn(text: string | undefined): PendingSignIn | undefined {
  return PendingSignIn.safeParse(tryParseJson(text ?? '')).data;
}

const HERE = 'http://here.invalid';

/** Returns the path to open after the sign-in. Replaces addresses of other sites by the inbox. */
export function getSafeNextPath(given: unknown): string {
  if (typeof given !== 'string' || !given.startsWith('/') || !URL.canParse(given, HERE)) return '/inbox';
  const { origin, pathname, search, hash } = new URL(given, HERE);
  // A path that starts with two slashes names another host.
  return origin === HERE && !pathname.startsWith('//') ? pathname + search + hash : '/inbox';
}
