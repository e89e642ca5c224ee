import type { Json } from './json.ts';

/** How a tool writes an amount. */
export interface MoneyUnit {
  /** An ISO 4217 code, such as EUR. */
  readonly currency?: string | undefined;
  /** Whether the amount counts the smallest unit of its currency. */
  readonly isInCents?: boolean | undefined;
  /** The least number of decimals to show. Default: those of the currency. */
  readonly decimals?: number | undefined;
}

// From ISO 4217. Intl knows the decimals that people use, by which 100 fillér would become 100 forints.
const CURRENCIES_BY_DECIMALS = new Map([
  [0, 'BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX UYI VND VUV XAF XOF XPF'.split(' ')],
  [3, 'BHD IQD JOD KWD LYD OMR TND'.split(' ')],
  [4, ['CLF', 'UYW']],
]);

const DECIMAL = /^(-?)(0|[1-9]\d{0,20})(?:\.(\d{1,18}))?$/;

/** Returns the code of a currency in capitals, or undefined if the value is none. */
export function readCurrency(value: unknown): string | undefined {
  return typeof value === 'string' && /^[a-z]{3}$/i.test(value) ? value.toUpperCase() : undefined;
}

let knownCurrencies: ReadonlySet<string> | undefined;

export function isKnownCurrency(currency: string | undefined): boolean {
  knownCurrencies ??= new Set(Intl.supportedValuesOf('currency'));
  return knownCurrencies.has(currency ?? '');
}

/** Returns 2 for euros, 0 for yen and 3 for Kuwaiti dinars. */
export function countDecimals(currency: string | undefined): number {
  return [...CURRENCIES_BY_DECIMALS].find(([, codes]) => codes.includes(currency ?? ''))?.[0] ?? 2;
}

/** Returns 3 for 0.125 and for "0.1250", 7 for 1e-7, and 0 for a value that is no number. */
export function countOwnDecimals(amount: Json | undefined): number {
  const text = typeof amount === 'number' || typeof amount === 'string' ? String(amount) : '';
  const [, fraction = '', exponent = '0'] = /^-?\d+(?:\.(\d{0,30}[1-9])?0*)?(?:e-(\d+))?$/.exec(text) ?? [];
  return fraction.length + Number(exponent);
}

/**
 * Returns `1,061.50 EUR` for a number, or for a number in a text, and undefined for other values. It never rounds,
 * because approvers must see the amount that will be paid.
 */
export function formatMoney(amount: Json, unit: MoneyUnit = {}): string | undefined {
  const decimal = toDecimal(amount, unit);
  return decimal && formatDecimal(decimal, unit.currency);
}

/** Returns the amount in whole units, such as `1061.50`. */
export function toDecimal(amount: Json, { currency, isInCents, decimals }: MoneyUnit): string | undefined {
  const text = typeof amount === 'number' || typeof amount === 'string' ? String(amount) : '';
  const [, sign = '', whole, fraction = ''] = DECIMAL.exec(text) ?? [];
  if (whole === undefined || (isInCents === true && fraction !== '')) return undefined;
  const places = decimals ?? countDecimals(currency);
  return sign + (isInCents === true ? insertPoint(whole, places) : joinDigits(whole, fraction.padEnd(places, '0')));
}

/** Adds up results of `toDecimal` exactly, and formats the sum. */
export function formatSum(amounts: readonly string[], currency: string): string {
  const parts = amounts.map((amount) => amount.split('.'));
  const places = Math.max(...parts.map(([, fraction = '']) => fraction.length));
  const sum = parts.reduce(
    (total, [whole = '', fraction = '']) => total + BigInt(whole + fraction.padEnd(places, '0')),
    0n,
  );
  return formatDecimal(sum < 0n ? `-${insertPoint(String(-sum), places)}` : insertPoint(String(sum), places), currency);
}

function insertPoint(units: string, places: number): string {
  const digits = units.padStart(places + 1, '0');
  const point = digits.length - places;
  return joinDigits(digits.slice(0, point), digits.slice(point));
}

function joinDigits(whole: string, fraction: string): string {
  return fraction === '' ? whole : `${whole}.${fraction}`;
}

function formatDecimal(decimal: string, currency = ''): string {
  return `${decimal.replace(/\d+/, (whole) => BigInt(whole).toLocaleString('en'))} ${currency}`.trim();
}

/** Returns `129.90` for 129.9, and undefined for a whole number, which may count cents. */
export function completeDecimals(value: Json | undefined): string | undefined {
  return typeof value === 'number' && !Number.isInteger(value) ? formatMoney(value) : undefined;
}

/** Returns the same for an argument or a fact that no rule describes, if its name is that of an amount. */
export function guessMoney(name: string, value: Json | undefined): string | undefined {
  return isAmountName(name) ? completeDecimals(value) : undefined;
}

export function isAmountName(name: string): boolean {
  return /(?:amount|total|price|cost|fee|balance)$/i.test(name);
}
