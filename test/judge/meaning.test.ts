import { expect, it } from 'vitest';
import { explainCall, explainTool, formatLineNotes } from '../../src/integrations/coding-judge/explain.ts';
import type { RuleSet } from '../../src/judge/loaded-rules.ts';
import { judgeCall } from '../../src/integrations/coding-judge/rule-set.ts';
import { listApproverSets } from '../../src/judge/terms.ts';
import { judgeTool, type ToolJudgement } from '../../src/judge/tool-rules.ts';
import { parseCodingAgentRules } from '../../src/rules/file.ts';
import { withVersion } from '../support/with-version.ts';

const CONTEXT = { project: '/home/dev/shop', home: '/home/dev', branch: 'wip', isDirty: false };
const load = (text: string): RuleSet => parseCodingAgentRules('r.yaml', withVersion(text));
const bash = (command: string): { tool: string; input: { command: string } } => ({ tool: 'Bash', input: { command } });
const pay = (rules: RuleSet, input: Record<string, unknown>): ToolJudgement =>
  judgeTool({ tool: 'pay', input }, { rules });

it('needs both tiers of approvers, and asks below a budget', () => {
  const tiers = `ask:
- { tool: pay, when: input.amount > 100, approvers: [lea] }
- { tool: pay, when: input.amount > 5000, approvers: [fay, fin], quorum: 2 }`;
  const { terms, line, lines } = pay(load(tiers), { amount: 50_000 });
  expect(listApproverSets(terms).length).toBe(2);
  expect(line).toBe(3);
  expect(lines).toEqual([2, 3]);
  const rules = load(`allow: [{ tool: pay, budget: { sum: input.amount, max: 5000, per: 1d } }]\n${tiers}`);
  expect([40, 4_000].map((amount) => pay(rules, { amount }).verdict)).toEqual(['allow', 'ask']);
});

it('lifts only the built-in denials that a question spells out', () => {
  const rules = load(`extends: built-in\nask: [git push, rm, rm -rf /home/dev/old, terraform destroy]`);
  const judge = (command: string): string => judgeCall(bash(command), CONTEXT, rules).verdict;
  expect(['git push --force origin main', 'rm -rf ~', 'rm -rf ~/old ~'].map(judge)).toEqual(['deny', 'deny', 'deny']);
  expect(['git push', 'rm -rf ~/old', 'terraform destroy -auto-approve'].map(judge)).toEqual(['ask', 'ask', 'ask']);
});

it('keeps a denial of a rule that an allow line above names too', () => {
  const rules = load('allow: [skip-checks, git commit -n]\ndeny: [skip-checks]');
  expect(judgeCall(bash('git commit -n'), CONTEXT, rules).verdict).toBe('deny');
});

it('orders dates in texts, but neither numbers in texts nor NaN', () => {
  const judge = (when: string, a: string, b: string): string =>
    pay(load(`deny: [{ tool: pay, when: ${when} }]\nallow: [{ tool: pay }]`), { a, b }).verdict;
  expect(judge('input.a > input.b', '1200.00', '500.00')).toBe('deny');
  expect(judge('input.a > input.b', 'EUR 1200', 'EUR 500')).toBe('deny');
  expect(judge('input.a > input.b', 'US$1200', 'US$500')).toBe('deny');
  expect(judge('double(input.a) > 100', 'NaN', '')).toBe('deny');
  expect(judge('input.a > input.b', '2020-01-05', '2020-02-01')).toBe('allow');
});

it('gives a condition the same results, whichever arguments it has met before', () => {
  const rules = load('deny: [{ tool: pay, when: input.a > input.b }]\nallow: [{ tool: pay }]');
  const inputs = [{ a: 1, b: 2 }, { a: 'x', b: 2 }, { a: 'x', b: 'y' }, { a: 1 }, { a: 3, b: 2 }];
  const verdicts = ['allow', 'deny', 'allow', 'deny', 'deny'];
  expect([...inputs, ...inputs].map((input) => pay(rules, input).verdict)).toEqual([...verdicts, ...verdicts]);
});

it('reads the time in a zone', () => {
  const rules = load(`version: 2\ndeny:\n- tool: pay\n  when: now.getDayOfWeek('Europe/Berlin') == 5`);
  const judge = (time: string): string => pay({ ...rules, now: Date.parse(time) }, {}).verdict;
  expect(['2020-01-02T22:59Z', '2020-01-02T23:00Z'].map(judge)).toEqual(['unmatched', 'deny']);
});

it.each([
  ['version: 3', /^r.yaml:1:.*version 3 is unknown/],
  ['deny:\n- { run: git push, except: [npm test] }', /^r.yaml:2:.*"npm test" never matches/],
  ['deny:\n- { tool: pay, except: [] }', /^r.yaml:2:.*must be a list of patterns/],
  [`deny:\n- tool: pay\n  when: now.getHours('Mars/Base') > 5`, /^r.yaml:3:.*time zone "Mars\/Base" is unknown/],
  [`deny:\n- tool: pay\n  when: now.getDayOfWeek('UTC') in [6, 7]`, /^r.yaml:3:.*never 7; Sunday is 0/],
  [`deny:\n- tool: pay\n  when: now.getMonth('UTC') == 12`, /^r.yaml:3:.*never 12; January is 0/],
  ['deny:\n- tool: pay\n  when: now.hour > 17', /^r.yaml:3:.*now has no fields/],
  ['deny:\n- tool: pay\n  when: input.a\u00A0> 1', /^r.yaml:3:.*no-break space/],
])('refuses %j', (text, message) => {
  expect(() => load(text)).toThrow(message);
});

it('asks instead of comparing hundreds of matching lines with each other', () => {
  const list = (when: string): string =>
    Array.from({ length: 150 }, (_, index) => `- { tool: pay, when: ${when} ${index + 10} }`).join('\n');
  const rules = load(`version: 2\nask:\n${list('input.a < 1000 +')}\nallow:\n${list('input.a <')}`);
  const plain = {
    ...rules,
    lines: rules.lines.map(({ when, ...line }) => (line.verdict === 'allow' && when ? { ...line, when } : line)),
  };
  expect(pay({ ...plain, lines: plain.lines.slice(149) }, { a: 1 }).verdict).toBe('allow');
  expect(pay(plain, { a: 1 }).verdict).toBe('ask');
});

it('says why each matching line counts or gives way', () => {
  const rules = load(
    'version: 2\nask: [{ tool: pay }, git push]\nallow: [{ tool: pay, when: input.a < 5 }, git push origin wip]',
  );
  expect(formatLineNotes(explainTool({ tool: 'pay', input: { a: 1 } }, rules))).toEqual([
    'line 2, ask pay: overridden by line 3, which is a special case of it',
    'line 3, allow pay when input.a < 5: applies',
  ]);
  expect(explainCall(bash('git push origin wip main'), CONTEXT, rules)[1]?.why).toContain('extra arguments');
});
