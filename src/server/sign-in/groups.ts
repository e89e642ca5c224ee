import { GroupName } from '../../contract/approval/principal.ts';
import { toEscapedJson } from '../../values/plain-text.ts';
import { MAX_GROUPS } from '../../store/approval/principals.ts';

type IdentityClaims = Readonly<Record<string, unknown>>;

/**
 * Returns the groups in a claim of an identity provider, or the reason why they cannot be read. Never guesses, because
 * an auditor without the right group could become an operator.
 */
export function readGroups(claims: IdentityClaims, claim: string): string[] | string {
  const value = readClaim(claims, claim);
  // For people in many groups, some providers send a reference instead of the groups.
  const isElsewhere = Object.hasOwn(Object(claims['_claim_names']) as object, claim);
  // A person can omit the claim by requesting fewer scopes, and would no longer be an auditor.
  if ((value ?? undefined) === undefined && !isElsewhere) {
    return `The sign-in provider did not send your groups. Ask an operator to add the scope for the claim ${claim} to page.signIn.scopes.`;
  }
  if (typeof value === 'string' && /[,;[\]]/.test(value)) {
    return `The sign-in provider sends the groups in the claim ${claim} as text. Ask an operator to configure the provider to send a list.`;
  }
  const given = [value ?? []].flat();
  const names = given.map((name) => GroupName.safeParse(name).data);
  const unreadable = names.indexOf(undefined);
  if (unreadable !== -1) {
    const shown = toEscapedJson(given[unreadable]).slice(0, 200);
    return `The sign-in provider sends an invalid group name in the claim ${claim}: ${shown}. Ask an operator to correct the name at the provider.`;
  }
  if (names.length <= MAX_GROUPS && !isElsewhere) return names as string[];
  return `The sign-in provider sends more than ${MAX_GROUPS} groups for you. Ask an operator to configure the provider to send fewer groups.`;
}

/** Returns a claim by its name, which may have dots, or by its path, such as Keycloak's `realm_access.roles`. */
function readClaim(claims: IdentityClaims, name: string): unknown {
  if (Object.hasOwn(claims, name)) return claims[name];
  return name.split('.').reduce<unknown>((value, part) => {
    const members = Object(value) as IdentityClaims;
    return Object.hasOwn(members, part) ? members[part] : undefined;
  }, claims);
}
