import { isTrustedNamespace, type Config } from '../../config/config.ts';
import type { Store } from '../../store/open.ts';
import { findLoginName } from '../access/current-user.ts';

/** The address of the page. In a trusted namespace, `signIn` signs in the user of this machine. */
export interface PageLink {
  readonly page: string;
  readonly signIn?: string;
}

/** Returns the address of a page, with a link that signs in the user of this machine if the namespace is trusted. */
export async function createPageLink(page: string, config: Config, store: Store, env = process.env): Promise<PageLink> {
  const isTrusted = isTrustedNamespace(config, env, await store.accessSettings.get());
  const user = isTrusted ? await ensureCurrentUser(store) : undefined;
  if (user === undefined) return { page };
  const { createOneTimeSignInToken } = await import('../../server/sign-in/session.ts');
  return { page, signIn: `${page}/sign-in#${await createOneTimeSignInToken(user, store)}` };
}

/** Adds the user of this machine, so that they can sign in at once. Returns undefined if the user has no name. */
export async function ensureCurrentUser(store: Store): Promise<string | undefined> {
  const id = findLoginName();
  if (id === undefined) return undefined;
  await store.principals.add(
    { id, kind: 'person', groups: [], email: null },
    { by: id, time: new Date().toISOString() },
  );
  return id;
}
