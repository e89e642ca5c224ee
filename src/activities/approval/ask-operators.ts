import { MAX_APPROVERS } from '../../contract/approval/terms.ts';
import { ActionApproval } from '../../contract/run/pipeline.ts';
import { roleOf, toTrustedUnregisteredPerson } from '../../policy/roles.ts';
import type { RequestDeps } from './request-deps.ts';

/** Returns terms under which only an operator approves: the given ones if they ensure that, or else all operators. */
export async function askOperators(
  terms: ActionApproval,
  isStated: boolean,
  deps: RequestDeps,
): Promise<ActionApproval> {
  const known = await deps.store.principals.list();
  const active = known.filter(({ kind, disabledAt }) => kind === 'person' && disabledAt === null);
  const asked = [terms.approvers, ...terms.escalation.map(({ to }) => to)]
    .flat()
    .flatMap((each) =>
      'id' in each
        ? [known.find(({ id }) => id === each.id) ?? toTrustedUnregisteredPerson(each.id)]
        : active.filter(({ groups }) => groups.includes(each.group)),
    );
  const onTimeout = terms.onTimeout === 'approve' ? 'reject' : terms.onTimeout;
  if (asked.every((person) => roleOf(person, deps) === 'operator')) return { ...terms, onTimeout };
  const operators = active.filter((person) => roleOf(person, deps) === 'operator').slice(0, MAX_APPROVERS);
  // In a trusted namespace, the configuration may name operators who are not in the database.
  const unknown = (deps.operators ?? []).filter((each) => 'id' in each && !known.some(({ id }) => id === each.id));
  const approvers = [...operators.map(({ id }) => ({ id })), ...unknown];
  // Without any operator, nobody can approve, and the request ends at its deadline.
  if (approvers.length === 0) return { ...terms, onTimeout };
  // A stated rule still applies. A quorum for each group becomes their sum, because operators are asked by name.
  const { quorum } = terms.rule;
  const needed = typeof quorum === 'number' ? quorum : Object.values(quorum).reduce((sum, each) => sum + each, 0);
  const rule = isStated ? { ...terms.rule, quorum: needed } : { requesterMayDecide: true };
  return ActionApproval.parse({ ...terms, approvers, rule, onTimeout, escalation: [] });
}
