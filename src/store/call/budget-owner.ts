import type { BudgetLimit } from '../../judge/budget.ts';

/** Who makes a call, and when. */
export interface Spender {
  readonly agent: string;
  readonly time: string;
}

/** The uses of one budget, and of one value of its `by`, in the period that has begun at `start`. */
export interface Account {
  readonly owner: string;
  readonly key: string;
  /** Empty for a budget without `by`. */
  readonly part: string;
  readonly start: string;
  /** Empty if a hook of an earlier release has measured the call. */
  readonly peers: readonly string[];
}

/** Has what coding agents and MCP clients spent before uses named their project. Each project inherits from it. */
export const ANY_PROJECT = 'project ';

/** Returns whose spending a budget limits. */
export function getOwner({ agent }: Pick<Spender, 'agent'>, { project }: Pick<BudgetLimit, 'project'>): string {
  return project === undefined ? agent : ANY_PROJECT + project;
}

/** Returns the spender of what watched calls would have taken, which limits no real call. */
export function toWatcher({ agent, time }: Spender): Spender {
  return { agent: `watched ${agent}`, time };
}

export function getPeriodStart({ time }: Pick<Spender, 'time'>, { seconds }: Pick<BudgetLimit, 'seconds'>): string {
  return new Date(Date.parse(time) - seconds * 1_000).toISOString();
}
