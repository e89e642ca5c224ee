import type { Config } from '../../config/config.ts';
import { INVITATION_LABEL, type Principal } from '../../contract/approval/principal.ts';
import { roleOf, roleOfAccount, type Roles } from '../../policy/roles.ts';
import { createInvitation, isLinkLabel } from '../../server/sign-in/session.ts';
import type { Changer } from '../../store/approval/principals.ts';
import type { Store } from '../../store/open.ts';
import { escapeControls, quoteForShell } from '../../values/plain-text.ts';
import { printToStderr } from '../output.ts';
import { withBareStore } from '../access/store.ts';

const LINK_MS = 3_600_000;

type Candidate = Pick<Principal, 'id' | 'kind' | 'groups' | 'signedUpWith' | 'disabledAt'>;

/**
 * Returns the token of an invitation, but only until any operator has had access. `--operator` stays in service
 * definitions, and people who can read the log must not find a new link there after each restart.
 */
export async function inviteFirstOperator(config: Config, id: string | undefined): Promise<string | undefined> {
  return withBareStore(config, async (store) => {
    const obstacle = await findObstacle(id, config, store);
    if (obstacle !== undefined) printToStderr(escapeControls(obstacle));
    if (obstacle !== undefined || id === undefined) return undefined;
    const changer = { by: id, time: new Date().toISOString() };
    await revokeOtherLinks(config, changer, store);
    await store.principals.add({ id, kind: 'person', groups: [], email: null }, changer);
    return createInvitation(id, new Date(Date.now() + LINK_MS).toISOString(), changer, store);
  });
}

/** After a misspelled `--operator`, the log still has that link. */
async function revokeOtherLinks(roles: Roles, changer: Changer, { principals, tokens }: Store): Promise<void> {
  for (const { id, principal, label, revokedAt } of await tokens.list()) {
    if (label !== INVITATION_LABEL || revokedAt !== null || principal === changer.by) continue;
    const person = await principals.get(principal);
    if (person === undefined || roleOf(person, roles) !== 'operator') continue;
    await tokens.revokeWithSessions(id, changer);
    const remove = `mandate people disable ${quoteForShell(principal)}`;
    printToStderr(
      escapeControls(`The link for ${principal} no longer works. If that name was a mistake, run: ${remove}`),
    );
  }
}

/** Returns why there is no link, unless nobody expects one. */
async function findObstacle(id: string | undefined, roles: Roles, store: Store): Promise<string | undefined> {
  const first = await findOperatorWithAccess(roles, store);
  if (id === undefined)
    return first === undefined
      ? 'No operator can sign in yet. To get a link, restart with --operator NAME.'
      : undefined;
  if (first !== undefined)
    return `No sign-in link, because ${first} has already had access as an operator. To replace a lost token, run: mandate tokens create ${quoteForShell(first)} --recover`;

  const fresh: Candidate = { id, kind: 'person', groups: [], signedUpWith: null, disabledAt: null };
  const person = (await store.principals.get(id)) ?? fresh;
  if (person.kind !== 'person') return `No sign-in link, because ${id} isn't a person. Choose another --operator.`;
  if (person.disabledAt !== null) return `No sign-in link, because ${id} is deactivated. Choose another --operator.`;
  if (roleOf(person, roles) === 'operator') return undefined;
  return `No sign-in link, because ${id} isn't an operator. Check "operators" and "auditors" in the configuration file.`;
}

/** Includes expired and revoked tokens, and deactivated operators. Every sign-in creates a token. */
async function findOperatorWithAccess(roles: Roles, { principals, tokens }: Store): Promise<string | undefined> {
  const holders = new Set(
    (await tokens.list()).filter(({ label }) => !isLinkLabel(label)).map((each) => each.principal),
  );
  const operators = (await principals.list()).filter(
    (person) => holders.has(person.id) && roleOfAccount(person, roles) === 'operator',
  );
  return (operators.find(({ disabledAt }) => disabledAt === null) ?? operators[0])?.id;
}
