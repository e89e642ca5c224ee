import type { CodedReason } from '../contract/call/grounds.ts';
import { digestBudgetKey, overlapsBudget, readBudgetSubject, toBudgetKey } from './budget-name.ts';
import { describeLine, NOT_LOADED, type Budget, type Evaluate, type RuleLine } from './rule-line.ts';
import type { ClientToolCall } from './tool-names.ts';
import { cacheByObject } from './cache-by-object.ts';

/** The limit of a budget. Amounts are whole millionths, so that sums are exact. */
export interface BudgetLimit {
  /** Stays the same when the line's `max` or `per` changes. */
  readonly name: string;
  readonly max: number;
  readonly seconds: number;
  /** The budget for people, such as `500 of input.amount per 24h`. */
  readonly text: string;
  /** Digests of the file's budgets for such calls. The line of any other has been edited or removed. */
  readonly peers?: string[];
  /** The folder of the project whose agents share the budget. Default: each agent has its own. */
  readonly project?: string;
}

/** What one call takes from a budget. */
export interface BudgetUse extends BudgetLimit {
  readonly amount: number;
  /** The value of `by`. It may be a fact, so only its keyed digest is stored. */
  readonly by?: string;
}

/** What one call takes from all budgets that count for it. Never empty. */
export type BudgetUses = readonly BudgetUse[];

/** Returns the budgets of a judgement as `mandate judge --json` prints them. Programs read the first one as `budget`. */
export function toBudgetFields(uses: BudgetUses | undefined): { budget?: BudgetUse; budgets?: BudgetUses } {
  const [budget] = uses ?? [];
  return uses === undefined || budget === undefined ? {} : { budget, budgets: uses };
}

/** Starts the reason of a call that asks because a budget is spent. The budget follows. */
export const OVER_BUDGET = 'the call exceeds the budget of ';

/** Larger amounts have no exact number of millionths. */
export const MAX_BUDGET = 1e9;

const MAX_BY_LENGTH = 1_000;

/**
 * Returns what a call takes from the budgets of lines, or why it cannot be counted. Undefined if they have none. `file`
 * are all lines of their rules file.
 */
export function measureBudgets(
  lines: readonly RuleLine[],
  call: ClientToolCall,
  evaluate = NOT_LOADED,
  file: readonly RuleLine[] = lines,
): BudgetUses | string | undefined {
  const uses: BudgetUse[] = [];
  for (const line of new Set(lines)) {
    for (const budget of listBudgets(line)) {
      const measured = measure(budget, call, evaluate);
      if (typeof measured === 'string') return `the budget cannot count this call, because ${measured}`;
      uses.push({ ...toLimit(line, budget, file), ...measured });
    }
  }
  return uses.length === 0 ? undefined : uses;
}

function measure(
  { sum, by }: Budget,
  { input, context }: ClientToolCall,
  evaluate: Evaluate,
): Pick<BudgetUse, 'amount' | 'by'> | string {
  const read = (expression: string): unknown => {
    const result = evaluate(expression, input, context);
    return result.ok ? result.value : undefined;
  };
  // Other errors may quote facts, which the model must not see.
  const explain = (expression = ''): string => {
    const result = evaluate(expression, input, context);
    return !result.ok && result.isTypeError ? ` (${result.message})` : '';
  };
  const given = sum === undefined ? 1 : read(sum);
  if (typeof given !== 'number' || !(given >= 0 && given <= MAX_BUDGET))
    return `${sum} is not a number from 0 to ${MAX_BUDGET}${explain(sum)}`;
  const amount = Math.round(given * 1e6);
  if (by === undefined) return { amount };
  const text = toBudgetPart(read(by));
  if (text === '') return `${by} is missing, or is not a single text or number${explain(by)}`;
  return text.length > MAX_BY_LENGTH ? `${by} has more than ${MAX_BY_LENGTH} characters` : { amount, by: text };
}

/** Returns a value of `by` in the spelling that counts, or an empty text if it names no single customer. */
export function toBudgetPart(value: unknown): string {
  // 42 and "42" are one customer, and so are "ana" and "Ana ". Otherwise each spelling would have a whole budget.
  const isPlain = typeof value === 'string' || typeof value === 'boolean' || Number.isFinite(value);
  return isPlain ? String(value).normalize('NFKC').trim().toLowerCase() : '';
}

/** Returns the limit of one of a line's budgets. */
export function toLimit(line: RuleLine, budget: Budget, file: readonly RuleLine[]): BudgetLimit {
  const name = nameBudget(line, budget);
  const peers = listPeers(toBudgetKey(name), file);
  return { name, max: Math.round(budget.max * 1e6), seconds: budget.seconds, text: describeBudget(budget), peers };
}

function nameBudget(line: RuleLine, { sum, by, seconds }: Budget): string {
  // Each name has one running total, so a shorter window for the same amounts needs its own.
  const isShorter = listBudgets(line).some((each) => each.sum === sum && each.by === by && each.seconds > seconds);
  const more = `${by === undefined ? '' : ` @by ${by}`}${isShorter ? ` @per ${seconds}` : ''}`;
  return `${line.kind} ${describeLine(line)}: ${sum ?? 'calls'}${more}`;
}

const PEERS = new WeakMap<readonly RuleLine[], Map<string, string[]>>();

/** Budgets for the same calls have the same peers, so the file is searched once for all of them. */
function listPeers(key: string, file: readonly RuleLine[]): string[] {
  const known = PEERS.get(file) ?? new Map<string, string[]>();
  const subject = JSON.stringify(readBudgetSubject(key));
  const peers =
    known.get(subject) ?? listKeys(file).flatMap((each) => (overlapsBudget(key, each.key) ? each.digest : []));
  PEERS.set(file, known.set(subject, peers));
  return peers;
}

const listKeys = cacheByObject((file: readonly RuleLine[]) =>
  file
    .flatMap((line) => listBudgets(line).map((budget) => toBudgetKey(nameBudget(line, budget))))
    .map((key) => ({ key, digest: digestBudgetKey(key) })),
);

/** Returns the budgets of a line, which writes one or a list. */
export function listBudgets({ budget }: Pick<RuleLine, 'budget'>): readonly Budget[] {
  return budget === undefined ? [] : [budget].flat();
}

/** Returns the CEL expressions of a line's budgets. */
export function listBudgetExpressions(line: Pick<RuleLine, 'budget'>): string[] {
  return listBudgets(line).flatMap(({ sum, by }) => [sum ?? [], by ?? []].flat());
}

/** Returns all CEL expressions of a line: its condition, then those of its budgets. */
export function listLineExpressions(line: Pick<RuleLine, 'when' | 'budget'>): string[] {
  const conditions = line.when === undefined ? [] : [line.when];
  return [...conditions, ...listBudgetExpressions(line)];
}

export function describeUses(uses: BudgetUses): string {
  return [...new Set(uses.map(({ text }) => text))].join(' and ');
}

export function describeBudget({ sum, by, max, per }: Budget): string {
  const unit = sum === undefined ? (max === 1 ? 'call' : 'calls') : `of ${sum}`;
  return `${max} ${unit} per ${per}${by === undefined ? '' : ` for each ${by}`}`;
}

export function citeBudget(budget: string): CodedReason {
  return { because: `${OVER_BUDGET}${budget}`, grounds: { code: 'over_budget', budget } };
}
