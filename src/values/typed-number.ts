import { quoteInvalidValue } from './plain-text.ts';

/** The value that a person means, or a message that says what to type instead. */
export type Typed<Value> = { readonly value: Value } | { readonly problem: string };

/** A number as digits, so that 19.99 becomes exactly 1999 cents. */
export interface Digits {
  readonly isNegative: boolean;
  /** Without leading zeros. */
  readonly whole: string;
  /** Without trailing zeros. */
  readonly fraction: string;
}

// In India, all groups but the last have two digits.
const GROUPED = /^(?:[1-9]\d{0,2}([ '.,])\d{3}(?:\1\d{3})*|[1-9]\d?(?:,\d\d)+,\d{3})$/;
const AMBIGUOUS = /^([1-9]\d{0,2})([.,])(\d{3})$/;
const MAX_LENGTH = 60;

/**
 * Reads a number in English or German notation, such as `1,234.56`, `1.234,56` or `99,-`. `1.500` is ambiguous, unless
 * the number can have no decimals, as in yen.
 */
export function parseTypedDigits(typed: string, maxDecimals = Infinity): Typed<Digits> {
  const text = normalizeTyped(typed);
  if (text === '') return { problem: 'The field is empty. Type a number.' };
  const unreadable = { problem: `${quoteInvalidValue(text)} is not a number. Type it like 1234.56 or 1234,56.` };
  if (text.length > MAX_LENGTH) return unreadable;
  const isNegative = text.startsWith('-');
  const unsigned = text.replace(/^[+-] ?/, '').replace(/(?<=\d[.,])--?$/, '0');

  const [, before = '', mark, after = ''] = AMBIGUOUS.exec(unsigned) ?? [];
  if (mark !== undefined) {
    if (maxDecimals === 0) return { value: toDigits(isNegative, before + after, '') };
    return { problem: explainAmbiguity(text, isNegative ? `-${before}` : before, after, maxDecimals) };
  }
  if (/^\d+$/.test(unsigned) || GROUPED.test(unsigned)) return { value: toDigits(isNegative, unsigned, '') };
  const [, whole = '', point, fraction = ''] = /^(.*)([.,])(\d+)$/.exec(unsigned) ?? [];
  if (point === undefined || whole.includes(point)) return unreadable;
  return /^\d*$/.test(whole) || GROUPED.test(whole) ? { value: toDigits(isNegative, whole, fraction) } : unreadable;
}

/** Reads a plain number, such as a quantity. */
export function parseTypedNumber(typed: string, before: number): Typed<number> {
  const text = typed.trim();
  // The page shows very small and very large numbers like this.
  if (/^-?\d+(?:\.\d+)?e[+-]?\d{1,2}$/i.test(text)) return { value: Number(text) };
  // In place of 1.125, 1.375 has three decimals too.
  const hasSameForm = [text, String(before)].every((each) => /^-?\d{1,3}\.\d{3}$/.test(each));
  const digits = parseTypedDigits(hasSameForm ? `${text}0` : text);
  return 'problem' in digits ? digits : toExactNumber(digits.value);
}

/** Returns the number, unless JSON would round it. */
export function toExactNumber(digits: Digits): Typed<number> {
  const text = writeDigits(digits);
  const value = Number(text);
  const written = value.toLocaleString('en', { useGrouping: false, maximumSignificantDigits: 21 });
  const isExact = written === text && Math.abs(value) <= Number.MAX_SAFE_INTEGER;
  return isExact ? { value } : { problem: 'The number has too many digits. Type at most 15.' };
}

/** Returns `-1234.5`, with at least this many decimals. */
export function writeDigits({ isNegative, whole, fraction }: Digits, decimals = 0): string {
  const padded = fraction.padEnd(decimals, '0');
  return `${isNegative ? '-' : ''}${whole}${padded === '' ? '' : `.${padded}`}`;
}

export function toDigits(isNegative: boolean, whole: string, fraction: string): Digits {
  return {
    isNegative: isNegative && /[1-9]/.test(whole + fraction),
    whole: whole.replaceAll(/\D/g, '').replace(/^0+/, '') || '0',
    fraction: fraction.replace(/0+$/, ''),
  };
}

/** Replaces the spaces, dashes and apostrophes that phones and spreadsheets write with plain ones. */
export function normalizeTyped(text: string): string {
  return (
    text
      .replaceAll(/[’‘`´]/g, "'")
      // The raised digits of 99⁹⁰ would otherwise become 9990.
      .replaceAll(/\P{No}+/gu, (part) => part.normalize('NFKC'))
      .replaceAll(/\p{Cf}/gu, '')
      .replaceAll(/[\p{Pd}−]/gu, '-')
      .replaceAll(/\s+/g, ' ')
      .trim()
  );
}

/** Offers only what is accepted, and is not ambiguous again. */
function explainAmbiguity(text: string, before: string, after: string, maxDecimals: number): string {
  const thousands = `${text} is ambiguous. Type ${before}${after}`;
  const fraction = after.replace(/0+$/, '');
  if (fraction.length > maxDecimals) return `${thousands}, or an amount with at most ${maxDecimals} decimals.`;
  const padded = fraction.padEnd(fraction.length === 3 ? 4 : maxDecimals === 2 ? 2 : 0, '0');
  return `${thousands} or ${before}${padded === '' ? '' : `.${padded}`}.`;
}
