import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseCodingAgentRules } from '../../src/rules/file.ts';
import { STRICTNESS } from '../../src/judge/cover.ts';
import type { RuleSet } from '../../src/judge/loaded-rules.ts';
import { judgeCall } from '../../src/integrations/coding-judge/rule-set.ts';
import { judgeTool } from '../../src/judge/tool-rules.ts';
import type { ClientToolCall } from '../../src/judge/tool-names.ts';
import { withVersion } from '../support/with-version.ts';

const context = { project: '/home/dev/shop', home: '/home/dev', branch: 'main', isDirty: false };
const load = (text: string): RuleSet => parseCodingAgentRules('rules.yaml', withVersion(text));
const bash = (command: string): ClientToolCall => ({ tool: 'Bash', input: { command } });
const write = (path: string): ClientToolCall => ({ tool: 'Write', input: { file_path: `${context.project}/${path}` } });
const FORCED = bash('git push --force origin main');

it.each([
  ['git push', 'git push --force', FORCED, bash('git push')],
  ['git *', 'git push|pull -f|--force', FORCED, bash('git pull')],
  ['npm run db:*', 'npm run db:reset*', bash('npm run db:reset'), bash('npm run db:seed')],
  ['aws ** s3', 'aws ** s3 rm', bash('aws x s3 rm a'), bash('aws s3 ls')],
  ['git push', 'rewrite-shared-branch', FORCED, bash('git push')],
  ['skip-checks', 'skip-checks', bash('git commit --no-verify'), bash('git commit')],
  ['{ tool: Bash }', 'git push', FORCED, bash('ls')],
  ['{ tool: "*" }', 'drop-data', bash('dropdb shop'), bash('ls')],
  ['{ tool: "*" }', '{ write: .env }', write('.ENV'), write('a.js')],
  ['{ write: src/* }', '{ write: ./src/generated/ }', write('src/generated/a.js'), write('src/a.js')],
  [
    '{ tool: bank/* }',
    '{ tool: mcp__bank__close }',
    { tool: 'mcp__bank__close', input: {} },
    { tool: 'mcp__bank__open', input: {} },
  ],
])('applies a restriction below "allow: %s" that covers it: %s', (wide, narrow, restricted, other) => {
  for (const verdict of ['deny', 'ask']) {
    const rules = load(`allow:\n  - ${wide}\n${verdict}:\n  - ${narrow}\nextends: none\n`);
    expect(judgeCall(restricted, context, rules)).toMatchObject({ verdict, line: 4 });
    expect(judgeCall(other, context, rules).verdict).toBe('allow');
  }
});

it.each([
  ['allow: [{ tool: "*" }]\ndeny: [{ tool: pay, when: input.amount > 5 }]', 'deny'],
  ['allow: [{ tool: "*" }]\ndeny: [{ tool: pay, when: input.amount > 50 }]', 'allow'],
  ['allow: [{ tool: "*" }]\nask: [{ tool: "p*" }]\ndeny: [{ tool: pay }]', 'deny'],
  ['allow: [{ tool: "*" }]\nask: [{ tool: pay, when: input.amount < 50 }]\ndeny: [{ tool: pay }]', 'deny'],
  ['allow: [{ tool: "p*" }]\ndeny: [pay]', 'deny'],
  ['allow: [{ tool: pay, budget: { max: 1, per: 1h } }]\nask: [{ tool: pay }]', 'allow'],
  ['allow: [{ tool: pay }]\ndeny: [{ tool: "*" }]', 'deny'],
])('judges a payment of 9 under %j: %s', (text, verdict) => {
  expect(judgeTool({ tool: 'pay', input: { amount: 9 } }, { rules: load(text) }).verdict).toBe(verdict);
});

const patterns = fc.oneof(
  fc.record({ run: fc.constantFrom('*', 'git', 'git push', 'git push --force', 'git * origin', 'npm publish') }),
  fc.record({ tool: fc.constantFrom('*', 'Bash', 'pay', 'bank/*', 'mcp__bank__pay', 'pay|refund', 're*') }),
  fc.record({ write: fc.constantFrom('*', 'src/*', '*.lock') }),
  fc.record({ rule: fc.constantFrom('rewrite-shared-branch', 'publish', 'unreadable', 'change-guardrails') }),
);
const lines = fc
  .tuple(
    patterns,
    fc.constantFrom(undefined, undefined, 'input.amount > 100', 'input.amount == 5', '!has(input.amount)'),
  )
  .map(([pattern, when]) => ({ ...pattern, when }));
const files = fc.record({
  order: fc.shuffledSubarray(['allow', 'ask', 'deny'], { minLength: 2 }),
  lists: fc.array(fc.array(lines, { maxLength: 3 }), { minLength: 3, maxLength: 3 }),
  base: fc.constantFrom({ extends: 'none' }, {}),
});
const calls: readonly ClientToolCall[] = [
  ...['git push', 'npm publish && git status', 'echo > mandate.rules.yaml'].map(bash),
  FORCED,
  write('src/a.lock'),
  ...['pay', 'bank/pay', 'mcp__bank__refund'].flatMap((tool) =>
    [5, '5', 500].map((amount) => ({ tool, input: { amount } })),
  ),
];

it('never lets more run because a deny line is added at the top', () => {
  const property = fc.property(files, lines, ({ order, lists, base }, added) => {
    const before = load(
      JSON.stringify({ ...base, ...Object.fromEntries(order.map((name, index) => [name, lists[index]])) }),
    );
    const top = load(JSON.stringify({ deny: [added] }));
    const after = { ...top, ...before, lines: [...top.lines.slice(0, 1), ...before.lines] };
    for (const call of calls) {
      const rate = (rules: RuleSet): [number, number] => {
        const { verdict } = judgeTool(call, { rules });
        return [
          STRICTNESS[verdict === 'unmatched' ? 'ask' : verdict],
          STRICTNESS[judgeCall(call, context, rules).verdict],
        ];
      };
      const [[toolBefore, hookBefore], [toolAfter, hookAfter]] = [rate(before), rate(after)];
      expect(toolAfter).toBeGreaterThanOrEqual(toolBefore);
      expect(hookAfter).toBeGreaterThanOrEqual(hookBefore);
    }
  });
  fc.assert(property, { numRuns: 100 });
});
