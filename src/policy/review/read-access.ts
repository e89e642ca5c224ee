import type { Principal } from '../../contract/approval/principal.ts';
import { isBarredFromDeciding } from '../approval/quorum.ts';
import type { ApprovalQuestion } from '../approval/request-state.ts';
import { listEntitled } from '../approval/rights.ts';
import { currentApprovers } from '../approval/state.ts';
import { roleOf, toTrustedUnregisteredPerson, type Roles } from '../roles.ts';

/**
 * Returns whether someone may see a plan's reads and their differences: operators, the owners of its pipeline, and those
 * who have been asked to decide it, once it has a request. `account` is only missing for a name that a trusted
 * namespace vouches for.
 */
export function maySeeReads(
  id: string,
  account: Principal | undefined,
  plan: ApprovalQuestion | undefined,
  roles: Roles,
  isOwner = false,
): boolean {
  if (account !== undefined && (account.kind !== 'person' || account.disabledAt !== null)) return false;
  const person = account ?? toTrustedUnregisteredPerson(id);
  const role = roleOf(person, roles);
  if (role !== 'person') return role === 'operator';
  if (isOwner) return true;
  if (plan === undefined) return false;
  const { approval, askedAs } = plan;
  const { terms, level } = approval;
  if (isBarredFromDeciding(terms, id) || !currentApprovers(approval).some((each) => each.id === id)) return false;

  // A request's own list stops following its groups when it ends, so someone who has left one would keep their access.
  const levels = listEntitled(terms, askedAs, (each) => (each === id ? person.groups : undefined));
  return levels.slice(0, level + 1).some((people) => people.length > 0);
}
