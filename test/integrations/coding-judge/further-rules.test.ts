import { expect, test } from 'vitest';
import {
  decideJointly,
  type FurtherRules,
  type JointDecision,
} from '../../../src/integrations/coding-judge/hook/further-rules.ts';
import type { RuleSet } from '../../../src/judge/loaded-rules.ts';
import { loadRulesText } from '../../../src/rules/file.ts';

const CONTEXT = { project: '/home/ana/shop', home: '/home/ana', branch: 'main', isDirty: false };
const BUDGET = 'allow: [{ run: make ship, budget: { max: 2, per: 1h } }]';

function load(text: string): RuleSet {
  const { rules, faults } = loadRulesText('mandate.rules.yaml', `version: 2\nextends: built-in\n${text}`);
  expect(faults).toBeUndefined();
  return rules;
}

function decide(command: string, own: string, other: string, more: Partial<FurtherRules> = {}): JointDecision {
  const further = { rules: load(other), origin: 'in the team', ...more };
  return decideJointly({ tool: 'Bash', input: { command } }, CONTEXT, load(own), [further]);
}

test.for([
  ['allow: [make ship]', 'deny: [make ship]', 'deny', true],
  ['ask: [make ship]', 'deny: [make ship]', 'deny', true],
  ['mode: shadow', 'ask: [make ship]', 'ask', true],
  ['deny: [make ship]', 'allow: [make ship]', 'deny', false],
  ['deny: [make ship]', 'ask: [make ship]', 'deny', false],
  ['ask: [make ship]', BUDGET, 'ask', false],
  ['', 'mode: shadow\ndeny: [make ship]', 'allow', false],
] as const)('joins "%s" and the further "%s" to %s', ([own, other, verdict, isByFurther]) => {
  const { decision, decidedBy } = decide('make ship', own, other);
  expect(decision.verdict).toBe(verdict);
  expect(decision.budget).toBeUndefined();
  expect(decidedBy !== undefined).toBe(isByFurther);
  expect(decision.because.startsWith('in the team, ')).toBe(isByFurther);
});

test('keeps the approvers, the deadline and the mark of all rules that ask', () => {
  const other = 'approvers: [bo]\nask: [{ run: make ship, deadline: 1h, irreversible: true }]';
  expect(decide('make ship', 'ask: [{ run: make, approvers: [ana] }]', other).decision).toMatchObject({
    terms: { approvers: [{ id: 'ana' }], also: [{ approvers: [{ id: 'bo' }] }], timeoutSeconds: 3_600 },
    isIrreversible: true,
  });
});

test('counts the budgets of both, and lets no budget answer the question of the other', () => {
  expect(decide('make ship', BUDGET.replace('make ship', 'make'), BUDGET).decision.budget).toHaveLength(2);
  expect(decide('make ship', BUDGET.replace('2', '5'), BUDGET).decision.budget).toMatchObject([{ max: 2e6 }]);
  expect(decide('make ship', BUDGET, 'ask: [make ship]').decision).not.toHaveProperty('budget');
});

test('takes a request for a denied call, unless a final pattern denies it', () => {
  const appeal = 'git push --force # ask: the history has a secret';
  expect(decide(appeal, '', 'deny: [git push]').decision.verdict).toBe('ask');
  expect(decide(appeal, '', '', { isFinal: true }).decision.verdict).toBe('ask');
  expect(decide(appeal, '', 'deny: [git push]', { isFinal: true }).decision).toMatchObject({
    verdict: 'deny',
    isFinal: true,
  });
});
