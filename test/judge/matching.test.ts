import { expect, it } from 'vitest';
import { evaluateCondition } from '../../src/judge/conditions.ts';
import { meetCondition } from '../../src/judge/matching.ts';
import type { RuleLine } from '../../src/judge/rule-line.ts';

it.each([
  ['numbers in texts', 'tea', true],
  ['an argument that quotes their error', 'cannot be ordered', undefined],
])('marks a match as loose only for values without an order: %s', (_what, item, isLoose) => {
  const line = {
    kind: 'tool',
    text: 'buy',
    verdict: 'deny',
    when: 'input.prices[input.item] > input.limit',
  } as RuleLine;
  const call = { tool: 'buy', input: { item, prices: { tea: '1200.00' }, limit: '500.00' } };

  expect(meetCondition({ line }, call, evaluateCondition).map((match) => match.isLoose)).toEqual([isLoose]);
});
