import { describe, expect, it, test } from 'vitest';
import { NonDelegable } from '../../../src/contract/dispatch/non-delegable.ts';
import { mergeRestrictedClasses } from '../../../src/policy/dispatch/non-delegable.ts';

test('the restricted classes are a closed list', () => {
  expect(NonDelegable.options).toEqual([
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
  ]);
});

describe('mergeRestrictedClasses', () => {
  it.each(NonDelegable.options)('includes %s, computed or declared', (each) => {
    expect(mergeRestrictedClasses([each], [])).toEqual([each]);
    expect(mergeRestrictedClasses([], [each])).toEqual([each]);
  });

  it('adds declared classes and never removes any', () => {
    expect(mergeRestrictedClasses(['venture_kill'], ['force_push_shared', 'venture_kill'])).toEqual([
      'force_push_shared',
      'venture_kill',
    ]);
    expect(mergeRestrictedClasses(['venture_kill'], [])).toEqual(['venture_kill']);
    expect(mergeRestrictedClasses([], [])).toEqual([]);
  });
});
