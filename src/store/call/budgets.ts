import type { Kysely, Transaction } from 'kysely';
import { isSameBudget } from '../../judge/budget-name.ts';
import type { BudgetUse } from '../../judge/rule-line.ts';
import type { Tables } from '../database/tables.ts';
import type { ClaimRequest } from '../dispatch/claim.ts';

/** Returns whether an agent's budget has room for a use at a time. */
export async function fitsBudget(
  db: Kysely<Tables>,
  claim: Pick<ClaimRequest, 'agent' | 'time'>,
  use: BudgetUse,
): Promise<boolean> {
  return (await sumSpent(db, claim, use)) + use.amount <= use.max;
}

/** Returns the amount that an agent has used of a budget in the period before a time. */
export async function sumSpent(
  db: Kysely<Tables>,
  { agent, time }: Pick<ClaimRequest, 'agent' | 'time'>,
  { name, seconds }: BudgetUse,
): Promise<number> {
  const rows = await db
    .selectFrom('budget_uses')
    .select((eb) => ['budget' as const, eb.fn.sum('amount').as('spent')])
    .where('agent', '=', agent)
    .where('usedAt', '>', new Date(Date.parse(time) - seconds * 1_000).toISOString())
    .groupBy('budget')
    .execute();
  return rows.filter(({ budget }) => isSameBudget(budget, name)).reduce((sum, { spent }) => sum + Number(spent), 0);
}

export async function useBudget(
  tx: Transaction<Tables>,
  { draftId, agent, time }: ClaimRequest,
  { name, amount }: BudgetUse,
): Promise<void> {
  await tx.insertInto('budget_uses').values({ draftId, agent, budget: name, amount, usedAt: time }).execute();
}

/** Returns the amount of a call that had no effect to its budget. */
export async function refundBudget(tx: Transaction<Tables>, draftId: string): Promise<void> {
  await tx.deleteFrom('budget_uses').where('draftId', '=', draftId).execute();
}
