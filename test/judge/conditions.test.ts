import { expect, it } from 'vitest';
import { loadRulesText } from '../../src/rules/file.ts';
import type { JsonObject } from '../../src/contract/json.ts';
import { toBudgetKey } from '../../src/judge/budget-name.ts';
import { evaluateCondition } from '../../src/judge/conditions.ts';
import { judgeTool } from '../../src/judge/tool-rules.ts';
import { evaluateExpression } from '../../src/policy/run/condition.ts';
import { withVersion } from '../support/with-version.ts';

function judge(list: string, when: string, input: JsonObject): string {
  const loaded = loadRulesText('rules.yaml', withVersion(JSON.stringify({ [list]: [{ tool: 'pay', when }] })));
  expect(loaded.faults).toBeUndefined();
  return judgeTool({ tool: 'pay', input }, loaded).verdict;
}

it.each<[string, JsonObject]>([
  ['input.force == true', { force: 'true' }],
  ['input.force == true', { force: 1 }],
  ['input.account in [1001]', { account: '1001' }],
  ['input.account in {"1001": true}', { account: 1001 }],
  ['1001 in input.accounts', { accounts: ['1001'] }],
  ['1001 in input.accounts', { accounts: ['1001', 5] }],
  ['input.account in [1001, "ops"]', { account: '1001' }],
  ['input.to == "x"', { to: ['x'] }],
  ['input.to != "x"', { to: ['x'] }],
  ['!(input.to in ["x"])', { to: ['x'] }],
  ['input.ids == [1]', { ids: ['1'] }],
  ['input.items.exists(i, i.id == 7)', { items: [{ id: '7' }] }],
  ['has(input.options.force) && input.options.force', { options: '{"force":true}' }],
  ['input.amount > 100', { amount: null }],
])('denies and does not allow if %s meets %j', (when, input) => {
  expect(judge('deny', when, input)).toBe('deny');
  expect(judge('allow', when, input)).toBe('unmatched');
});

it.each<[string, JsonObject, boolean]>([
  ['input.to == "x"', { to: null }, false],
  ['input.to != null', { to: 5 }, true],
  ['input.to in ["x"]', { to: null }, false],
  ['input.to in []', { to: 5 }, false],
  ['input.to in [1, "1"]', { to: '1' }, true],
  ['1 in input.to', { to: [2, null] }, false],
  ['input.to in [1, 2.5] && size(input) == 1', { to: 1 }, true],
  ['"to" in input && !("cc" in input)', { to: 1 }, true],
  ['input.to == {"a": [1]}', { to: { a: [1] } }, true],
  ['input.a - (input.b - 1) == -(-2) * 1', { a: 3, b: 2 }, true],
  ['(input.a == 1 ? "it\'s" : r"\\d") == input["b c"].trim()', { a: 1, 'b c': " it's" }, true],
  [Array.from({ length: 50 }, (_, index) => `input.a == ${index}`).join(' || '), { a: 49 }, true],
  ['has(input.amount) && input.amount > 100', { amount: null }, false],
  ['has(input.options.force)', { options: {} }, false],
  ['has(input.options.force)', { options: null }, false],
  ['has(input.owner)', { owner: null }, true],
  ['input.amount > 100 && has(input.constructor)', { amount: 200, constructor: 'x' }, true],
  ['input.cars.all(c, c.constructor == "x")', { cars: [{ constructor: 'x' }] }, true],
])('evaluates %s for %j', (when, input, holds) => {
  expect(evaluateCondition(when, input)).toEqual({ ok: true, value: holds });
});

it('names the types that it cannot compare', () => {
  expect(evaluateCondition('input.id == 7', { id: '7' })).toEqual({
    ok: false,
    message: "can't compare a string with a number",
  });
});

it('compares different types as unequal in pipelines', () => {
  expect(evaluateExpression('inputs.force == true', { inputs: { force: 'true' } })).toEqual({ ok: true, value: false });
});

it.each(['! input.force', '!input.force', '! (input.a > 1)', '! [1].exists(a, true)'])(
  'refuses the unquoted condition %s',
  (when) => {
    const { faults } = loadRulesText('rules.yaml', withVersion(`deny:\n  - tool: pay\n    when: ${when}\n`));
    expect(faults).toMatch(/^rules.yaml:3:.*quote/);
  },
);

it.each([
  ['(input.amount<=100.0)&&\n input["to"]=="a b"', true],
  ["input.amount <= 100 && input.to == 'a b'", true],
  ['input.amount <= 100 && input.to == "ab"', false],
  ['input.amount <= 1000 && input.to == "a b"', false],
])('takes the budget under %j for the same: %s', (when, isSame) => {
  const name = (condition: string): string => `tool pay when ${condition}: input.amount`;
  expect(toBudgetKey(name('input.amount <= 100 && input.to == "a b"')) === toBudgetKey(name(when))).toBe(isSame);
});
