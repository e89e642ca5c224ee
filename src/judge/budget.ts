import { describeLine, NOT_LOADED, type RuleLine } from './rule-line.ts';
import type { ClientToolCall } from './tools.ts';

/** How much a line allows within a sliding window. */
export interface Budget {
  /** A CEL expression for the amount of a call. Default: each call counts as 1. */
  readonly sum?: string;
  readonly max: number;
  /** The window as the file writes it. */
  readonly per: string;
  readonly seconds: number;
}

/** What one call takes from a budget. Amounts are whole millionths, so that sums are exact. */
export interface BudgetUse {
  /** Stays the same when the line's `max` or `per` changes. */
  readonly name: string;
  readonly amount: number;
  readonly max: number;
  readonly seconds: number;
  /** The budget for people, such as `500 of input.amount per 24h`. */
  readonly text: string;
}

/** What one call takes from all budgets that count for it. */
export type BudgetUses = BudgetUse;

/** Larger amounts have no exact number of millionths. */
export const MAX_BUDGET = 1e9;

/** Returns what a call takes from the budgets of lines, or why it cannot be counted. Undefined if they have none. */
export function measureBudgets(
  lines: readonly RuleLine[],
  call: ClientToolCall,
  evaluate = NOT_LOADED,
  _file: readonly RuleLine[] = lines,
): BudgetUses | string | undefined {
  const uses = [...new Set(lines)].flatMap((line) =>
    line.budget ? measureBudget(line, line.budget, call, evaluate) : [],
  );
  return uses.length > 1 ? 'the call falls under several budgets' : uses[0];
}

export function describeUses({ text }: BudgetUses): string {
  return text;
}

/** Returns the CEL expressions of a line's budgets. */
export function listBudgetExpressions({ budget }: Pick<RuleLine, 'budget'>): string[] {
  return budget?.sum === undefined ? [] : [budget.sum];
}

/** Returns what a call takes from the budget of a line, or why its amount cannot be counted. */
export function measureBudget(
  line: RuleLine,
  budget: Budget,
  { input, context }: ClientToolCall,
  evaluate = NOT_LOADED,
): BudgetUse | string {
  const { sum, max, seconds } = budget;
  const result = sum === undefined ? { ok: true, value: 1 } : evaluate(sum, input, context);
  const amount = 'value' in result ? result.value : undefined;
  if (typeof amount !== 'number' || !(amount >= 0 && amount <= MAX_BUDGET))
    return `the budget cannot count this call, because ${sum} is not a number from 0 to ${MAX_BUDGET}`;
  return {
    name: `${line.kind} ${describeLine(line)}: ${sum ?? 'calls'}`,
    amount: Math.round(amount * 1e6),
    max: Math.round(max * 1e6),
    seconds,
    text: describeBudget(budget),
  };
}

export function describeBudget({ sum, max, per }: Budget): string {
  return `${max} ${sum === undefined ? (max === 1 ? 'call' : 'calls') : `of ${sum}`} per ${per}`;
}
