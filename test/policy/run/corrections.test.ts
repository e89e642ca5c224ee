import { expect, it } from 'vitest';
import { digestOf } from '../../../src/contract/canonical.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { findCorrected, type Attempt } from '../../../src/policy/run/corrections.ts';
import { describeParts } from '../../../src/policy/run/planned-steps.ts';
import { REDACTED } from '../../../src/values/secrets.ts';

const at = (proposed: number, ended = proposed) => ({ positions: { proposed, started: ended, ended } });

/** An empty vendor is an empty target. */
function pay(vendor: string, payload: JsonObject, more: Partial<Attempt> = {}): Partial<Attempt> {
  const action = { kind: 'pay', target: vendor === '' ? {} : { vendor }, payload };
  return { digest: digestOf(action), ...describeParts(action), ...more };
}

const complete = (position: number) => (attempt: Partial<Attempt>) => ({
  stage: 'work',
  kind: 'pay',
  ...at(position),
  ...attempt,
});

const LARGE = { invoice: 1, amount: 90_000 };
const SMALL = { invoice: 1, amount: 900 };
const TEXT = { invoice: 1, amount: '900' };
const OTHER = { invoice: 2, amount: 100 };
const [ONE, TWO, SECRET] = [{ keyDigest: 'one' }, { keyDigest: 'two' }, { keyDigest: REDACTED }];
const INVALID = { flaw: 'invalid' } as const;
const WITHHELD = { flaw: 'withheld' } as const;
const SENT_BACK = { flaw: 'sent_back' } as const;
const malformed = (target: JsonObject) => ({ flaw: 'unreadable', targetDigest: digestOf(target) }) as const;

it.each<[string, Partial<Attempt>, Partial<Attempt>, boolean]>([
  ['an identical action', pay('', LARGE), pay('', LARGE), true],
  ['an identical action that came first', pay('', LARGE), pay('', LARGE, at(1)), true],
  ['another kind', pay('acme', LARGE), pay('acme', SMALL, { kind: 'refund' }), false],
  ['the same target', pay('acme', LARGE), pay('acme', OTHER), true],
  ['the same target, proposed first', pay('acme', LARGE), pay('acme', SMALL, at(1, 30)), false],
  ['the same target, run while it waited', pay('acme', LARGE, at(10, 30)), pay('acme', SMALL), false],
  ['its replacement', pay('acme', LARGE, { ...at(10, 30), isWithdrawn: true }), pay('acme', SMALL), true],
  ['a sibling', pay('acme', LARGE, { siblings: [pay('acme', OTHER).digest] }), pay('acme', OTHER), false],
  ['another target', pay('acme', LARGE), pay('bolt', LARGE), false],
  ['another payload without a target', pay('', LARGE), pay('', SMALL), false],
  ['a redacted target', pay(REDACTED, LARGE), pay(REDACTED, SMALL), false],

  ['the same key', pay('acme', LARGE, ONE), pay('acme', SMALL, ONE), true],
  ['the same key on another target', pay('acme', LARGE, ONE), pay('bolt', SMALL, ONE), true],
  ['the same key without a target', pay('', LARGE, ONE), pay('', SMALL, ONE), true],
  ['the same key, proposed first', pay('acme', LARGE, ONE), pay('acme', SMALL, { ...ONE, ...at(1) }), false],
  ['another key', pay('acme', LARGE, ONE), pay('acme', OTHER, TWO), false],
  ['another key, after requested changes', pay('', LARGE, { ...ONE, ...SENT_BACK }), pay('', OTHER, TWO), false],
  ['another key, after it was withheld', pay('acne', LARGE, { ...ONE, ...WITHHELD }), pay('acme', LARGE, TWO), false],
  ['a redacted key', pay('acme', LARGE, SECRET), pay('acme', SMALL, SECRET), false],
  ['a key and the same values, if it was invalid', pay('acme', TEXT, INVALID), pay('acme', SMALL, ONE), true],
  ['a key and other values, if it was invalid', pay('acme', TEXT, INVALID), pay('acme', OTHER, TWO), false],
  ["a key and one other value, if its own wasn't recorded", pay('acme', LARGE), pay('acme', SMALL, ONE), true],
  ["a key and other values, if its own wasn't recorded", pay('acme', LARGE), pay('acme', OTHER, TWO), false],

  ['one other field, if it was invalid', pay('', TEXT, INVALID), pay('', SMALL), true],
  ['renamed fields, if it was invalid', pay('', { id: 1, sum: 900 }, INVALID), pay('', SMALL), true],
  ['other values, if it was invalid', pay('', TEXT, INVALID), pay('', OTHER), false],
  ['another target, if it was invalid', pay('?', SMALL, INVALID), pay('acme', SMALL), true],
  ['another target, if it was withheld', pay('acne', SMALL, WITHHELD), pay('acme', SMALL), true],
  ['an unrelated action, if it was withheld', pay('acne', SMALL, WITHHELD), pay('acme', OTHER), false],
  ['another payload, if it was sent back', pay('', LARGE, SENT_BACK), pay('', OTHER), true],
  ['the same target, if it was malformed', malformed({ vendor: 'acme' }), pay('acme', SMALL, ONE), true],
  ['another target, if it was malformed', malformed({ vendor: 'acme' }), pay('bolt', SMALL), false],
  ['any target, if it was malformed without one', malformed({}), pay('bolt', SMALL), true],
  ['another stage, if it was malformed', malformed({}), pay('bolt', SMALL, { stage: 'next' }), false],
])('whether an action is corrected by %s', (_, missed, later, isCorrected) => {
  expect(findCorrected([complete(10)(missed)], [complete(20)(later)]).size > 0).toBe(isCorrected);
});

it("an action corrects only one of a plan's steps, but any number of tries", () => {
  const correction = [complete(20)(pay('acme', SMALL))];
  const tries = [pay('acme', LARGE), pay('acme', OTHER)].map(complete(10));
  const steps = tries.map((attempt) => ({ ...attempt, planId: 'plan' }));

  expect(findCorrected(tries, correction).size).toBe(2);
  expect([...findCorrected(steps, correction)]).toEqual([steps[0]]);
});
