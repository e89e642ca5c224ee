import type { Json, JsonObject } from '../contract/json.ts';
import { evaluateExpression, readsVariable } from '../policy/run/condition.ts';
import { impliesCondition } from './compare-conditions.ts';
import { type Evaluate, UNKNOWN_BRANCH, mentionsBranch, type RuleLine } from './rule-line.ts';
import type { RuleSet } from './loaded-rules.ts';

// A file of its own, so that hooks load CEL only for rules that use it.
export const evaluateCondition: Evaluate = (expression, input, context = {}, now = Date.now(), branch?: string) => {
  const run = (given: Json): ReturnType<Evaluate> =>
    evaluateExpression(expression, given as JsonObject, { isStrict: true, now });
  const names = { input, context, branch } as JsonObject;
  const result = run(names);
  if (result.ok) return result;
  // Under a strict schema, models send null for an argument that they omit.
  const withoutNulls = run(omitNulls(names));
  if (withoutNulls.ok) return withoutNulls;

  const mayLackBranch = branch === undefined && mentionsBranch(expression);
  const lacksOnlyBranch = mayLackBranch && evaluateCondition(expression, input, context, now, 'main').ok;
  return lacksOnlyBranch ? { ok: false, message: UNKNOWN_BRANCH } : result;
};

export function readsBranch({ when }: Pick<RuleLine, 'when'>): boolean {
  return when !== undefined && readsVariable(when, 'branch');
}

export function omitNulls(value: Json): Json {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(omitNulls);
  return Object.fromEntries(
    Object.entries(value).flatMap(([name, member]) => (member === null ? [] : [[name, omitNulls(member)]])),
  );
}

/** Enables the expressions of rules. Rules that were stored as JSON need this again. */
export function withConditions(rules: RuleSet): RuleSet {
  return Object.assign({}, rules, { evaluate: evaluateCondition, implies: impliesCondition });
}
