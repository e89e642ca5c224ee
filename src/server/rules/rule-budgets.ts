import { dirname } from 'node:path';
import type { ShownCall } from '../../contract/call/shown-call.ts';
import type { JsonObject } from '../../contract/json.ts';
import { ACTIONS_OWNER } from '../../contract/rules.ts';
import { findBudgetProject } from '../../judge/budget-project.ts';
import { removeIdSuffix, type ValueFormats } from '../../display/call/budget-words.ts';
import { listBudgets, toLimit } from '../../judge/budget.ts';
import { findFormats } from '../../display/call/formats.ts';
import type { Audience } from '../../display/call/show-call.ts';
import type { Budget, RuleLine, ShowField } from '../../judge/rule-line.ts';
import type { RuleSet } from '../../judge/loaded-rules.ts';
import { isValuePath, readPath, type CallValues } from '../../judge/show.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { readCallToShow } from '../../display/call/call-to-show.ts';
import { showStoredCalls } from '../../display/call/show-calls.ts';
import type { Spending } from '../../store/call/budget-spending.ts';
import type { Store } from '../../store/open.ts';
import type { ShownRules } from './rule-sets.ts';

/** What is left of a budget. A budget with `by` has one balance for each customer. */
export interface BudgetBalance {
  readonly budget: Budget;
  readonly formats: ValueFormats;
  readonly left: number;
  readonly calls: number;
  readonly lastCall?: ShownCall | undefined;
  /** The customer's name, if the facts of the last call include it. */
  readonly holder?: string | undefined;
}

const UNUSED: Spending = { spent: 0, calls: 0 };

/** Returns the balances of a rule's budgets that are closest to their limits. */
export async function readBudgetBalances(
  rule: RuleLine,
  { sort, id, loaded: { rules } }: ShownRules,
  store: Store,
  audience: Audience,
): Promise<BudgetBalance[]> {
  // A balance adds up everyone's calls.
  if (store.visibility !== undefined) return [];
  const balances: BudgetBalance[] = [];
  for (const budget of listBudgets(rule)) {
    const limit = toLimit(rule, budget, rules.lines);
    const totals = await store.budgets.listSpending(id, { ...limit, ...findProject(sort, id) });
    const shown = await showStoredCalls(
      totals.flatMap(({ lastCall = [] }) => lastCall),
      store,
      audience,
    );
    for (const { spent, calls, lastCall } of totals.length === 0 ? [UNUSED] : totals) {
      const call = lastCall && (await readCallWithFacts(lastCall, store));
      balances.push({
        budget,
        formats: call
          ? { show: findFormats(call, rules, rule.line), values: call }
          : findUnusedBudgetFormats(rule, budget, rules),
        left: Math.max(limit.max - spent, 0) / 1e6,
        calls,
        lastCall: lastCall && shown.get(lastCall.requestId),
        holder: call && findHolder(budget, call),
      });
    }
  }
  return balances;
}

function findProject(sort: ShownRules['sort'], id: string): { readonly project?: string } {
  if (sort === 'actions') return { project: ACTIONS_OWNER };
  return sort === 'project' ? { project: findBudgetProject(dirname(id)) } : {};
}

async function readCallWithFacts(
  state: RequestState,
  { callLog }: Store,
): Promise<(CallValues & { readonly tool: string }) | undefined> {
  const call = readCallToShow(state);
  if (call === undefined) return undefined;
  const facts = await callLog.getFacts(state.requestId);
  return { tool: call.tool, input: call.input, context: facts?.context ?? {} };
}

/** Returns the formats of a call that would use the whole budget. */
function findUnusedBudgetFormats(rule: RuleLine, { sum, max }: Budget, rules: RuleSet): ValueFormats {
  const values = { input: {}, ...(isValuePath(sum) && nestValue(sum.split('.'), max)) };
  if (rule.show?.some(({ path }) => path === sum)) return { show: rule.show, values };

  const [tool = ''] = rule.text.split(/\s*[|,]/, 1);
  const condition = rule.when?.toUpperCase() ?? '';
  // A budget for dollars must not borrow its format from a rule for euros.
  const fitsRule = ({ currency = '' }: ShowField): boolean =>
    !condition.includes('CURRENCY') || condition.includes(currency.toUpperCase());
  return { show: findFormats({ tool, ...values }, rules, rule.line).filter(fitsRule), values };
}

function nestValue([name = '', ...rest]: readonly string[], value: number): JsonObject {
  return { [name]: rest.length === 0 ? value : nestValue(rest, value) };
}

/** Reads only facts, because an agent could put any name in its arguments. */
function findHolder({ by }: Budget, values: CallValues): string | undefined {
  if (!by?.startsWith('context.')) return undefined;
  const names = ['.name', '_name', 'Name'].map((suffix) => readPath(values, removeIdSuffix(by) + suffix));
  return names.find((name) => typeof name === 'string');
}
