import type { JsonObject } from '../contract/json.ts';
import { evaluateExpression } from '../policy/run/condition.ts';
import type { Evaluate } from './rule-line.ts';
import type { RuleSet } from './rule-set.ts';

// A file of its own, so that hooks load CEL only for rules that use it.
export const evaluate: Evaluate = (expression, input) => evaluateExpression(expression, { input: input as JsonObject });

/** Enables the expressions of rules. Rules that were stored as JSON need this again. */
export function withConditions(rules: RuleSet): RuleSet {
  return { ...rules, evaluate };
}
