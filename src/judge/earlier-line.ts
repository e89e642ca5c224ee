import { isWithinLine } from './cover.ts';
import type { RuleLine } from './rule-line.ts';
import { isWithinMatch, isWritten, liftsDenial, type Yields } from './special-case.ts';
import { isGuardrail, type LineMatch, type LineSet, type Matching } from './matching.ts';

const ALL_RULES = '*';

/**
 * Returns the matches that give way in a file without version, where an earlier line is an exception to later ones.
 * Only the first `allow` line and the first restriction can be one, so each match is compared with at most two.
 */
export function yieldByOrder(matching: Matching, rules: LineSet): Yields {
  const { matches, isGuarded } = matching;

  const asking = matches.filter(({ line, isLoose }) => line.verdict === 'ask' && isLoose !== true);
  const countsAnyway = (match: LineMatch, earlier: LineMatch): boolean => {
    if (match.line.verdict === 'allow') return false;
    if (isWritten(match.line) && isWithinMatch(match, earlier, matching, rules))
      return !isBudgetOf(earlier.line, match.line, rules);
    const isBuiltInDenial = match.line.verdict === 'deny' && match.finding !== undefined;
    return (
      isBuiltInDenial && earlier.line.verdict === 'ask' && !asking.some((each) => liftsDenial(each, match, matching))
    );
  };

  const yields = new Map<LineMatch, LineMatch>();
  // These `allow` lines are exceptions only to built-in rules.
  const lifters = new Map<string, LineMatch>();
  let allowing: LineMatch | undefined;
  let restricting: LineMatch | undefined;
  for (const match of matches) {
    const { line, finding, caller, isLoose } = match;
    const lifter = finding && !isGuardrail(finding) ? (lifters.get(finding.rule) ?? lifters.get(ALL_RULES)) : undefined;
    const exception = (lifter ? [lifter] : [allowing, restricting]).find((each) => each && !countsAnyway(match, each));
    if (exception !== undefined) yields.set(match, exception);
    else if (line.verdict !== 'allow') restricting ??= isLoose === true || lifter !== undefined ? undefined : match;
    else if (finding === undefined && caller === undefined && !isGuarded) allowing = match;
    else if (!lifters.has(ALL_RULES)) lifters.set(finding?.rule ?? ALL_RULES, match);
  }
  return yields;
}

/** Returns whether an earlier line is a budget for all calls of a later one, which then applies only beyond it. */
export function isBudgetOf(earlier: RuleLine, later: RuleLine, { implies }: LineSet): boolean {
  return earlier.budget !== undefined && isWithinLine(earlier, later, implies);
}
