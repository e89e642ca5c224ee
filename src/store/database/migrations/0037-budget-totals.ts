import { sql, type Migration } from 'kysely';
import { toBudgetKey } from '../../../judge/budget-name.ts';

/** A running total for each budget, and one name for the uses of a budget whose line was spelled in several ways. */
export const budgetTotals: Migration = {
  async up(db) {
    await sql`create table budget_totals (
      agent text not null, budget text not null, since text not null, spent bigint not null, primary key (agent, budget)
    )`.execute(db);
    const { rows } = await sql<{ budget: string }>`select distinct budget from budget_uses`.execute(db);
    for (const { budget } of rows)
      await sql`update budget_uses set budget = ${toBudgetKey(budget)} where budget = ${budget}`.execute(db);
  },
};
