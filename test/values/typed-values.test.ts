import { describe, expect, it } from 'vitest';
import type { Json } from '../../src/contract/json.ts';
import { readDateValue } from '../../src/values/date-text.ts';
import { parsePickedDate, toPickerText } from '../../src/values/typed-date.ts';
import { parseTypedMoney, refuseAmount } from '../../src/values/typed-money.ts';
import { parseTypedNumber } from '../../src/values/typed-number.ts';

type Value = number | string;

/** A pattern stands for a message. */
const toResult = (expected: Value | RegExp): object =>
  expected instanceof RegExp ? { problem: expect.stringMatching(expected) } : { value: expected };

const LOCALES = ['en-US', 'en-GB', 'en-IN', 'de-DE', 'de-AT', 'de-CH'];

describe('a typed amount', () => {
  it.each<[string, number | RegExp]>([
    ['99,90', 9990],
    ['99.9', 9990],
    ['19.99', 1999],
    [' 99\n', 9900],
    [',5', 50],
    ['€.75', 75],
    ['0', 0],
    ['1.234,56', 123_456],
    ['1,234.56', 123_456],
    ['1 234,56', 123_456],
    ["1'234.56", 123_456],
    ['1.234.567', 123_456_700],
    ['99,-', 9900],
    ['1.500,– €', 150_000],
    ['€99.90', 9990],
    ['99,90 €', 9990],
    ['99.90 eur', 9990],
    ['99 Euro', 9900],
    ['99.90 USD', /^The amount is in EUR. Type the number without "USD"/],
    ['$99', /in EUR/],
    ['99 cents', /in EUR/],
    ['5k', /in EUR/],
    ['1,500', /^1,500 is ambiguous. Type 1500 or 1.50.$/],
    ['1.500', /ambiguous/],
    ['12,345', /Type 12345, or an amount with at most 2 decimals.$/],
    ['99⁹⁰', /not an amount/],
    ['0.125', /fraction of a cent/],
    ['1.234,567', /fraction of a cent/],
    ['-5', /negative/],
    ['€ −5', /negative/],
    ['', /empty/],
    ['1,25.00', /not a number/],
    ['12 34', /not a number/],
    ['1.2.3', /not a number/],
    ['10-20', /not a number/],
    ['1e3', /not an amount/],
    ['a lot', /not an amount/],
    ['90071992547409.93', /too many digits/],
  ])('%j in cents of EUR is %s', (text, expected) => {
    expect(parseTypedMoney(text, 12_990, { currency: 'EUR', isInCents: true })).toEqual(toResult(expected));
  });

  it.each<[string, string, number | RegExp]>([
    ['1,500', 'JPY', 1500],
    ['¥1.500', 'JPY', 1500],
    ['99.90', 'JPY', /whole number/],
    ['1.500', 'KWD', /Type 1500 or 1.5\.$/],
    ['1.125', 'KWD', /Type 1125 or 1.1250\.$/],
    ['1.1250', 'KWD', 1125],
    ['1,5', 'KWD', 1500],
    ['1,500', 'KWD', /ambiguous/],
    ['1.2345', 'KWD', /at most 3 decimals/],
    ['Fr. 20.–', 'CHF', 2000],
  ])('%j in the smallest unit of %s is %s', (text, currency, expected) => {
    expect(parseTypedMoney(text, 100, { currency, isInCents: true })).toEqual(toResult(expected));
  });

  it.each<[string, Value, Value | RegExp]>([
    ['1.234,56', 129.9, 1234.56],
    ['99', '129.90', '99.00'],
    ['99', '129', '99'],
    ['99,5', '129', '99.50'],
    ['1.1350', 1.125, 1.135],
    ['0.135', 1.12, /fraction of a cent/],
    ['-5,50', -10, -5.5],
    ['12.345.678.901.234.567,89', '1.00', '12345678901234567.89'],
  ])('%j in place of %j is %j', (text, before, expected) => {
    expect(parseTypedMoney(text, before, { currency: 'EUR' })).toEqual(toResult(expected));
  });

  it('keeps cents in a text', () => {
    expect(parseTypedMoney('0,99', '12990', { currency: 'EUR', isInCents: true })).toEqual({ value: '99' });
  });

  it.each(LOCALES)('is read as Intl writes it for %s', (locale) => {
    for (const [currency, units] of Object.entries({ EUR: 100, USD: 100, CHF: 100, INR: 100, JPY: 1, KWD: 1_000 })) {
      const format = new Intl.NumberFormat(locale, { style: 'currency', currency });
      for (const cents of [5, 123_456_789, -987_654_321]) {
        const text = format.format(cents / units);
        expect(text).toEqual(text);
        expect(parseTypedMoney(text, -1, { currency, isInCents: true })).toEqual({ value: cents });
      }
    }
  });
});

it.each<[string, number, number | RegExp]>([
  ['2,5', 3, 2.5],
  ['-1 500', 3, -1500],
  ['1,500', 3, /Type 1500 or 1.5\./],
  ['3.142', 3, /Type 3142 or 3.1420\./],
  ['1.375', 1.125, 1.375],
  ['2e-7', 1e-7, 2e-7],
  ['9007199254740993', 3, /too many digits/],
  ['three', 3, /not a number/],
])('the typed number %j in place of %j is %s', (text, before, expected) => {
  expect(parseTypedNumber(text, before)).toEqual(toResult(expected));
});

it.each<[Json, Json, string, boolean, RegExp | undefined]>([
  [9990, 12_990, 'EUR', true, undefined],
  ['9990', '12990', 'EUR', true, undefined],
  [99.9, 12_990, 'EUR', true, /^99.9 is a fraction of a cent.*write 9990 for 99.90 EUR/],
  ['99.90', '12990', 'EUR', true, /fraction of a cent/],
  ['100.00', '12990', 'EUR', true, /not a whole number/],
  ['99,90', 12_990, 'JPY', true, /write 9990 for 9,990 JPY/],
  [99.99, 129, 'EUR', false, undefined],
  [99.999, 129.9, 'EUR', false, /An amount in EUR has at most 2 decimals/],
  [1e-7, 129.9, 'EUR', false, /fraction of a cent/],
  [0.135, 0.125, 'EUR', false, undefined],
  [99.5, 129, 'JPY', false, /whole number/],
  [0.001, 1, 'BTC', false, undefined],
  ['99,90', 129.9, 'EUR', false, /not a number/],
  ['less', 'a lot', 'EUR', false, undefined],
])("a program's edit to %j of %j %s (cents: %s) is refused with %s", (edited, before, currency, isInCents, problem) => {
  expect(refuseAmount(edited, before, { currency, isInCents }) ?? 'accepted').toMatch(problem ?? /^accepted$/);
});

describe('a date picker', () => {
  const zone = 'Europe/Berlin';

  it.each<[Value, string]>([
    ['2021-01-05', '2021-01-05'],
    ['2021-01-05 09:00:30', '2021-01-05T09:00'],
    ['2021-01-05T23:30:59.123456Z', '2021-01-06T00:30'],
    ['2021-07-05T09:00:00-0500', '2021-07-05T16:00'],
    ['2021-10-31T01:30Z', '2021-10-31T02:30'],
    ['1969-07-20T20:17:40Z', '1969-07-20T21:17'],
    [1_609_837_200.5, '2021-01-05T10:00'],
    [1_609_837_200_123, '2021-01-05T10:00'],
  ])('shows %j as %s, and reads that as the same value', (value, text) => {
    expect(toPickerText(readDateValue(value)!, zone)).toBe(text);
    expect(parsePickedDate(text, value, zone)).toEqual({ value });
  });

  it.each(['9999-12-31T23:59:59Z', '0000-01-01'])("starts empty for %s, which it can't show", (value) => {
    expect(toPickerText(readDateValue(value)!, zone)).toBe('');
  });

  it.each<[string, Value, Value | RegExp]>([
    ['2022-01-12', '2020-12-30', '2022-01-12'],
    ['2021-01-12T14:05', '2021-01-05T09:00:00Z', '2021-01-12T13:05:00Z'],
    ['2021-07-12T14:05', '2021-01-05T09:00:00.000Z', '2021-07-12T12:05:00.000Z'],
    ['2021-01-12T14:30', '2021-01-05 09:00', '2021-01-12 14:30'],
    ['2021-07-12T09:00', '2021-01-05T09:00:00+01:00', '2021-07-12T09:00:00+02:00'],
    ['2021-01-12T15:00', '2021-01-05T09:00:00-0500', '2021-01-12T09:00:00-0500'],
    ['2021-01-12T23:59', '2021-01-05T22:59:59Z', '2021-01-12T22:59:59Z'],
    ['2021-01-02T23:59', '2021-01-05T22:59:59Z', '2021-01-02T22:59:59Z'],
    ['2021-01-05T18:00', '2021-01-05T22:59:59Z', '2021-01-05T17:00:00Z'],
    ['2021-01-12T11:00', '9999-12-31T23:59:59Z', '2021-01-12T10:00:00Z'],
    ['2021-01-12T11:00', 1_609_837_200, 1_610_445_600],
    ['2021-01-12T11:00', 1_609_837_200_000, 1_610_445_600_000],
    ['2021-10-31T02:30', '2021-10-01T09:00Z', '2021-10-31T00:30Z'],
    ['2021-10-31T02:30', '2021-11-01T09:00Z', '2021-10-31T01:30Z'],
    ['2021-03-28T02:30', 1_609_837_200, /clocks skip 28 Mar 2021, 02:30/],
    ['1971-01-12T10:00', 1_609_837_200, /Check the year/],
    ['0027-01-12', '2020-12-30', /Check the year/],
    ['', '2020-12-30', /^Choose a date.$/],
    ['2021-02-31', '2020-12-30', /^Choose a date.$/],
    ['2021-01-12T14:00', '2020-12-30', /^Choose a date.$/],
    ['2021-01-12', 1_609_837_200, /^Choose a date and a time.$/],
    ['2021-01-12T14:00Z', 1_609_837_200, /^Choose a date and a time.$/],
  ])('reads %j in place of %j as %s', (text, before, expected) => {
    expect(parsePickedDate(text, before, zone)).toEqual(toResult(expected));
  });
});
