import type { BudgetUses } from '../../judge/budget.ts';
import type { RuleSet } from '../../judge/loaded-rules.ts';
import type { Permission } from '../../judge/rules.ts';
import { isWritten } from '../../judge/special-case.ts';
import { satisfies, type LineTerms } from '../../judge/terms.ts';
import { countText } from '../../policy/review/phrases.ts';

interface Outcome {
  readonly verdict: Permission;
  readonly terms?: LineTerms | undefined;
  readonly budget?: BudgetUses | undefined;
}

/** How the calls that a file without version has judged would fare in version 2. */
export interface VersionComparison {
  readonly calls: number;
  /** The calls with another verdict, other approvers or other budgets. */
  readonly changed: number;
}

export const NOT_COMPARED: VersionComparison = { calls: 0, changed: 0 };

/** Returns the rules of a file without version as version 2 reads them, and undefined for all others. */
export function toVersion2(rules: RuleSet): RuleSet | undefined {
  return rules.version === undefined && rules.lines.some(isWritten) ? { ...rules, version: 2 } : undefined;
}

/** Adds a call, with what each version says about it. */
export function addComparedCall(
  { calls, changed }: VersionComparison,
  before: Outcome,
  after: Outcome,
): VersionComparison {
  return { calls: calls + 1, changed: changed + (isSameOutcome(before, after) ? 0 : 1) };
}

function isSameOutcome(before: Outcome, after: Outcome): boolean {
  if (before.verdict !== after.verdict || nameBudgets(before) !== nameBudgets(after)) return false;
  const mayAsk = before.verdict === 'ask' || (before.verdict === 'allow' && before.budget !== undefined);
  const [one, other] = [before.terms ?? {}, after.terms ?? {}];
  return !mayAsk || (satisfies(one, other) && satisfies(other, one));
}

function nameBudgets({ budget = [] }: Outcome): string {
  return JSON.stringify(budget.map(({ name }) => name).toSorted());
}

export function comparisonText({ calls, changed }: VersionComparison): string {
  const result = `${changed === 0 ? 'none' : changed} of ${countText(calls, 'call')} would get a different verdict, approvers or budget`;
  return `The rules file has no version. With "version: 2", ${result}.`;
}
