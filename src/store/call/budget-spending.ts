import { sql, type Kysely } from 'kysely';
import { toBudgetKey } from '../../judge/budget-name.ts';
import type { BudgetLimit } from '../../judge/budget.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import type { Tables } from '../database/tables.ts';
import { findPredecessor, listKnownBudgets, selectInherited } from './budget-heirs.ts';
import { getOwner, getPeriodStart, type Spender } from './budget-owner.ts';

/** One total of a budget. */
export interface Spending {
  /** In millionths. */
  readonly spent: number;
  readonly calls: number;
  /** The last call, unless it was removed. The values of `by` aren't stored, so only this says whose total it is. */
  readonly lastCall?: RequestState | undefined;
}

const MAX_TOTALS = 5;

/** Returns the totals of a budget that are closest to its limit, in the period that ends at a time. */
export async function listSpending(db: Kysely<Tables>, spender: Spender, limit: BudgetLimit): Promise<Spending[]> {
  const [owner, key, start] = [getOwner(spender, limit), toBudgetKey(limit.name), getPeriodStart(spender, limit)];
  const from = await findPredecessor(
    db,
    { owner, key, start, peers: limit.peers ?? [] },
    await listKnownBudgets(db, [owner]),
  );
  const uses = sql`select draft_id, part, amount, used_at from budget_uses where agent = ${owner} and budget = ${key}
    ${from === undefined ? sql`` : sql`union all ${selectInherited({ owner, key }, from)}`}`;
  // Times have one length, so the largest text ends with the id of the last call.
  const { rows } = await sql<{ spent: number | string; calls: number | string; last: string }>`
    select sum(amount) as spent, count(*) as calls, max(used_at || draft_id) as last from (${uses}) as uses
    where used_at > ${start} group by part order by spent desc, last desc limit ${MAX_TOTALS}`.execute(db);
  return Promise.all(
    rows.map(async ({ spent, calls, last }) => ({
      spent: Number(spent),
      calls: Number(calls),
      lastCall: await readRequest(db, last.slice(start.length)),
    })),
  );
}

async function readRequest(db: Kysely<Tables>, id: string): Promise<RequestState | undefined> {
  const row = await db.selectFrom('requests').select('state').where('id', '=', id).executeTakeFirst();
  return row && (JSON.parse(row.state) as RequestState);
}
