import { refuseAmount } from '../policy/typed-money.ts';
import type { ShowField } from './rule-line.ts';
import { findCurrency, readPath, type CallValues } from './show.ts';

/** Returns why an edit is refused that gives an amount of `show` a fraction of a cent, or undefined. */
export function refuseAmounts(show: readonly ShowField[], before: CallValues, after: CallValues): string | undefined {
  for (const field of show) {
    const { format, path = '', isInCents } = field;
    if (format !== 'money' || !path.startsWith('input.')) continue;
    const [was, is] = [readPath(before, path), readPath(after, path)];
    const currency = findCurrency(field, after);
    const isSameCurrency = currency === findCurrency(field, before);
    if (is === undefined || (is === was && isSameCurrency)) continue;
    // The decimals of 129.90 euros say nothing about those of yen.
    const problem = refuseAmount(is, isSameCurrency ? was : 0, { currency, isInCents });
    if (problem !== undefined) return `${path.slice('input.'.length)}: ${problem}`;
  }
  return undefined;
}
