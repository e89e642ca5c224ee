import { expect, it, onTestFinished } from 'vitest';
import type { JsonObject } from '../../src/contract/json.ts';
import { measureBudgets, type BudgetUses } from '../../src/judge/budget.ts';
import { evaluateCondition } from '../../src/judge/conditions.ts';
import { parseCodingAgentRules } from '../../src/rules/file.ts';
import { listSpending } from '../../src/store/call/budget-spending.ts';
import { createBudgetQueries, readTallies, refundBudget, useBudgets } from '../../src/store/call/budgets.ts';
import { migrate } from '../../src/store/database/migrate.ts';
import { MIGRATIONS } from '../../src/store/database/migrations.ts';
import { openDatabase } from '../../src/store/open.ts';
import { describeOnEachDatabase } from '../support/databases.ts';
import { withVersion } from '../support/with-version.ts';

const START_MS = Date.parse('2020-01-01T00:00:00Z');

const line = (when: string, more = '', tool = 'pay'): string =>
  `{ tool: '${tool}', when: 'input.is != "${when}"', budget: { sum: input.amount, max: 1000, per: 1h${more} } }`;
const [EUROS, EUROS_2, EUROS_3] = [line('euros'), line('euros 2'), line('euros 3')];
const [DOLLARS, DOLLARS_2] = [line('dollars'), line('dollars 2')];
const BY_USER = line('euros', ', by: input.user');

/** Returns the uses of a call under the first line of a file. */
function measure(file: readonly string[], input: JsonObject, project?: string): BudgetUses {
  const { lines } = parseCodingAgentRules('rules.yaml', withVersion(`allow: [${file.join(', ')}]`));
  const uses = measureBudgets(lines.slice(0, 1), { tool: 'pay', input }, evaluateCondition, lines) as BudgetUses;
  return uses.map((use) => (project === undefined ? use : { ...use, project }));
}

describeOnEachDatabase('the spending of a budget', (fresh) => {
  async function open(migrations = MIGRATIONS) {
    const database = await openDatabase((await fresh({ isEmpty: true })).location);
    onTestFinished(() => database.close());
    await migrate(database, migrations);
    let count = 0;
    /** Spends an amount, and returns what was spent before. */
    async function pay(
      file: readonly string[],
      amount: number,
      { agent = 'support', user = 'ana', project = '' } = {},
    ) {
      const charges = await createBudgetQueries(database).toCharges(
        measure(file, { amount, user }, project || undefined),
      );
      const claim = { draftId: `call-${(count += 1)}`, agent, time: new Date(START_MS + count * 1_000).toISOString() };
      return database.write(async (tx) => {
        const tallies = await readTallies(tx, claim, charges);
        await useBudgets(tx, claim, tallies);
        return tallies[0]!.spent / 1e6;
      });
    }
    return { database, pay };
  }

  it('stays through a series of edits and their reversal, and is refunded from the heir', async () => {
    const { database, pay } = await open();
    const spent = [await pay([EUROS], 60), await pay([EUROS_2], 30), await pay([EUROS_3], 5), await pay([EUROS], 1)];
    await database.write((tx) => refundBudget(database, tx, 'call-2'));

    expect([...spent, await pay([EUROS], 0)]).toEqual([0, 60, 90, 95, 66]);
  });

  it('stays apart for two lines of one tool, also when each is edited or removed', async () => {
    const { pay } = await open();
    await pay([EUROS, DOLLARS], 400);

    expect(await pay([DOLLARS, EUROS], 10)).toBe(0);
    expect(await pay([EUROS_2, DOLLARS], 1)).toBe(400);
    expect(await pay([DOLLARS_2, EUROS_2], 1)).toBe(10);
    await pay([EUROS_2, DOLLARS_2], 1);
    expect(await pay([DOLLARS_2], 0)).toBe(11);
  });

  it('is the largest for each line if several were edited at once', async () => {
    const { pay } = await open();
    await pay([EUROS, DOLLARS], 400);
    await pay([DOLLARS, EUROS], 10);

    expect(await pay([DOLLARS_2, EUROS_2], 1)).toBe(400);
    expect(await pay([EUROS_2, DOLLARS_2], 1)).toBe(400);
  });

  it("passes to a wider pattern, but not to another tool's line or to another agent", async () => {
    const { pay } = await open();
    await pay([EUROS], 60);

    expect(await pay([line('euros', '', 'mail')], 1)).toBe(0);
    expect(await pay([EUROS_2], 1, { agent: 'billing' })).toBe(0);
    expect(await pay([line('euros', '', 'credit|pay')], 1)).toBe(60);
  });

  it('has a total for each value of "by", which is stored as a keyed digest', async () => {
    const [{ database, pay }, other] = [await open(), await open()];
    const edited = line('euros 2', ', by: input.user');
    await pay([BY_USER], 80, { user: 'ana@example.com' });
    await other.pay([BY_USER], 80, { user: 'ana@example.com' });
    const read = async (from: typeof database): Promise<string> =>
      JSON.stringify(await from.read((db) => db.selectFrom('budget_uses').selectAll().execute()));

    expect(await read(database)).not.toContain('example.com');
    expect(await read(database)).not.toBe(await read(other.database));
    expect(await pay([BY_USER], 7, { user: 'ben' })).toBe(0);
    const spender = { agent: 'support', time: new Date(START_MS + 60_000).toISOString() };
    const [limit] = measure([edited], { amount: 0, user: 'any' });
    expect(await database.read((db) => listSpending(db, spender, limit!))).toEqual([
      { spent: 80e6, calls: 1 },
      { spent: 7e6, calls: 1 },
    ]);
    expect(await pay([edited], 1, { user: ' Ana@example.com' })).toBe(80);
    expect(await pay([edited], 1, { user: 'ben' })).toBe(7);
    expect(await pay([EUROS], 1)).toBe(89);
  });

  it('includes what format 4 has spent, for its agent and for each client of a project', async () => {
    const { database, pay } = await open(
      Object.fromEntries(Object.entries(MIGRATIONS).filter(([name]) => name < '004')),
    );
    const used = {
      budget: 'tool pay when input . is ! = "euros" : input . amount',
      usedAt: new Date(START_MS).toISOString(),
    };
    const rows = [
      { ...used, draftId: 'first', agent: 'claude', amount: 30e6 },
      { ...used, draftId: 'second', agent: 'codex', amount: 40e6 },
    ];
    await database.write((tx) =>
      tx
        .insertInto('budget_uses')
        .values(rows as never)
        .execute(),
    );
    await migrate(database);

    expect(await pay([EUROS, DOLLARS], 1, { agent: 'claude' })).toBe(30);
    expect(await pay([EUROS_2], 1, { agent: 'codex' })).toBe(40);
    expect(await pay([EUROS, DOLLARS], 5, { agent: 'gemini', project: '/shop' })).toBe(70);
    expect(await pay([EUROS, DOLLARS], 5, { agent: 'claude', project: '/shop' })).toBe(75);
    expect(await pay([DOLLARS, EUROS], 5, { agent: 'claude', project: '/shop' })).toBe(0);
    expect(await pay([EUROS], 5, { agent: 'claude', project: '/blog' })).toBe(70);
  });
});
