import { describe, expect, it } from 'vitest';
import { loadRulesText, parseCodingAgentRules } from '../../src/rules/file.ts';
import { runRuleTests } from '../../src/rules/run-tests.ts';
import { withVersion } from '../support/with-version.ts';

/** Returns the failure of one test, which stands on line 1. The lines begin on line 2. */
function run(test: string, lines: string): string | undefined {
  return runRuleTests('r', `tests: [{ ${test} }]\n${lines}\nversion: 2\nextends: built-in`).failures[0];
}

const ORDER = 'facts: { order: { fetch: shop/get_order, with: { id: input.order } } }';
const LARGE = `deny: [{ tool: shop/refund, when: context.order.total > 80 }]\n${ORDER}`;
const BUDGET = 'budget: { sum: input.amount, max: 100, per: 24h }';
const NIGHT = `deny: [{ run: make, when: "now.getHours('Asia/Tokyo') >= 22" }]`;

describe('a test in a rules file', () => {
  it.each([
    ['run: ls, expect: allow', ''],
    ['run: npm publish, expect: ask', 'mode: shadow'],
    ["run: 'terraform destroy # ask: it is a copy', expect: ask", ''],
    ['run: git push --force, expect: allow', ''],
    ['run: git push --force, branch: main, expect: deny', ''],
    ['read: config/.env, expect: deny', 'deny: [{ read: .env }]'],
    ['write: .env, expect: allow', 'deny: [{ read: .env }]'],
    ['write: yarn.lock, expect: deny', "deny: [{ write: '*.lock' }]"],
    ['write: ~/.claude/settings.json, expect: deny', ''],
    ['tool: WebFetch, expect: allow', ''],
    ['tool: mcp__shop__get_order, expect: allow', ''],
    ['tool: refund, expect: ask', ''],
    ['tool: shop/get_order, expect: ask', ''],
    ['tool: db/query, input: { sql: DROP TABLE orders }, expect: deny', 'allow: [{ tool: db/* }]'],
    ['tool: shop/refund, context: { order: { total: 90 } }, expect: deny', LARGE],
    ['tool: shop/refund, context: { order: { total: 80 } }, expect: ask', LARGE],
    ['tool: pay, expect: ask', 'deny: [{ tool: pay, when: has(context.order) && context.order.total > 80 }]'],
    ['tool: pay, expect: ask', 'deny: [{ tool: refund, when: context.order.total > 80 }]'],
    ['run: make, at: 2030-01-01T14:00+01:00, expect: deny', NIGHT],
    ['run: make, at: 2030-01-01 13:59:59 +0100, expect: allow', NIGHT],
    ['run: make, at: 2030-01-01T12:59Z, expect: allow', NIGHT],
    ['run: ls, expect: allow', NIGHT],
    ['tool: pay, input: { amount: 50 }, times: 2, expect: allow', `allow: [{ tool: pay, ${BUDGET} }]`],
    ['tool: pay, input: { amount: 101 }, expect: ask', `allow: [{ tool: pay, ${BUDGET} }]`],
    ['tool: pay, expect: ask', `allow: [{ tool: pay, when: has(input.amount), ${BUDGET} }]`],
    ['run: make, expect: allow', 'allow: [{ run: make, budget: { max: 1, per: 1h } }]'],
    ['run: make, times: 2, expect: ask', 'allow: [{ run: make, budget: { max: 1, per: 1h } }]'],
    ['run: npm publish, expect: ask, approvers: ana', 'approvers: [ana]'],
    ['tool: shop/refund, expect: ask, approvers: ana', 'approvers: [ana]'],
    [
      'tool: pay, expect: ask, approvers: [lea, group:ops]',
      "ask: [{ tool: pay, approvers: [group:ops] }, { tool: '*', approvers: [lea] }]",
    ],
  ])('passes: %s, with %s', (test, lines) => {
    expect(run(test, lines)).toBeUndefined();
  });

  it.each([
    ['run: ls, expect: deny', '', 'expected deny, but got allow because no rule matches'],
    ['run: npm publish, expect: allow', '', 'expected allow, but got ask from the built-in rule publish'],
    ['run: npm publish, expect: ask', 'allow: [npm publish]', 'expected ask, but got allow from line 2 (npm publish)'],
    [
      'run: ls && make && tsc, expect: allow',
      'allow: [ls]\nask:\n  - run: make\n  - run: tsc',
      'expected allow, but got ask from line 4 (make) and line 5 (tsc)',
    ],
    [
      'tool: pay, input: { amount: 50 }, times: 3, expect: allow',
      `allow: [{ tool: pay, ${BUDGET} }]`,
      'expected allow, but got ask from line 2 (pay): the call exceeds the budget of 100 of input.amount per 24h',
    ],
    [
      'tool: pay, expect: ask, approvers: [lea]',
      'ask: [{ tool: pay, approvers: [max, lea] }]',
      'expected the approvers lea, but got lea, max from line 2 (pay)',
    ],
  ])('names what came, and the lines that decided: %s', (test, lines, message) => {
    expect(run(test, lines)).toBe(`r:1: ${message}`);
  });

  it.each([
    ['tool: shop/refund, context: { order: { totl: 90 } }, expect: deny', LARGE, 'context.order.total is missing'],
    ['tool: shop/refund, context: { ordr: {} }, expect: deny', LARGE, 'does not fetch context.ordr'],
    ['tool: shop/refund, expect: deny', 'deny: [{ tool: shop/refund, when: has(context.order) }]', 'not fetched'],
    ['tool: pay, input: { amount: 9 }, expect: deny', 'deny: [{ tool: pay, when: input.amont > 5 }]', 'amont'],
    ['tool: pay, input: { amount: 9 }, expect: ask', 'allow: [{ tool: pay, when: input.amont > 5 }]', 'amont'],
    ['tool: pay, input: { amount: 9 }, expect: ask', 'allow: [{ tool: pay, when: input.amount }]', 'neither true'],
    ['tool: pay, expect: ask', `allow: [{ tool: pay, ${BUDGET} }]`, 'line 2 cannot be evaluated'],
    ['tool: pay, expect: ask', 'allow: [{ tool: pay, budget: { max: 1, per: 1h, by: context.user } }]', 'context.user'],
    ['run: npm publish, expect: ask', "allow: [{ rule: publish, when: input.comand == 'x' }]", 'comand'],
    ['read: .env, expect: deny', "deny: [{ read: .env, when: input.path != '' }]", 'line 2 cannot be evaluated'],
    ['run: make, expect: allow', NIGHT, 'line 2 reads now'],
  ])('fails despite its verdict: %s, with %s', (test, lines, cause) => {
    expect(run(test, lines)).toContain(cause);
  });

  it('is no part of the rules, even if it fails', () => {
    const lines = 'deny: [{ tool: pay }]\n';

    const rules = parseCodingAgentRules('r', withVersion(`${lines}tests: [{ tool: pay, expect: allow }]`));

    expect(rules).toEqual(parseCodingAgentRules('r', withVersion(lines)));
  });
});

describe('a malformed test', () => {
  it.each([
    ['git push', 'must have the form'],
    ['{ run: ls, expct: allow }', 'did you mean expect?'],
    ['{ run: ls }', 'needs "expect"'],
    ['{ run: ls, expect: allowed }', 'needs "expect"'],
    ['{ expect: allow }', 'exactly one'],
    ['{ run: ls, read: a, expect: allow }', 'exactly one'],
    ['{ run: true, expect: allow }', 'in quotes'],
    ['{ tool: shop/*, expect: allow }', 'not a pattern'],
    ['{ run: ls, input: {}, expect: allow }', 'only works in a test with "tool"'],
    ['{ tool: pay, input: [1], expect: allow }', '"input" must map'],
    ['{ tool: pay, input: { amount:40 }, expect: allow }', 'a space after the colon'],
    ['{ tool: pay, input: { amount: 1,000 }, expect: allow }', 'without a comma'],
    ['{ tool: pay, input: &a { b: *a }, expect: allow }', 'contains itself'],
    ['{ tool: mcp__shop__pay, context: {}, expect: allow }', 'has no facts'],
    ['{ run: ls, expect: allow, approvers: [ana] }', 'with expect: ask'],
    ['{ run: ls, expect: ask, approvers: [] }', '"approvers" must be'],
    ['{ run: ls, expect: allow, at: 2030-12-24T18:00 }', '"at" must be'],
    ['{ run: ls, expect: allow, at: 2030-02-30T18:00Z }', '"at" must be'],
    ['{ run: ls, expect: allow, branch: 1.2 }', 'in quotes'],
    ['{ run: ls, expect: allow, times: 0 }', '"times" must be'],
  ])('is a mistake of the file: %s', (test, cause) => {
    const { faults } = loadRulesText('r', withVersion(`tests:\n  - ${test}`));

    expect(faults).toMatch(/^r:2:\d+: /);
    expect(faults).toContain(cause);
  });

  it.each([
    ['tests: { run: ls, expect: allow }', 'must be a list'],
    [`tests:\n${'- { run: ls, expect: allow }\n'.repeat(1_001)}`, 'at most 1000'],
  ])('includes a section that is no list, or too long (%#)', (text, cause) => {
    expect(loadRulesText('r', withVersion(text)).faults).toContain(cause);
  });
});
