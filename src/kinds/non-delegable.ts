import type { NonDelegable } from '../contract/dispatch/non-delegable.ts';

/**
 * The restricted effects that the executor refuses without an attestation, independent of the worker's policy. A test
 * compares this list with the policy's.
 */
export const NON_DELEGABLE = [
  'force_push_shared',
  'ruleset_disable',
  'account_switch',
  'cross_account_ops',
  'irreversible_capital_commit',
  'constitutional_rewrite',
  'authority_class_expansion',
  'venture_kill',
  'permission_escalation',
  'public_truth_claim',
] as const satisfies readonly NonDelegable[];

/** Returns the classes for which the executor refuses an action without attestations. */
export function mergeNonDelegableClasses(
  computed: readonly NonDelegable[],
  declared: readonly NonDelegable[],
): readonly NonDelegable[] {
  return NON_DELEGABLE.filter((each) => computed.includes(each) || declared.includes(each));
}
