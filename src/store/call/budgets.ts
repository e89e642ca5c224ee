import type { Kysely, Transaction } from 'kysely';
import type { BudgetUse } from '../../judge/rule-line.ts';
import type { Tables } from '../database/tables.ts';
import type { ClaimRequest } from '../dispatch/claim.ts';

/** Returns whether an agent's budget has room for a use at a time. */
export async function fitsBudget(
  db: Kysely<Tables>,
  { agent, time }: Pick<ClaimRequest, 'agent' | 'time'>,
  { name, amount, max, seconds }: BudgetUse,
): Promise<boolean> {
  const { spent } = await db
    .selectFrom('budget_uses')
    .select((eb) => eb.fn.sum('amount').as('spent'))
    .where('agent', '=', agent)
    .where('budget', '=', name)
    .where('usedAt', '>', new Date(Date.parse(time) - seconds * 1_000).toISOString())
    .executeTakeFirstOrThrow();
  return Number(spent) + amount <= max;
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
