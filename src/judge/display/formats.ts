import type { JsonObject } from '../../contract/json.ts';
import { withConditions } from '../conditions.ts';
import { listLimits } from '../limits.ts';
import { bindConditions } from '../matching.ts';
import type { RuleLine, ShowField } from '../rule-line.ts';
import type { RuleSet } from '../loaded-rules.ts';
import { readPath, hasOtherCurrency, type CallValues, writePath } from '../show.ts';
import { findShow, listToolLines } from '../tool-rules.ts';
import type { ClientToolCall } from '../tool-names.ts';

export interface DisplayField extends ShowField {
  /** Set if it comes from another rule. It then formats a fact, but doesn't select it for display. */
  readonly isShared?: true;
}

/** The context for a reader that can't see a call's facts. It's a number, so that even `has(context.order)` fails. */
export const UNREAD_FACTS = 0 as unknown as JsonObject;

/**
 * Returns how to display a call's values. `show` is often only on the rule for large payments, but 500 is in cents in
 * a small or a denied payment too. So amounts and dates take their format from the tool's other rules if they have none.
 */
export function findFormats(call: ClientToolCall, rules: RuleSet, line?: number): readonly DisplayField[] {
  const own = findOwnFormats(call, rules, line);
  const shared = listSharedFormats(call, rules, own);
  return [...own, ...shared.filter(({ path }) => own.every((field) => field.path !== path))];
}

function findOwnFormats(call: ClientToolCall, rules: RuleSet, line: number | undefined): readonly ShowField[] {
  if (call.context !== UNREAD_FACTS) return findShow(call, rules, line);
  const show = findShow({ tool: call.tool, input: call.input }, rules, line);
  // An `ask` rule matches whenever its facts are missing, but the call was judged with them.
  const isGuessed = rules.lines.some((rule) => rule.show === show && rule.line !== line && FACT.test(rule.when ?? ''));
  return isGuessed ? [] : show;
}

/** Leaves out a value if the rules disagree about its unit, because a plain number is better than a wrong amount. */
function listSharedFormats(call: ClientToolCall, rules: RuleSet, own: readonly ShowField[]): DisplayField[] {
  const values = { input: call.input as JsonObject, context: (call.context ?? {}) as JsonObject };
  const offered: ShowField[] = [];
  const possible: ShowField[] = [];
  for (const rule of listToolLines(call.tool, rules)) {
    if (rule.show === undefined || rule.show === own) continue;
    const fields = rule.show.filter((field) => fitsCall(field, values));
    const match = matchAtSomeAmount(rule, values, rules);
    if (match === 'yes') offered.push(...fields);
    if (match !== 'no') possible.push(...fields);
  }
  return offered.flatMap((field, index) => {
    const isFirst = offered.findIndex(({ path }) => path === field.path) === index;
    const isCertain = possible.every((other) => other.path !== field.path || hasSameUnit(other, field));
    return isFirst && isCertain ? Object.assign({}, field, { isShared: true } as const) : [];
  });
}

const HUGE_AMOUNT = 1e12;
const FACT = /(?<![\w."'])context\b/;
const TIME = /(?<![\w."'])now\b(?!["'])/g;

/** A rule for `input.region == "eu"` says nothing about the unit of a payment in the US. */
function matchAtSomeAmount(
  { when, show = [] }: RuleLine,
  values: Required<CallValues>,
  rules: RuleSet,
): 'yes' | 'no' | 'unknown' {
  if (when === undefined) return 'yes';
  const bounds = listLimits(when, ['&&', '||']).flatMap((limit) => limit?.bound ?? []);
  const amounts = [HUGE_AMOUNT, 0, ...bounds.flatMap((bound) => [bound - 1, bound, bound + 1])];
  const paths = show.flatMap(({ format, path }) => (format === 'money' && path?.startsWith('input.') ? path : []));
  const variants = paths.flatMap((path) =>
    amounts.map((amount) => writePath(values.input, path.split('.').slice(1), amount) as JsonObject),
  );
  // A unit must not depend on when someone looks at the call, so the time counts as a missing value.
  const timeless = when.replaceAll(TIME, 'context.missingTime');
  let isUndecided = false;
  for (const input of [values.input, ...variants]) {
    const result = bindConditions(withConditions(rules))(timeless, input, values.context);
    if (result.ok && result.value === true) return 'yes';
    isUndecided ||= !result.ok;
  }
  if (!isUndecided) return 'no';
  if (values.context === UNREAD_FACTS && FACT.test(when)) return usesFactsAsLimits(when, paths) ? 'yes' : 'unknown';
  return timeless === when ? 'no' : 'yes';
}

/** Some amount meets `input.amount > context.limit` whatever the facts are, which isn't true of `context.isInEu`. */
function usesFactsAsLimits(when: string, amountPaths: readonly string[]): boolean {
  const clauses = when.split(/&&|\|\||\?/).filter((clause) => FACT.test(clause));
  return clauses.every((clause) => amountPaths.some((path) => clause.includes(path)));
}

function hasSameUnit(a: ShowField, b: ShowField): boolean {
  return a.format === b.format && a.currency === b.currency && a.isInCents === b.isInCents;
}

function fitsCall(field: ShowField, values: CallValues): boolean {
  const isPresent = readPath(values, field.path ?? '') !== undefined;
  return field.format !== 'text' && isPresent && !hasOtherCurrency(field, values.input);
}
