import { roleOfAccount, toTrustedUnregisteredPerson, type Role, type RoleHolder } from '../policy/roles.ts';
import { findVisibility, ownsRun, type Visibility } from '../policy/visibility.ts';
import type { Store } from './open.ts';

/** Returns undefined for someone who sees everything. */
export async function readVisibility(
  person: Pick<RoleHolder, 'id' | 'groups'>,
  role: Role,
  { accessSettings }: Pick<Store, 'accessSettings'>,
): Promise<Visibility | undefined> {
  // The pipelines can be large, and only say what the others own.
  const saved = role === 'person' ? await accessSettings.getLimits() : undefined;
  return findVisibility(person, role, saved?.pipelines ?? []);
}

/** Returns whether a named pipeline lists this person as an owner, and the run is one of its own. */
export async function isRunOwner(
  person: Pick<RoleHolder, 'id' | 'groups'>,
  runId: string,
  store: Pick<Store, 'accessSettings' | 'runs'>,
): Promise<boolean> {
  return ownsRun(await readVisibility(person, 'person', store), await store.runs.get(runId));
}

/**
 * Returns the store as the owner of a token sees it. The token isn't verified, because whoever can ask this has the
 * database or Temporal, and could read everything without one.
 */
export async function filterByToken(store: Store, tokenId: string): Promise<Store> {
  const [token, roles] = await Promise.all([store.tokens.get(tokenId), store.accessSettings.get()]);
  if (token === undefined || roles === undefined) return store;
  const account = (await store.principals.get(token.principal)) ?? toTrustedUnregisteredPerson(token.principal);
  return store.visibleTo(await readVisibility(account, roleOfAccount(account, roles), store));
}
