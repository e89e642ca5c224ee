import type { JsonObject } from '../../contract/json.ts';
import { readCurrency } from '../../values/money.ts';
import type { RuleLine, ShowField } from '../rule-line.ts';
import type { RuleSet } from '../rule-set.ts';
import { isValuePath, readPath } from '../show.ts';
import { findShow, listToolLines } from '../tool-rules.ts';
import type { ClientToolCall } from '../tools.ts';

export interface DisplayField extends ShowField {
  /** Set if it comes from another rule. It then formats a fact, but doesn't select it for display. */
  readonly isShared?: true;
}

/**
 * Returns how to display a call's values. `show` is often only on the rule for large payments, but 500 is in cents in
 * a small or a denied payment too. So amounts and dates take their format from the tool's other rules if they have none.
 */
export function findFormats(call: ClientToolCall, rules: RuleSet, line?: number): readonly DisplayField[] {
  const own = findShow(call, rules, line);
  const shared = listSharedFormats(call, rules);
  return [...own, ...shared.filter(({ path }) => own.every((field) => field.path !== path))];
}

/** Leaves out a value if the rules disagree about its unit, because a plain number is better than a wrong amount. */
function listSharedFormats(call: ClientToolCall, rules: RuleSet): DisplayField[] {
  const offered = listToolLines(call.tool, rules).flatMap((rule) =>
    (rule.show ?? []).filter(({ format }) => format !== 'text').map((field) => ({ field, rule })),
  );
  return offered.flatMap(({ field }) => {
    const alike = offered.filter((other) => other.field.path === field.path);
    const isFirst = alike[0]?.field === field;
    const isCertain = alike.every((other) => hasSameUnit(other.field, field) && fitsCall(field, other.rule, call));
    return isFirst && isCertain ? { ...field, isShared: true } : [];
  });
}

function hasSameUnit(a: ShowField, b: ShowField): boolean {
  return a.format === b.format && a.currency === b.currency && a.isInCents === b.isInCents;
}

/** A rule for `input.currency == "EUR"` can say `currency: EUR`, which would be wrong for a payment in dollars. */
function fitsCall(field: ShowField, { when = '' }: RuleLine, call: ClientToolCall): boolean {
  const input = call.input as JsonObject;
  if (readPath({ input, context: (call.context ?? {}) as JsonObject }, field.path ?? '') === undefined) return false;
  if (field.format !== 'money' || isValuePath(field.currency)) return true;
  const given = readCurrency(input['currency']);
  if (given !== undefined && field.currency !== undefined) return given === field.currency;
  return !/currency|country|\bunit\b/i.test(when);
}
