import { expect, it } from 'vitest';
import { digestOf } from '../../../src/contract/canonical.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import {
  findLikeness,
  toTraits,
  type Comparable,
  type Likeness,
  type Rewording,
} from '../../../src/policy/agent/likeness.ts';

function pay(vendor: string, payload: JsonObject, more: Partial<Comparable> = {}): Comparable {
  return { action: { kind: 'pay', target: vendor === '' ? {} : { vendor }, payload }, ...more };
}

const [ONE, TWO] = [{ amount: 1 }, { amount: 2 }];
const REWORDED = { amount: 1, memo: 'overdue' };
const refund = { action: { ...pay('acme', ONE).action, kind: 'refund' } };

it.each<[string, Comparable, Comparable, Likeness | undefined, Rewording?]>([
  ['the same values', pay('acme', ONE), pay('acme', ONE), 'identical'],
  ['the same values and generated keys', pay('', ONE, { key: 'a' }), pay('', ONE, { key: 'b' }), 'identical'],
  ['a lost payload', pay('', ONE), pay('', {}, { recoveredDigest: digestOf(pay('', ONE).action) }), 'identical'],
  ['another lost payload', pay('', TWO), pay('', {}, { recoveredDigest: digestOf(pay('', ONE).action) }), undefined],
  ['another kind', pay('acme', ONE), refund, undefined, 'target'],
  ['another remark', pay('acme', ONE), pay('acme', REWORDED), 'reworded'],
  ['another payload', pay('acme', ONE), pay('acme', TWO), 'similar'],
  ['another target', pay('acme', ONE), pay('globex', ONE), undefined],
  ['no target and another remark', pay('', ONE), pay('', REWORDED), 'reworded'],
  ['no target and another payload', pay('', ONE), pay('', TWO), undefined],
  ['the same key', pay('acme', ONE, { key: 'a' }), pay('globex', TWO, { key: 'a' }), 'reworded'],
  ['another key', pay('acme', ONE, { key: 'a' }), pay('acme', REWORDED, { key: 'b' }), undefined, 'target'],
  ['only one key', pay('acme', ONE, { key: 'a' }), pay('acme', TWO), 'similar'],
  ['values that parse alike', pay('ACME', ONE, { gists: ['a'] }), pay('acme', ONE, { gists: ['a'] }), 'reworded'],
  ['the values before an edit', pay('', ONE), pay('', TWO, { proposed: pay('', ONE).action }), 'reworded'],
  ['the same title', pay('acme', ONE, { title: 'Pay' }), pay('acme', TWO, { title: 'Pay' }), 'similar'],
  ['another title', pay('acme', ONE, { title: 'Pay 1' }), pay('acme', TWO, { title: 'Pay 2' }), undefined],
  ['a payload that may be reworded', pay('', ONE, { title: '1' }), pay('', TWO, { title: '2' }), 'similar', 'payload'],
  ['another target, if only payloads are reworded', pay('acme', ONE), pay('globex', ONE), undefined, 'payload'],
  ['a target that may be reworded', pay('acme', ONE), pay('globex', TWO), 'similar', 'target'],
])('the likeness of actions with %s', (_, one, other, likeness, rewording) => {
  expect(findLikeness(toTraits(one), toTraits(other), rewording)).toBe(likeness);
  expect(findLikeness(toTraits(other), toTraits(one), rewording)).toBe(likeness);
});
