import type { Context, Next } from 'hono';
import { deleteCookie, getCookie, setCookie } from 'hono/cookie';
import type { PageEnv } from '../routes.ts';
import { getCookieName, getCookieOptions, getCookiePrefix, SEARCH_COOKIE } from '../sign-in/session.ts';
import { inboxPath, readSelection } from './inbox-filters.tsx';

/**
 * Sets the viewer's `searchPath` if they came to a request from a search. A cookie carries it through the request's
 * files, forms and confirmation. Arriving from anywhere else, such as an email, forgets it.
 */
export async function rememberSearch(context: Context<PageEnv>, next: Next): Promise<void> {
  const name = getCookieName(context, SEARCH_COOKIE);
  const saved = getCookie(context, name, getCookiePrefix(context));
  const from = parseAddress(context.req.header('referer'), context);
  const isWithinRequests = from?.pathname.startsWith('/requests/') === true;
  const searchPath = toSearchPath(isWithinRequests ? parseAddress(saved, context) : from);

  if (searchPath !== saved) {
    const options = { ...getCookieOptions(context), sameSite: 'Lax' } as const;
    if (searchPath === undefined) deleteCookie(context, name, options);
    else setCookie(context, name, searchPath, options);
  }
  context.set('viewer', { ...context.get('viewer'), searchPath });
  await next();
}

function parseAddress(address: string | undefined, { req }: Context): URL | undefined {
  return address !== undefined && URL.canParse(address, req.url) ? new URL(address, req.url) : undefined;
}

/** Builds a new path from the known filters, so that it can only lead to the inbox. */
function toSearchPath(address: URL | undefined): string | undefined {
  if (address?.pathname !== '/inbox') return undefined;
  const selection = readSelection(Object.fromEntries(address.searchParams));
  return selection.q === undefined ? undefined : inboxPath(selection);
}
