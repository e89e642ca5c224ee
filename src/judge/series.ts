import { digestOf } from '../contract/canonical.ts';
import { listBudgets, toBudgetPart } from './budget.ts';
import { namesTool } from './rule-line.ts';
import type { RuleSet } from './loaded-rules.ts';
import type { ClientToolCall } from './tool-names.ts';

// A series is the calls of one tool for one customer, or else in one session. A request lists the others of its series.

const OF_SESSION = 'session:';

/** Returns the first `by` among the budgets of a tool. It says who the customer of a call is. */
export function findSeriesExpression({ lines }: RuleSet, tool: string): string | undefined {
  const budgets = lines.flatMap((line) =>
    line.budget !== undefined && namesTool(line, tool) ? listBudgets(line) : [],
  );
  return budgets.find(({ by }) => by !== undefined)?.by;
}

/** Returns the key that the calls of a series share. As with budgets, all agents of a project have the same customers. */
export function identifySeries(
  call: ClientToolCall & Readonly<Record<'agent' | 'session' | 'folder', string>>,
  rules: RuleSet | undefined,
): string {
  const { agent, session, folder, tool, input, context } = call;
  const by = rules && findSeriesExpression(rules, tool);
  const result = by === undefined ? undefined : rules?.evaluate?.(by, input, context);
  const customer = result?.ok === true ? toBudgetPart(result.value) : '';
  return customer === '' ? OF_SESSION + digestOf([agent, tool, session]) : digestOf([folder || agent, tool, customer]);
}

export function isSessionSeries(series: string): boolean {
  return series.startsWith(OF_SESSION);
}
