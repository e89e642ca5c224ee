import { expect, it } from 'vitest';
import type { PlanStep } from '../../../src/contract/agent/exact-plan.ts';
import { digestOf } from '../../../src/contract/canonical.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { matchDeclined } from '../../../src/policy/plan/declined-steps.ts';

function aStep(payload: JsonObject, { target = {}, kind = 'bank/pay', keyDigest = '' } = {}): PlanStep {
  const action = { kind, target, payload };
  const key = keyDigest === '' ? {} : { keyDigest };
  return { title: JSON.stringify(payload), action, digest: digestOf(action), irreversible: true, warnings: [], ...key };
}

const PAYMENT = { to: 'acme', amount: 900 };
const OTHER = { to: 'globex', amount: 5 };
const ANA = { target: { user: 'ana' } };

it.each([
  ['the same key', aStep(PAYMENT, { keyDigest: 'a' }), aStep(OTHER, { keyDigest: 'a' }), true],
  ['another key', aStep(PAYMENT, { keyDigest: 'a' }), aStep({ ...PAYMENT, amount: 1 }, { keyDigest: 'b' }), false],
  ['a redacted key', aStep(PAYMENT, { keyDigest: '[removed]' }), aStep(OTHER, { keyDigest: '[removed]' }), false],
  ['the same target', aStep(PAYMENT, ANA), aStep(OTHER, ANA), true],
  ['another target', aStep(PAYMENT, ANA), aStep(PAYMENT, { target: { user: 'ben' } }), false],
  ['half of the values', aStep(PAYMENT), aStep({ ...PAYMENT, amount: 900.01 }), true],
  ['other values', aStep(PAYMENT), aStep(OTHER), false],
  ['another kind', aStep(PAYMENT), aStep(PAYMENT, { kind: 'bank/quote' }), false],
])('tells whether a step with %s resembles an unticked one', (_case, unticked, step, isAlike) => {
  const [match] = matchDeclined([step], [{ ...unticked, was: 'unticked' }]);

  expect(match?.was).toBe(isAlike ? 'unticked' : undefined);
});

it('names the step that has the most in common', () => {
  const [far, near] = [
    aStep({ repo: 'shop', owner: 'ana', issue: 1, label: 'a' }),
    aStep({ repo: 'shop', owner: 'ana', issue: 2, label: 'b' }),
  ];
  const declined = [far, near].map((step) => ({ ...step, was: 'rejected' }) as const);

  expect(matchDeclined([aStep({ ...near.action.payload, label: 'c' })], declined)).toEqual([
    { was: 'rejected', title: near.title },
  ]);
});
