import { expect, it } from 'vitest';
import { notifyRouting } from '../../src/kinds/notify-routing.ts';
import { listRestrictedClasses } from '../../src/policy/classify/restriction.ts';

it.each([
  [['log'], ['constitutional_rewrite']],
  [[], ['constitutional_rewrite']],
  [['log', 'duty'], []],
  [['duty'], []],
])('routing a class to %j', (channels, classes) => {
  expect(listRestrictedClasses(notifyRouting.nonDelegable?.({ route: 'effect_unknown' }, { channels }) ?? [])).toEqual(
    classes,
  );
});
