import { createHmac } from 'node:crypto';
import { sql, type Kysely, type Transaction } from 'kysely';
import { toBudgetKey } from '../../judge/budget-name.ts';
import type { BudgetLimit, BudgetUses } from '../../judge/budget.ts';
import type { Database } from '../database/database.ts';
import { send } from '../database/pipeline.ts';
import type { Tables } from '../database/tables.ts';
import { findInheritance, listKnownBudgets, saveInheritance, splitDigests, type Inheritance } from './budget-heirs.ts';
import { ANY_PROJECT, getOwner, getPeriodStart, type Account, type Spender } from './budget-owner.ts';
import { listSpending, type Spending } from './budget-spending.ts';

// A total is the sum of a budget's uses after its `since`. Only a transaction with the ledger's lock changes either.

/** The use of a budget in the form that may be stored, also in Temporal. */
export interface Charge extends BudgetLimit {
  readonly amount: number;
  /** The keyed digest of the value of `by`. */
  readonly part?: string;
  readonly by?: never;
}

/** A charge, and what its budget has spent before it. */
export interface BudgetTotal {
  readonly charge: Charge;
  readonly account: Account;
  readonly spent: number;
  readonly inheritance?: Inheritance | undefined;
}

// Sorts after every time.
const NEVER = '9999-12-31T23:59:59.999Z';

export function createBudgetQueries(database: Database) {
  let secret: string | undefined;

  async function digest(value: string): Promise<string> {
    secret ??= await database.read(async (db) => {
      const query = db.selectFrom('channel_secrets').select('secret').where('name', '=', 'budgets');
      return (await query.executeTakeFirstOrThrow()).secret;
    });
    return createHmac('sha256', secret).update(value).digest('base64url').slice(0, 22);
  }

  return {
    /** Replaces the values of `by`, which can be private facts and are easy to guess from a plain digest. */
    toCharges: (uses: BudgetUses): Promise<Charge[]> =>
      Promise.all(uses.map(async ({ by, ...use }) => (by === undefined ? use : { ...use, part: await digest(by) }))),

    /** Returns the first budget that has no room for its charge now. */
    findExceeded: async (agent: string, charges: readonly Charge[]): Promise<Charge | undefined> =>
      findExceededCharge(
        await database.read((db) => readTallies(db, { agent, time: new Date().toISOString() }, charges)),
      ),

    /** Returns what a claim has taken, with as much of each budget as a restore needs. */
    listCharges: (draftId: string): Promise<Charge[]> => database.read((db) => readCharges(db, draftId)),

    listSpending: (agent: string, limit: BudgetLimit): Promise<Spending[]> =>
      database.read((db) => listSpending(db, { agent, time: new Date().toISOString() }, limit)),
  };
}

async function readCharges(db: Kysely<Tables>, draftId: string): Promise<Charge[]> {
  const rows = await db
    .selectFrom('budget_uses')
    .innerJoin('budgets', (join) =>
      join.onRef('budgets.agent', '=', 'budget_uses.agent').onRef('budgets.budget', '=', 'budget_uses.budget'),
    )
    .select(['budgets.agent', 'budgets.budget', 'part', 'amount', 'peers'])
    .where('draftId', '=', draftId)
    .execute();
  return rows.map(({ agent, budget: name, part, amount, peers }) => ({
    name,
    part,
    amount,
    peers: splitDigests(peers),
    max: amount,
    seconds: 1,
    text: '',
    ...(agent.startsWith(ANY_PROJECT) && { project: agent.slice(ANY_PROJECT.length) }),
  }));
}

export function findExceededCharge(tallies: readonly BudgetTotal[]): Charge | undefined {
  return tallies.find(({ charge, spent }) => spent + charge.amount > charge.max)?.charge;
}

/** Returns what each budget has spent in the period before a time, with what it inherits. Changes nothing. */
export async function readTallies(
  db: Kysely<Tables>,
  spender: Spender,
  charges: readonly Charge[],
): Promise<BudgetTotal[]> {
  if (charges.length === 0) return [];
  const owners = charges.map((charge) => getOwner(spender, charge));
  const listed = listKnownBudgets(db, owners);
  return Promise.all(
    charges.map(async (charge) => {
      const owner = getOwner(spender, charge);
      // A hook and its team's server have a file each, and neither replaces the other's budgets.
      const peers = [...new Set(charges.flatMap((each, index) => (owners[index] === owner && each.peers) || []))];
      const start = getPeriodStart(spender, charge);
      const account = { owner, key: toBudgetKey(charge.name), part: charge.part ?? '', start, peers };
      const [known, own] = await Promise.all([listed, sumSpent(db, account)]);
      const inheritance = await findInheritance(db, account, known);
      return { charge, account, spent: own + (inheritance?.amount ?? 0), inheritance };
    }),
  );
}

/** Reads only the uses between the start of the period and the start of the total. */
async function sumSpent(db: Kysely<Tables>, { owner, key, part, start }: Account): Promise<number> {
  const ofBudget = sql`agent = ${owner} and budget = ${key} and part = ${part}`;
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

/** Saves the uses of a call. `tallies` are what `readTallies` has returned under the ledger's lock. */
export async function useBudgets(
  tx: Transaction<Tables>,
  { draftId, time }: { readonly draftId: string; readonly time: string },
  tallies: readonly BudgetTotal[],
): Promise<void> {
  // Two files can have the same line. Its limits are checked apart, but the call counts once.
  const distinct = new Map(tallies.map((each) => [JSON.stringify([each.account.owner, each.account.key]), each]));
  for (const { charge, account, spent, inheritance } of distinct.values()) {
    const { owner: agent, key: budget, part, start } = account;
    if (inheritance !== undefined) await saveInheritance(tx, account, inheritance);
    const { amount } = charge;
    await send(tx, tx.insertInto('budget_uses').values({ agent, budget, part, draftId, amount, usedAt: time }));
    const total = { since: start, spent: spent + amount };
    await send(
      tx,
      tx
        .insertInto('budget_totals')
        .values({ agent, budget, part, ...total })
        .onConflict((conflict) => conflict.columns(['agent', 'budget', 'part']).doUpdateSet(total)),
    );
    const last = { usedAt: time, peers: account.peers.join(' '), heirs: '' };
    await send(
      tx,
      tx
        .insertInto('budgets')
        .values({ agent, budget, ...last })
        .onConflict((conflict) =>
          conflict.columns(['agent', 'budget']).doUpdateSet(last).where('budgets.usedAt', '<=', time),
        ),
    );
  }
}

/** Charges for an effect whose claim was lost, even if that exceeds a budget. */
export async function restoreCharges(
  database: Database,
  tx: Transaction<Tables>,
  claim: Spender & { readonly draftId: string },
  charges: readonly Charge[],
): Promise<void> {
  if (charges.length === 0) return;
  await database.lockLedger(tx);
  await useBudgets(tx, claim, await readTallies(tx, claim, charges));
}

/** Returns the amounts of a call that had no effect to its budgets, also to those that have inherited them. */
export async function refundBudget(database: Database, tx: Transaction<Tables>, draftId: string): Promise<void> {
  await database.lockLedger(tx);
  await send(
    tx,
    sql`update budget_totals set spent = spent - used.amount from budget_uses as used
      where used.draft_id = ${draftId} and used.agent = budget_totals.agent and used.budget = budget_totals.budget
        and used.part = budget_totals.part and used.used_at > budget_totals.since`,
  );
  await send(tx, tx.deleteFrom('budget_uses').where('draftId', '=', draftId));
}
