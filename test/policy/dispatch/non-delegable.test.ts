import { describe, expect, it, test } from 'vitest';
import { NON_DELEGABLE, mergeNonDelegableClasses } from '../../../src/kinds/non-delegable.ts';
import { NonDelegable } from '../../../src/contract/dispatch/non-delegable.ts';
import { mergeRestrictedClasses } from '../../../src/policy/dispatch/non-delegable.ts';

test('contract, policy and executor have the same closed list', () => {
  expect(NON_DELEGABLE).toEqual(NonDelegable.options);
});

describe.each([
  ['the policy', mergeRestrictedClasses],
  ['the executor', mergeNonDelegableClasses],
])('%s', (_who, classesOf) => {
  it.each(NonDelegable.options)('refuses %s, computed or declared', (each) => {
    expect(classesOf([each], [])).toEqual([each]);
    expect(classesOf([], [each])).toEqual([each]);
  });

  it('adds declared classes and never removes any', () => {
    expect(classesOf(['venture_kill'], ['force_push_shared', 'venture_kill'])).toEqual([
      'force_push_shared',
      'venture_kill',
    ]);
    expect(classesOf(['venture_kill'], [])).toEqual(['venture_kill']);
    expect(classesOf([], [])).toEqual([]);
  });
});
