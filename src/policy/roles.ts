import type { Principal } from '../contract/approval/principal.ts';
import type { Operators } from '../contract/run/order.ts';

/** The role of a person on the page, in the API and in signed requests. */
export type Role = 'person' | 'operator' | 'auditor';

/** `operate` covers runs, agents, limits and standing approvals. */
export type RolePermission = 'read' | 'decide' | 'operate';

/** The people and groups of each role, from the configuration file. */
export interface Roles {
  /** Default: all people that an operator has added, except auditors. */
  readonly operators: Operators | undefined;
  readonly auditors?: Operators | undefined;
}

const MAY: Readonly<Record<RolePermission, readonly Role[]>> = {
  read: ['person', 'operator', 'auditor'],
  decide: ['person', 'operator'],
  operate: ['operator'],
};

export type RoleHolder = Pick<Principal, 'id' | 'signedUpWith'> & { readonly groups: readonly string[] };

/**
 * Returns a person's role. Auditors get no other role. People who were invited or signed up by themselves are
 * operators only if the configuration names them.
 */
export function roleOf(person: RoleHolder, { operators, auditors = [] }: Roles): Role {
  if (isAmong(person, auditors)) return 'auditor';
  const isOperator = operators === undefined ? person.signedUpWith === null : isAmong(person, operators);
  return isOperator ? 'operator' : 'person';
}

/** Like {@link roleOf}, for an account that may be an agent's. Without a list of operators, it would count as one. */
export function roleOfAccount(account: RoleHolder & Partial<Pick<Principal, 'kind'>>, roles: Roles): Role {
  return account.kind === 'agent' ? 'person' : roleOf(account, roles);
}

/** Returns whether a list names a person, or one of the person's groups. */
export function isAmong({ id, groups }: Pick<RoleHolder, 'id' | 'groups'>, people: Readonly<Operators>): boolean {
  return people.some((each) => ('id' in each ? each.id === id : groups.includes(each.group)));
}

/** Returns a role holder for a person who is named in a trusted namespace but missing in the database. */
export function toTrustedUnregisteredPerson(id: string): RoleHolder {
  return { id, groups: [], signedUpWith: null };
}

/** Returns the permission needed to withdraw a standing approval: people who granted it need not be operators. */
export function permissionNeededToWithdraw(
  personId: string,
  standingApproval: { readonly grantedBy: readonly string[] } | undefined,
): RolePermission {
  return standingApproval?.grantedBy.includes(personId) === true ? 'decide' : 'operate';
}

/** Returns why a role lacks a permission and who has it, or undefined if the role has it. */
export function missingPermissionText(act: RolePermission, role: Role, { operators }: Roles): string | undefined {
  if (MAY[act].includes(role)) return undefined;
  const why = role === 'auditor' ? 'Auditors have read-only access.' : 'Only operators may perform this operation.';
  return act === 'decide'
    ? `${why} Only the approvers of a request can decide it.`
    : `${why} ${whomToAskText(operators)}`;
}

function whomToAskText(operators: Operators | undefined): string {
  if (operators === undefined)
    return 'Ask an operator to do this for you. By default, all users are operators, except auditors, invited users, and users who were added at their first single sign-on.';
  return `Ask ${operatorsText(operators)}.`;
}

/** Returns whom to ask, for example `ana, or the group ops`. */
export function operatorsText(operators: Operators | undefined): string {
  return operators?.map((each) => ('id' in each ? each.id : `the group ${each.group}`)).join(', or ') || 'an operator';
}
