import { sql, type Kysely, type RawBuilder, type Transaction } from 'kysely';
import { listPredecessors, type KnownBudget } from '../../judge/budget-heir.ts';
import { isSplitBudget } from '../../judge/budget-name.ts';
import { send } from '../database/pipeline.ts';
import type { Tables } from '../database/tables.ts';
import { ANY_PROJECT, type Account } from './budget-owner.ts';

interface OwnedBudget extends KnownBudget {
  readonly owner: string;
}

/** What an edited line takes over from the line that it replaces. */
export interface Inheritance {
  readonly from: OwnedBudget;
  /** What that adds to the account. */
  readonly amount: number;
}

/** Returns the budgets that owners have used, and those that they can inherit from. */
export async function listKnownBudgets(db: Kysely<Tables>, owners: readonly string[]): Promise<OwnedBudget[]> {
  const all = new Set(owners.flatMap((owner) => (owner.startsWith(ANY_PROJECT) ? [owner, ANY_PROJECT] : owner)));
  const rows = await db
    .selectFrom('budgets')
    .selectAll()
    .where('agent', 'in', [...all])
    .execute();
  return rows.map(({ agent, budget, usedAt, peers, heirs }) => ({
    owner: agent,
    key: budget,
    usedAt,
    peers: splitDigests(peers),
    heirs: splitDigests(heirs),
  }));
}

export function splitDigests(digests: string): string[] {
  return digests.match(/\S+/g) ?? [];
}

/** Returns the budget whose spending an account has yet to inherit. Of several, it is the one that has spent most. */
export async function findPredecessor(
  db: Kysely<Tables>,
  { owner, key, start, peers }: Omit<Account, 'part'>,
  known: readonly OwnedBudget[],
): Promise<OwnedBudget | undefined> {
  const own = known.filter((each) => each.owner === owner);
  const shared = owner.startsWith(ANY_PROJECT) ? known.filter((each) => each.owner === ANY_PROJECT) : [];
  const usedAt = own.find((each) => each.key === key)?.usedAt ?? '';
  const edited = peers.length === 0 ? [] : listPredecessors({ key, usedAt, peers }, [...own, ...shared]);
  const same = shared.filter((each) => each.key === key && each.usedAt > usedAt);
  const candidates = same.length === 0 ? edited : [...same, ...edited.filter((each) => each.owner === owner)];
  if (candidates.length < 2) return candidates[0];
  const sums = await Promise.all(
    candidates.map((each) =>
      sum(
        db,
        sql`select amount from budget_uses
      where agent = ${each.owner} and budget = ${each.key} and used_at > ${start}`,
      ),
    ),
  );
  return candidates[sums.indexOf(Math.max(...sums))];
}

export async function findInheritance(
  db: Kysely<Tables>,
  account: Account,
  known: readonly OwnedBudget[],
): Promise<Inheritance | undefined> {
  const from = await findPredecessor(db, account, known);
  if (from === undefined) return undefined;
  const inPeriod = sql`select amount from (${selectInherited(account, from)}) as inherited
    where part = ${account.part} and used_at > ${account.start}`;
  return { from, amount: await sum(db, inPeriod) };
}

/** Selects the uses of a predecessor that a budget lacks, as they count there. */
export function selectInherited(
  { owner, key }: Pick<Account, 'owner' | 'key'>,
  from: OwnedBudget,
): RawBuilder<unknown> {
  return sql`select draft_id, ${sql.raw(isSplitBudget(key) ? 'part' : "'' as part")}, amount, used_at
    from budget_uses as earlier where agent = ${from.owner} and budget = ${from.key} and not exists (
      select 1 from budget_uses where draft_id = earlier.draft_id and agent = ${owner} and budget = ${key})`;
}

/** Copies the uses, because a line that is split in two passes them on twice. */
export async function saveInheritance(tx: Transaction<Tables>, account: Account, { from }: Inheritance): Promise<void> {
  const { owner, key, peers } = account;
  await send(
    tx,
    sql`insert into budget_uses (agent, budget, draft_id, part, amount, used_at)
      select ${owner}, ${key}, draft_id, part, amount, used_at from (${selectInherited(account, from)}) as inherited`,
  );
  await send(tx, tx.deleteFrom('budget_totals').where('agent', '=', owner).where('budget', '=', key));
  const heirs = peers.filter((each) => !from.peers.includes(each)).join(' ');
  await send(tx, tx.updateTable('budgets').set({ heirs }).where('agent', '=', owner).where('budget', '=', from.key));
}

async function sum(db: Kysely<Tables>, amounts: RawBuilder<unknown>): Promise<number> {
  const query = sql<{ spent: number | string }>`select coalesce(sum(amount), 0) as spent from (${amounts}) as amounts`;
  return Number((await query.execute(db)).rows[0]?.spent);
}
