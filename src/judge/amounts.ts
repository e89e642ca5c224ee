import type { JsonObject } from '../contract/json.ts';
import type { RequestRow } from '../contract/request-table.ts';
import { omitUndefined } from '../values/omit-undefined.ts';
import type { ShowField } from './rule-line.ts';
import type { RuleSet } from './loaded-rules.ts';
import { findCurrency, formatField, hasOtherCurrency } from './show.ts';
import { findShow, listToolLines } from './tool-rules.ts';

export type RowAmounts = Pick<RequestRow, 'amount' | 'requestedAmount' | 'currency'>;

export interface ReportedCall {
  readonly tool: string;
  /** The arguments that the agent sent. */
  readonly requested: JsonObject;
  /** The arguments after all edits. */
  readonly approved: JsonObject;
  /** The line number of the rule that decided the call. */
  readonly line?: number | undefined;
}

/** Returns the amounts in a call's row. Reads no facts, not even a currency, because they stay out of exports. */
export function findAmounts({ tool, requested, approved, line }: ReportedCall, rules: RuleSet): RowAmounts {
  const show = findShow({ tool, input: requested }, rules, line);
  const field = findMoneyField(show) ?? findSharedMoneyField(tool, approved, rules);
  if (field === undefined) return {};
  const [before, after] = [
    formatField(field, { input: requested }, 'UTC'),
    formatField(field, { input: approved }, 'UTC'),
  ];
  if (after === undefined) return {};
  const currency = findCurrency(field, { input: approved });
  const isChanged = before !== undefined && before !== after && hasCurrency(field, requested, currency);
  return omitUndefined({
    amount: toDecimal(after),
    requestedAmount: isChanged ? toDecimal(before) : undefined,
    currency,
  });
}

function findMoneyField(show: readonly ShowField[] = []): ShowField | undefined {
  return show.find(({ format, path }) => format === 'money' && path?.startsWith('input.'));
}

/**
 * `show` is written for approvers, so it is often only on a rule that a small, allowed payment doesn't match. If the
 * tool's rules disagree about the argument or its unit, no amount is better than a wrong one.
 */
function findSharedMoneyField(tool: string, input: JsonObject, rules: RuleSet): ShowField | undefined {
  const [first, ...others] = listToolLines(tool, rules).flatMap(({ show }) => findMoneyField(show) ?? []);
  const agrees = ({ path, currency, isInCents }: ShowField): boolean =>
    path === first?.path && currency === first?.currency && isInCents === first?.isInCents;
  return first !== undefined && others.every(agrees) && !hasOtherCurrency(first, input) ? first : undefined;
}

/** A row has one currency, so it omits the requested amount if approvers have changed that too. */
function hasCurrency(field: ShowField, input: JsonObject, currency: string | undefined): boolean {
  return findCurrency(field, { input }) === currency;
}

/** Returns `1061.50` for `1,061.50 EUR`. */
function toDecimal(money: string): string {
  return money.replaceAll(/[^\d.-]/g, '');
}
