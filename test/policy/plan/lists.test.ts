import { describe, expect, it } from 'vitest';
import { digestOf } from '../../../src/contract/canonical.ts';
import { nameForModel } from '../../../src/policy/plan/answers.ts';
import { compareLists, warnOfSimilarSteps } from '../../../src/policy/plan/compare-steps.ts';
import { nameSteps } from '../../../src/policy/plan/skip.ts';
import type { RecordedStep } from '../../../src/policy/plan/state.ts';
import { nameRemovedSteps } from '../../../src/policy/plan/step-name.ts';
import { validateExactPlan, validateRecheck } from '../../../src/policy/run/workflow-agents.ts';
import { anAgentInput } from '../../support/agent-record.ts';

function scale(service: string, add = 1) {
  const action = { kind: 'scale', target: { service }, payload: { add, why: 'slow' } };
  return { title: `Add ${add} to ${service}`, action, digest: digestOf(action), irreversible: false, warnings: [] };
}

it('a revised list marks what is new, changed, moved and gone', () => {
  const before = ['api', 'web', 'mail', 'search', 'cache'].map((service) => scale(service));
  const after = [scale('web'), scale('mail'), scale('api'), scale('search', 9), scale('queue')];

  expect(compareLists(before, after)).toEqual({
    changes: [{}, {}, { change: 'moved' }, { change: 'changed', was: { add: 1 } }, { change: 'added' }],
    removed: [before[4]],
  });
});

it("a revised list doesn't guess which of two steps has changed", () => {
  expect(compareLists([scale('web', 1), scale('web', 2)], [scale('web', 3)]).changes).toEqual([{ change: 'added' }]);
});

it('steps without a target are paired by the values that they keep, unless their keys differ', () => {
  const invite = (name: string, team: string, more = {}) => {
    const action = { kind: 'invite', target: {}, payload: { name, team } };
    return { ...scale(''), title: `Invite ${name} to ${team}`, action, digest: digestOf(action), ...more };
  };
  const before = [invite('Ana', 'slaes'), invite('Ben', 'slaes'), invite('Gus', 'slaes', { keyDigest: 'a' })];
  const after = [invite('Ben', 'sales'), invite('Ana', 'sales'), invite('Gus', 'sales', { keyDigest: 'b' })];
  const changed = { change: 'changed', was: { team: 'slaes' } };

  expect(compareLists(before, after)).toEqual({
    changes: [changed, changed, { change: 'added' }],
    removed: [before[2]],
  });
});

it("a step without a target isn't paired with one that has little in common", () => {
  const pay = (invoice: string, amount: number) => {
    const action = { kind: 'pay', target: {}, payload: { invoice, amount, currency: 'EUR' } };
    return { ...scale(''), title: `Pay ${invoice}`, action, digest: digestOf(action) };
  };

  expect(compareLists([pay('A', 10)], [pay('D', 20)]).changes).toEqual([{ change: 'added' }]);
});

it("names removed steps with the agent's sentences, unless those would fill the request", () => {
  const many = Array.from({ length: 100 }, () => ({ title: 'Execute SQL', reason: '削'.repeat(400) }));

  expect(nameRemovedSteps([{ title: 'Execute SQL', reason: 'Empties the cart.' }])).toEqual([
    'Execute SQL (the agent said: “Empties the cart.”)',
  ]);
  expect(nameRemovedSteps(many)).toEqual(many.map(({ title }) => title));
});

describe('steps that all have the same title', () => {
  const execute = (sql: string, more = {}) => {
    const action = { kind: 'db/execute_sql', target: {}, payload: { sql, ...more } };
    return { ...scale(''), title: 'Execute SQL', action, digest: digestOf(action) };
  };
  const remove = (id: number, more = {}) => execute(`DELETE FROM drafts WHERE id = ${id}`, more);

  it('get no warning unless they repeat each other', () => {
    const steps = [1, 2, 3, 4, 1].map((id) => ({ step: remove(id), sender: 'first', gists: [] }));

    expect(warnOfSimilarSteps(steps as unknown as RecordedStep[]).map((warning) => warning?.text)).toEqual([
      ...Array.from({ length: 4 }),
      'Repeats step 1.',
    ]);
  });

  it('are paired if a statement was corrected, but not if another took its place', () => {
    expect(compareLists([remove(1), remove(2)], [remove(1), remove(3)]).changes).toMatchObject([
      {},
      { change: 'changed' },
    ]);
    expect(compareLists([remove(1)], [execute('DROP TABLE customers')]).changes).toEqual([{ change: 'added' }]);
  });

  it("aren't paired because of that title", () => {
    const [kept, old] = [remove(1), remove(2, { isDryRun: false, limit: 1 })];
    const added = execute('DROP TABLE customers', { isDryRun: false, limit: 9 });

    expect(compareLists([kept, old], [kept, added])).toEqual({ changes: [{}, { change: 'added' }], removed: [old] });
  });

  it('are paired with steps that have the titles of an earlier version', () => {
    const old = { ...remove(1), title: 'Execute SQL: DELETE FROM drafts WHERE id = 1' };

    expect(compareLists([old], [remove(1)]).changes).toEqual([{}]);
    expect(compareLists([old], [remove(2)]).changes).toMatchObject([{ change: 'changed' }]);
  });

  it('are named to the model by their calls', () => {
    const steps = [remove(1), remove(2), scale('web')];

    expect(steps.slice(1).map((step) => nameForModel(step, steps))).toEqual([
      '{"tool":"db__execute_sql","arguments":{"sql":"DELETE FROM drafts WHERE id = 2"}}',
      '"Add 1 to web"',
    ]);
  });
});

it('steps with one target are only similar if they read the same, or the model has started over', () => {
  const record = (add: number, title: string, sender = 'first') => ({
    step: { ...scale('web', add), title },
    sender,
    proposalId: '1',
    gists: [],
    duplicateOf: [],
    isRepeatable: false,
    needsReason: false,
  });
  const later = [record(2, 'Add two'), record(2, 'Add some'), record(2, 'Add two', 'second')];

  expect(later.map((each) => warnOfSimilarSteps([record(1, 'Add some'), each])[1]?.code)).toEqual([
    undefined,
    'same_target',
    'same_target',
  ]);
});

it('names many steps in a row as a range', () => {
  expect(nameSteps([1, 2, 5, 6, 7, 8, 10])).toBe('steps 1, 2, 5–8 and 10');
});

const approval = { approvers: [{ id: 'ana' }] };
const plan = { agent: true, exact: true, approval } as const;

it.each([
  [/workflow agent/, { agent: { id: 'a', objective: 'o', command: ['true'] } }],
  [/workflow agent/, { agent: { id: 'a', objective: 'o', adapter: 'claude' } }],
  [/needs approvers/, { plan: { agent: true, exact: true } }],
  [/timeout/, { plan: { ...plan, approval: { ...approval, onTimeout: 'approve' } } }],
  [/kinds/, { actions: [] }],
  [/rules can only allow/, { plan: { agent: true, runIfAllowed: true, approval } }],
  [/set plan.exact/, { plan: { agent: true, replan: true, approval } }],
])('an exact plan is refused with the cause: %s', (cause, change: object) => {
  const { stage } = anAgentInput({ agent: { id: 'a', objective: 'o', workflow: 'w' }, plan, ...change });

  expect(validateExactPlan(stage, [])).toMatchObject([{ message: expect.stringMatching(cause) }]);
});

it.each([
  [/set plan.replan/, { plan: { ...plan, recheck: true }, reads: ['crm'] }],
  [/under reads/, { plan: { ...plan, replan: true, recheck: true } }],
])('a recheck is refused with the cause: %s', (cause, change: object) => {
  const { stage } = anAgentInput({ agent: { id: 'a', objective: 'o', workflow: 'w' }, ...change });

  expect(validateRecheck(stage, [])).toMatchObject([
    { segments: ['plan', 'recheck'], message: expect.stringMatching(cause) },
  ]);
});
