import { describe, expect, it } from 'vitest';
import type { Action } from '../../../src/contract/action.ts';
import type { DraftStatus } from '../../../src/contract/dispatch/dispatch.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { toTraits } from '../../../src/policy/agent/likeness.ts';
import { matchDeclined } from '../../../src/policy/plan/declined-steps.ts';
import { findDoubt, listMatches, type RanAction } from '../../../src/policy/plan/repeated-steps.ts';

const call = (payload: JsonObject, target: JsonObject = {}): Action => ({ kind: 'admin/call', target, payload });
const tenants = (from: number, limit: number, target = {}): Action[] =>
  Array.from({ length: 100 }, (_, index) => call({ tenant: from + index, plan: 'pro', limit }, target));

function match(steps: Action[], earlier: Action[], status: DraftStatus = 'completed') {
  const ran = earlier.map((action, at) => ({ actionId: `${at}`, action, status, traits: toTraits({ action }) }));
  const traits = steps.map((action) => toTraits({ action }));
  return listMatches(traits, ran as RanAction[], new Set(ran.map(({ actionId }) => actionId)));
}
const listPairs = (matches: ReturnType<typeof match>) =>
  matches.flatMap((own, index) => own.map(({ actionId }) => [index, Number(actionId)]));

describe('after a restart', () => {
  it.each([
    ['no target', {}],
    ['one target', { cluster: 'eu' }],
  ])('only the step for a tenant that was done is marked, among 100 with %s', (_what, target) => {
    expect(listPairs(match(tenants(99, 200, target), tenants(0, 100, target)))).toEqual([[0, 99]]);
  });

  it('a reworded email is marked, and needs no request of its own', () => {
    const mail = (to: string, subject: string) => call({ to, subject, body: `${subject}, please pay.` });
    const steps = [mail('ben@example.org', 'Reminder'), mail('Ana@example.org', 'Your invoice')];
    const matches = match(steps, [mail('ana@example.org', 'Reminder')]);

    expect(listPairs(matches)).toEqual([[1, 0]]);
    expect(findDoubt(matches[1]!, new Set(['0']))).toBeUndefined();
  });

  it('issues in one repository are told apart by their titles', () => {
    const issue = (title: string, body: string) => call({ repo: 'shop', title, body });

    expect(listPairs(match([issue('Cart', 'New'), issue('Login', 'New')], [issue('Login', 'Old')]))).toEqual([[1, 0]]);
  });

  it('a step keeps the mark for which it will ask when it is reached', () => {
    const [own] = match(
      tenants(1, 100, { cluster: 'eu' }),
      tenants(0, 100, { cluster: 'eu' }).slice(0, 1),
      'needs_reconciliation',
    );

    expect(findDoubt(own!, new Set())).toBe('unknown');
  });
});

it.each([
  ['no target', {}],
  ['one target', { cluster: 'eu' }],
])('an unticked tenant only marks its own step, among 100 with %s', (_what, target) => {
  const steps = tenants(0, 100, target).map((action) => ({
    title: 'Set',
    action,
    digest: '',
    irreversible: false,
    warnings: [],
  }));
  const declined = { was: 'unticked', title: 'Set 7', action: tenants(7, 90, target)[0]! } as const;

  expect(matchDeclined(steps, [declined]).flatMap((each, index) => (each ? index : []))).toEqual([7]);
});
