import { expect, it } from 'vitest';
import type { JsonObject } from '../../../src/contract/json.ts';
import { readAmountsInSameCurrency, formatTotal } from '../../../src/server/approval/total.ts';

const paid = (amount: string | number, currency?: string, target: JsonObject = {}) => ({
  target,
  payload: { amount, ...(currency && { currency }) },
});
const paidFrom = (amount: string | number, target: JsonObject) => paid(amount, undefined, target);

it.each([
  ['1,001.00 EUR', [paid('0.10', 'EUR'), paid(0.2, 'eur'), paid('1000.7', 'EUR')]],
  ['15,100 JPY', [paidFrom(100, { currency: 'JPY' }), paidFrom(15_000, { currency: 'JPY' })]],
  ['3.500 KWD', [paid(1.5, 'KWD'), paid(2, 'KWD')]],
])('adds amounts up to %s without rounding errors', (total, actions) => {
  const amounts = readAmountsInSameCurrency(actions);

  expect(amounts && formatTotal(amounts)).toBe(total);
});

it.each([
  ['an amount is missing', [paid('1.50', 'EUR'), { target: {}, payload: { currency: 'EUR' } }]],
  ['an amount is text', [paid('1.50', 'EUR'), paid('a lot', 'EUR')]],
  ['the currencies differ', [paid('1.50', 'EUR'), paid('1.50', 'USD')]],
  [
    'the targets have other currencies',
    [paidFrom('100.00', { currency: 'EUR' }), paidFrom(15_000, { currency: 'JPY' })],
  ],
  ['no field names the currency', [paidFrom('100.00', { ccy: 'EUR' }), paidFrom(15_000, { ccy: 'JPY' })]],
  ['an action has two currencies', [paid('1.50', 'EUR', { fromCurrency: 'JPY' }), paid('1.50', 'EUR')]],
  ['whole numbers may count cents', [paid(24_900, 'EUR'), paid(990, 'EUR')]],
  ['the sum would be rounded', [paid('999999999999.9999', 'EUR'), paid('0.0002', 'EUR')]],
])('shows no sum where %s', (_why, actions) => {
  expect(readAmountsInSameCurrency(actions)).toBeUndefined();
});
