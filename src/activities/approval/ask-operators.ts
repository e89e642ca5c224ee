import { MAX_APPROVERS } from '../../contract/approval/terms.ts';
import { ActionApproval } from '../../contract/run/pipeline.ts';
import type { ReadResult } from '../../kinds/read-with.ts';
import { roleOfAccount, toTrustedUnregisteredPerson } from '../../policy/roles.ts';
import type { RequestDeps } from './request-deps.ts';

/** For a request that would go to a starter, who only decides where the pipeline says so, or as an operator. */
export async function askInsteadOfStarter(
  terms: ActionApproval,
  starter: string,
  deps: RequestDeps,
): Promise<ReadResult<ActionApproval>> {
  const person = (await deps.store.principals.get(starter)) ?? toTrustedUnregisteredPerson(starter);
  if (roleOfAccount(person, deps) === 'operator') return { ok: true, value: terms };
  const value = await askOperators(terms, false, deps);
  if (!value.approvers.some((each) => 'id' in each && each.id === starter)) return { ok: true, value };
  return {
    ok: false,
    reason: 'The action needs approval, but the pipeline names nobody, and there is no operator to ask.',
  };
}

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
  if (asked.every((person) => roleOfAccount(person, deps) === 'operator')) return { ...terms, onTimeout };
  const operators = active.filter((person) => roleOfAccount(person, deps) === 'operator').slice(0, MAX_APPROVERS);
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
