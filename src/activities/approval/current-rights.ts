import { AGENT_PROMOTION } from '../../contract/agent/trust.ts';
import type { ApprovalTerms, Approver } from '../../contract/approval/terms.ts';
import { MANDATE_GRANT } from '../../contract/standing-approval.ts';
import { isRoutingUpdateWithoutRule } from '../../policy/approval/approval-rules.ts';
import type { ApprovalQuestion } from '../../policy/approval/request-state.ts';
import { listEntitled, listLevels } from '../../policy/approval/rights.ts';
import { isAmong, roleOf, toTrustedUnregisteredPerson, type RoleHolder } from '../../policy/roles.ts';
import type { Store } from '../../store/open.ts';
import { listRequiredApprovers } from './approval-rules.ts';
import type { RequestDeps } from './request-deps.ts';

/** Once approved, these give an agent more rights. */
export const GIVES_RIGHTS: readonly string[] = [MANDATE_GRANT, AGENT_PROMOTION];

export type RightsDeps = Pick<RequestDeps, 'store' | 'approvalRules' | 'trustNamespace'> &
  Partial<Pick<RequestDeps, 'standingApprovers' | 'operators' | 'auditors'>>;

/** The approvers who aren't disabled, by ID. */
export type ActivePeople = ReadonlyMap<string, RoleHolder>;

/**
 * Returns the people of each level of a request who may decide it now, by the database and the configuration. `known`
 * are those that the caller has just read.
 */
export async function findEntitled(
  { approval, askedAs }: ApprovalQuestion,
  deps: RightsDeps,
  known?: ActivePeople,
): Promise<Approver[][]> {
  const { terms } = approval;
  const { kind } = terms.action;
  const [, ...later] = listLevels(terms);
  const people = await readActivePeople(terms, deps.store, known);
  const required = await listRequiredApprovers(terms, deps);
  if (GIVES_RIGHTS.includes(kind) && deps.standingApprovers !== undefined)
    required.push([...deps.standingApprovers.approvers, ...later.flat()]);
  const roles = isRoutingUpdateWithoutRule(deps.approvalRules, kind) ? ['operator'] : ['operator', 'person'];
  const { operators, auditors } = deps;
  return listEntitled(terms, askedAs, (id) => {
    const person = people.get(id);
    const mayDecide =
      person &&
      roles.includes(roleOf(person, { operators, auditors })) &&
      required.every((some) => isAmong(person, some));
    return mayDecide === true ? person.groups : undefined;
  });
}

export async function readActivePeople(
  terms: ApprovalTerms,
  { principals }: Store,
  known?: ActivePeople,
): Promise<ActivePeople> {
  const ids = [...new Set(listLevels(terms).flatMap((people) => people.map(({ id }) => id)))];
  const stored = await principals.getMany(ids.filter((id) => known?.has(id) !== true));
  const found = ids.flatMap((id): RoleHolder[] => {
    const person = known?.get(id);
    if (person !== undefined) return [person];
    const principal = stored.get(id);
    if (principal === undefined) return [toTrustedUnregisteredPerson(id)];
    return principal.disabledAt === null ? [principal] : [];
  });
  return new Map(found.map((person) => [person.id, person]));
}
