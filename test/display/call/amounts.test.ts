import { expect, it } from 'vitest';
import { findAmounts } from '../../../src/display/call/amounts.ts';
import { loadRulesText, parseCodingAgentRules, RULES_FILE } from '../../../src/rules/file.ts';

const IN_CENTS = '{ money: input.amount, currency: EUR, cents: true }';

it.each([
  ['the same unit', 'refund', IN_CENTS, { amount: '5.00', currency: 'EUR' }],
  ['another unit', 'refund', '{ money: input.amount, currency: EUR }', {}],
  ['another currency', 'refund', '{ money: input.amount, currency: USD, cents: true }', {}],
  ['another argument', 'refund', '{ money: input.fee, currency: EUR, cents: true }', {}],
  ['another unit for another tool', 'payout', '{ money: input.amount }', { amount: '5.00', currency: 'EUR' }],
])('takes an amount from rules that do not match only if they agree: %s', (_case, tool, field, expected) => {
  const text = `version: 2
ask:
  - { tool: refund, when: input.amount > 10000, show: { Amount: ${IN_CENTS} } }
  - { tool: ${tool}, when: input.amount > 90000, show: { Amount: ${field} } }
allow:
  - tool: refund
`;
  const input = { amount: 500, fee: 20 };

  const amounts = findAmounts(
    { tool: 'refund', requested: input, approved: input, line: 6 },
    loadRulesText(RULES_FILE, text).rules,
  );

  expect(amounts).toEqual(expected);
});

const EUROS = { amount: '0.80', currency: 'EUR' };

function reportRefund(rules: string, line: number) {
  const input = { region: 'us', amount: 80 };
  const text = `version: 2\nallow: [{ tool: refund }]\nask:\n${rules}`;
  return findAmounts(
    {
      tool: 'refund',
      requested: input,
      approved: input,
      line,
      context: { region: 'us', state: 'NY', isNew: false, limit: 100 },
      madeAtMs: Date.parse('2019-06-01T00:00:00Z'),
    },
    parseCodingAgentRules(RULES_FILE, text),
  );
}

const askIf = (when: string, field = IN_CENTS) => `  - { tool: refund, when: '${when}', show: { Amount: ${field} } }\n`;

it.each([
  ['input.region == "eu"', {}],
  ['input.region == "eu" && input.amount > 100', {}],
  ['input.region == "us" && input.amount > 100', EUROS],
  ['context.region == "eu"', {}],
  ['!context.isNew && input.amount > 100', EUROS],
  ['now >= timestamp("2020-01-01T00:00:00Z")', {}],
  ['!has(context.state) && input.amount > 100', {}],
  ['context.isNew || input.amount > 100', EUROS],
  ['input.amount > context.limit', EUROS],
  ['input.region == "eu" && input.amount > context.limit', {}],
  ['now < timestamp("2020-01-01T00:00:00Z")', EUROS],
  ['input.region == "eu" && now < timestamp("2020-01-01T00:00:00Z")', {}],
])('reports an allowed US refund beside a rule for %s as %j', (when, expected) => {
  expect(reportRefund(askIf(when), 2)).toEqual(expected);
});

it('takes the unit from the rule that decided, even if it reads facts', () => {
  expect(reportRefund(askIf('context.region == "eu"'), 4)).toEqual(EUROS);
});

it("ignores another unit only if its rule certainly doesn't match", () => {
  const dollars = askIf('input.amount > 100', '{ money: input.amount, currency: USD }');

  expect(reportRefund(askIf('input.region == "eu"') + dollars, 2)).toEqual({ amount: '80.00', currency: 'USD' });
  expect(reportRefund(askIf('context.region == "us" && input.amount > 900') + dollars, 2)).toEqual({});
});
