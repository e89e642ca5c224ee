import { withConditions } from './conditions.ts';
import type { RuleSet } from './loaded-rules.ts';
import { bindConditions } from './matching.ts';
import type { Evaluate, RuleLine } from './rule-line.ts';

/** Matches one call against rules, as `weighTool` and `weighParts` do. */
type Weigh = (rules: RuleSet, evaluate: Evaluate) => unknown;

/**
 * Explains each `allow` rule that a call missed because its condition couldn't be evaluated, which the verdict doesn't
 * show. The messages may quote facts, so they're only for the person who entered the call.
 */
export function explainSkippedRules(rules: RuleSet, weigh: Weigh): string[] {
  return rules.lines
    .filter(({ verdict, when }) => verdict === 'allow' && when !== undefined)
    .flatMap((rule) => {
      const error = findConditionError(rule, rules, weigh);
      if (error === undefined) return [];
      return `the allow rule on line ${rule.line} was skipped because its condition can't be evaluated: ${error}`;
    });
}

/** Weighs the rule alone, so its condition only runs if its pattern matches, and with the call's real branch. */
function findConditionError(rule: RuleLine, rules: RuleSet, weigh: Weigh): string | undefined {
  const evaluate = bindConditions(withConditions(rules));
  let error: string | undefined;
  weigh({ ...rules, lines: [rule] }, (...values) => {
    const result = evaluate(...values);
    if (!result.ok) error = result.message;
    else if (typeof result.value !== 'boolean') error = 'it returns neither true nor false';
    return result;
  });
  return error;
}
