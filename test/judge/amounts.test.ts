import { expect, it } from 'vitest';
import { findAmounts } from '../../src/judge/amounts.ts';
import { loadRulesText, RULES_FILE } from '../../src/rules/file.ts';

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
