import { covers, isWithinLine } from './cover.ts';
import type { RuleLine } from './rule-line.ts';
import { isGuardrail, type LineMatch, type LineSet, type Matching } from './matching.ts';

/** For each match that does not count, the one to which it gives way. */
export type Yields = ReadonlyMap<LineMatch, LineMatch>;

// A call that matches hundreds of lines of both sorts asks, so that its time does not grow with their square.
const MAX_PROOFS = 20_000;

/** Returns the matches that give way: `ask` lines to their special cases, and built-in rules. */
export function findYields(matching: Matching, rules: LineSet): Yields {
  const select = (verdict: RuleLine['verdict']): LineMatch[] =>
    matching.matches.filter(({ line }) => line.verdict === verdict && isWritten(line));
  const [allowing, asking] = [select('allow'), select('ask')];
  const yields = new Map<LineMatch, LineMatch>();
  for (const match of allowing.length * asking.length > MAX_PROOFS ? [] : asking) {
    const lifter = allowing.find((each) => liftsQuestion(each, match, matching, rules));
    if (lifter !== undefined) yields.set(match, lifter);
  }
  const lifters = [
    ...matching.matches.filter(({ line }) => line.verdict === 'allow'),
    ...asking.filter((match) => !yields.has(match)),
  ];
  for (const match of matching.matches.filter(({ line }) => line.verdict !== 'allow' && !isWritten(line))) {
    const lifts = match.line.verdict === 'deny' ? liftsDenial : replacesQuestion;
    const lifter = lifters.find((each) => lifts(each, match, matching));
    if (lifter !== undefined) yields.set(match, lifter);
  }
  return yields;
}

/** Returns whether a line stands in the rules file, and is no built-in one. */
export function isWritten({ line }: RuleLine): boolean {
  return line !== undefined;
}

function liftsQuestion(allowing: LineMatch, asking: LineMatch, matching: Matching, rules: LineSet): boolean {
  if (isGuardrail(asking.finding) || !isSpecialCase(allowing, asking, matching, rules)) return false;
  // Further words matter only if the pattern is what sets the line apart.
  return allowing.finding !== undefined || hasSamePattern(allowing.line, asking.line) || matching.isWhole(allowing);
}

function hasSamePattern(allowing: RuleLine, asking: RuleLine): boolean {
  return allowing.kind === asking.kind && covers(allowing, asking);
}

/** Returns whether the text proves that a restriction matches all calls of an `allow` line, and more. */
export function isSpecialCase(allowing: LineMatch, general: LineMatch, matching: Matching, rules: LineSet): boolean {
  const isAboutRule = allowing.finding !== undefined || allowing.caller !== undefined;
  if (isAboutRule && general.finding === undefined) return false;
  if (!isWithinMatch(allowing, general, matching, rules)) return false;
  if (allowing.line.kind !== 'rule' && general.line.kind === 'rule') return true;
  return isNarrower(allowing.line, general.line, rules);
}

/** Returns whether a line that is within another one leaves some of its calls out. */
export function isNarrower(line: RuleLine, general: RuleLine, { implies }: LineSet): boolean {
  const hasOwnException = line.except?.some(({ text }) => !general.except?.some((each) => each.text === text));
  return line.budget !== undefined || hasOwnException === true || !isWithinLine(general, line, implies);
}

/** Returns whether `general` matches every call of a line. A `rule` line does if the line's own words meet the rule. */
function isWithinMatch(match: LineMatch, general: LineMatch, matching: Matching, { implies }: LineSet): boolean {
  if (general.finding === undefined || match.finding !== undefined)
    return isWithinLine(match.line, general.line, implies);
  const { kind, text } = general.line;
  return (
    isWithinLine({ ...match.line, kind, text }, general.line, implies) && matching.meetsRule(match, general.finding)
  );
}

/** Returns whether a line names the rule of a denial, or spells out what that forbids. */
function liftsDenial(lifter: LineMatch, { finding }: LineMatch, matching: Matching): boolean {
  if (finding === undefined || lifter.finding !== undefined) return lifter.finding?.rule === finding?.rule;
  if (isGuardrail(finding) || (lifter.line.verdict === 'allow' && !matching.isWhole(lifter))) return false;
  return matching.spellsOut(lifter, finding);
}

/** A built-in question gives way to any line, but a line that allows another rule says nothing about this one. */
function replacesQuestion({ line, finding, caller }: LineMatch, question: LineMatch): boolean {
  if (line.verdict === 'ask') return caller === undefined;
  return finding === undefined || finding.rule === question.finding?.rule;
}
