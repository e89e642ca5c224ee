import { sql, type Kysely, type Transaction } from 'kysely';
import { toBudgetKey } from '../../judge/budget-name.ts';
import type { BudgetUse } from '../../judge/budget.ts';
import type { Database } from '../database/database.ts';
import { send } from '../database/pipeline.ts';
import type { Tables } from '../database/tables.ts';
import type { ClaimRequest } from '../dispatch/claim.ts';

// A total is the sum of a budget's uses after its `since`. Only a transaction with the ledger's lock changes either.

type Spender = Pick<ClaimRequest, 'agent' | 'time'>;
type Use = Pick<ClaimRequest, 'agent' | 'time' | 'draftId'>;

// Sorts after every time.
const NEVER = '9999-12-31T23:59:59.999Z';

/** Returns whether an agent's budget has room for a use at a time. */
export async function fitsBudget(db: Kysely<Tables>, spender: Spender, use: BudgetUse): Promise<boolean> {
  return (await sumSpent(db, spender, use)) + use.amount <= use.max;
}

/**
 * Returns the amount that an agent has used of a budget in the period before a time. Reads only the uses between the
 * start of that period and the start of the total.
 */
export async function sumSpent(db: Kysely<Tables>, spender: Spender, use: BudgetUse): Promise<number> {
  const start = getPeriodStart(spender, use);
  const ofBudget = sql`agent = ${spender.agent} and budget = ${toBudgetKey(use.name)}`;
  const { rows } = await sql<{ spent: number | string }>`
    select coalesce(total.spent, 0)
      + (select coalesce(sum(amount), 0) from budget_uses
          where ${ofBudget} and used_at > ${start} and used_at <= coalesce(total.since, ${NEVER}))
      - (select coalesce(sum(amount), 0) from budget_uses
          where ${ofBudget} and used_at > total.since and used_at <= ${start}) as spent
    from (select 1) as one left join (select since, spent from budget_totals where ${ofBudget}) as total on true`.execute(
    db,
  );
  return Number(rows[0]?.spent);
}

/** Saves a use. `spent` is what `sumSpent` has returned under the ledger's lock. */
export async function useBudget(tx: Transaction<Tables>, claim: Use, use: BudgetUse, spent: number): Promise<void> {
  const key = { agent: claim.agent, budget: toBudgetKey(use.name) };
  const total = { since: getPeriodStart(claim, use), spent: spent + use.amount };
  const row = { ...key, draftId: claim.draftId, amount: use.amount, usedAt: claim.time };
  await send(tx, tx.insertInto('budget_uses').values(row));
  await send(
    tx,
    tx
      .insertInto('budget_totals')
      .values({ ...key, ...total })
      .onConflict((conflict) => conflict.columns(['agent', 'budget']).doUpdateSet(total)),
  );
}

/** Returns the amount of a call that had no effect to its budget. */
export async function refundBudget(database: Database, tx: Transaction<Tables>, draftId: string): Promise<void> {
  await database.lockLedger(tx);
  await send(
    tx,
    sql`update budget_totals set spent = spent - used.amount from budget_uses as used
      where used.draft_id = ${draftId} and used.agent = budget_totals.agent and used.budget = budget_totals.budget
        and used.used_at > budget_totals.since`,
  );
  await send(tx, tx.deleteFrom('budget_uses').where('draftId', '=', draftId));
}

function getPeriodStart({ time }: Spender, { seconds }: BudgetUse): string {
  return new Date(Date.parse(time) - seconds * 1_000).toISOString();
}
