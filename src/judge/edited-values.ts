import type { Json } from '../contract/json.ts';
import { readDateValue } from '../values/date-text.ts';
import { toEscapedJson, quoteInvalidValue } from '../values/plain-text.ts';
import { refuseAmount } from '../values/typed-money.ts';
import type { ShowField } from './rule-line.ts';
import { findCurrency, readPath, type CallValues } from './show.ts';

/** Returns why an edit breaks an amount or a date that `show` names, as a fraction of a cent does, or undefined. */
export function refuseEditedValues(
  show: readonly ShowField[],
  before: CallValues,
  after: CallValues,
): string | undefined {
  for (const field of show) {
    const { format, path = '', isInCents } = field;
    if (format === 'text' || !path.startsWith('input.')) continue;
    const [was, is] = [readPath(before, path), readPath(after, path)];
    const currency = findCurrency(field, after);
    const isSameCurrency = currency === findCurrency(field, before);
    if (is === undefined || (is === was && isSameCurrency)) continue;
    const isFact = field.currency?.startsWith('context.') === true;
    // The decimals of 129.90 euros say nothing about those of yen.
    const problem =
      format === 'date'
        ? refuseDate(is, was)
        : refuseAmount(is, isSameCurrency ? was : 0, { currency, isInCents, isFact });
    if (problem !== undefined) return `${path.slice('input.'.length)}: ${problem}`;
  }
  return undefined;
}

function refuseDate(edited: Json, before: Json | undefined): string | undefined {
  if (typeof edited !== 'string' && typeof edited !== 'number') return undefined;
  if (readDateValue(before) === undefined || readDateValue(edited) !== undefined) return undefined;
  return `${quoteInvalidValue(String(edited))} is not a date. Write it like ${toEscapedJson(before)}.`;
}
