import type { Json } from './json.ts';
import { countDecimals, countOwnDecimals, formatMoney, isKnownCurrency, type MoneyUnit } from './money.ts';
import { quoteInvalidValue } from './plain-text.ts';
import {
  normalizeTyped,
  parseTypedDigits,
  toDigits,
  toExactNumber,
  writeDigits,
  type Digits,
  type Typed,
} from './typed-number.ts';

interface TypedMoneyUnit extends Pick<MoneyUnit, 'currency' | 'isInCents'> {
  /** Set if only its name says that the value is money. It may then be a rate such as 1.799. */
  readonly isGuessed?: boolean;
  /** Set if the currency is a fact. A refusal must not name it, because the ledger records refusals. */
  readonly isFact?: boolean;
}

// A sign, a currency before the number, the number, and a currency after it. The dot of `$.75` is a decimal point.
const PARTS =
  /^([+-]?) ?((?:S?Fr\. ?|[\p{L}\p{Sc}]+ ?){0,3}?)([+-]? ?[.,]?\d[\d .,'-]*?) ?([\p{L}\p{Sc}][\p{L}\p{Sc} .-]*)?$/iu;
const MAX_LENGTH = 80;

/** Reads an amount such as `99,90 €`, and returns it in the type and the unit of the value that it replaces. */
export function parseTypedMoney(typed: string, before: number | string, unit: TypedMoneyUnit): Typed<number | string> {
  const text = normalizeTyped(typed);
  const { currency, isInCents = false } = unit;
  const example = formatMoney(countDecimals(currency) === 0 ? 1234 : 1234.5, { currency });
  if (text === '') return { problem: `The field is empty. Type an amount such as ${example}.` };
  const [, sign = '', prefix = '', number, suffix = ''] = (text.length > MAX_LENGTH ? null : PARTS.exec(text)) ?? [];
  if (number === undefined) return { problem: `${quoteInvalidValue(text)} is not an amount. Type it like ${example}.` };
  const foreign = [prefix.trim(), suffix].find((name) => name !== '' && !namesCurrency(name, currency));
  if (foreign !== undefined) {
    const expected = currency === undefined ? 'The request names no currency' : `The amount is in ${currency}`;
    return { problem: `${expected}. Type the number without ${quoteInvalidValue(foreign)}.` };
  }

  const limit = unit.isGuessed === true ? Infinity : limitDecimals(before, unit);
  const parsed = parseTypedDigits(sign + number, limit);
  if ('problem' in parsed) return parsed;
  const digits = parsed.value;
  if (digits.isNegative && Number(before) >= 0) return { problem: 'The amount is negative. Type 0 or more.' };
  if (digits.fraction.length > limit) return { problem: explainDecimals(text, limit, currency) };
  return writeLike(
    before,
    isInCents ? toCents(digits, countDecimals(currency)) : digits,
    isInCents ? 0 : countDecimals(currency),
  );
}

/** Returns why an amount in the tool's own unit cannot replace the one of the agent, or undefined. */
export function refuseAmount(edited: Json, before: Json | undefined, unit: TypedMoneyUnit): string | undefined {
  const { isInCents = false } = unit;
  const currency = unit.isFact === true ? undefined : unit.currency;
  const given = typeof edited === 'string' ? quoteInvalidValue(edited) : JSON.stringify(edited);
  const isAmount = typeof edited === 'number' || formatMoney(edited) !== undefined;
  if (!isAmount && (typeof edited !== 'string' || formatMoney(before ?? null) === undefined)) return undefined;
  if (isInCents) {
    if (isAmount && formatMoney(edited, { isInCents }) !== undefined) return undefined;
    const cause = isAmount && !Number.isInteger(Number(edited)) ? 'is a fraction of a cent' : 'is not a whole number';
    return `${given} ${cause}. ${explainCents(currency)}`;
  }
  if (!isAmount) return `${given} is not a number. Write it like 1234.56, without a currency.`;
  const limit = limitDecimals(before, unit);
  return countOwnDecimals(edited) > limit ? explainDecimals(given, limit, currency) : undefined;
}

/** Says in which unit programs and `--edit` write an amount with `cents: true`. */
export function explainCents(currency: string | undefined): string {
  const example = formatMoney(9990, { currency: isKnownCurrency(currency) ? currency : undefined, isInCents: true });
  return `The tool expects the smallest unit of the currency: write 9990 for ${example}.`;
}

/** An agent that asks for 0.125 EUR shows that its tool takes three decimals. Those of BTC are not known. */
function limitDecimals(before: Json | undefined, { currency, isInCents }: TypedMoneyUnit): number {
  if (isInCents === true) return countDecimals(currency);
  if (currency !== undefined && !isKnownCurrency(currency)) return Infinity;
  return Math.max(countDecimals(currency), countOwnDecimals(before));
}

function explainDecimals(text: string, limit: number, currency: string | undefined): string {
  const amount = currency === undefined ? 'The amount' : `An amount in ${currency}`;
  if (limit === 0) return `${text} has decimals. ${amount} is a whole number.`;
  return `${text} has a fraction of a cent. ${amount} has at most ${limit} decimals.`;
}

function toCents({ isNegative, whole, fraction }: Digits, decimals: number): Digits {
  return toDigits(isNegative, whole + fraction.padEnd(decimals, '0'), '');
}

/** A tool that got "129.90" gets "99.00", and one that got "129" gets "99" or "99.50". */
function writeLike(before: number | string, digits: Digits, decimals: number): Typed<number | string> {
  if (typeof before === 'number') return toExactNumber(digits);
  const written = before.split('.')[1]?.length ?? (digits.fraction === '' ? 0 : decimals);
  return { value: writeDigits(digits, decimals === 0 ? 0 : written) };
}

const LOCALES = ['en-US', 'en-GB', 'de-DE'];
const DISPLAYS = ['symbol', 'narrowSymbol', 'name'] as const;

/** Returns whether a word is the code, a sign or a name of a currency, such as EUR, € or Euro. */
function namesCurrency(word: string, currency: string | undefined): boolean {
  if (currency === undefined) return false;
  const names = LOCALES.flatMap((locale) =>
    DISPLAYS.flatMap((currencyDisplay) =>
      new Intl.NumberFormat(locale, { style: 'currency', currency, currencyDisplay })
        .formatToParts(2)
        .flatMap(({ type, value }) => (type === 'currency' ? [value, value.replace(/^.*[ -]/, '')] : [])),
    ),
  );
  const simplify = (name: string): string =>
    normalizeTyped(name)
      .toLowerCase()
      .replace(/(?<=\p{L}{3})s$|\.$/u, '');
  return [currency, ...names, ...(currency === 'CHF' ? ['Fr', 'SFr'] : [])].map(simplify).includes(simplify(word));
}
