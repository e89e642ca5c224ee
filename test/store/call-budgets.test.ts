import * as fc from 'fast-check';
import { expect, it, onTestFinished } from 'vitest';
import { readTallies, refundBudget, useBudgets } from '../../src/store/call/budgets.ts';
import { migrate } from '../../src/store/database/migrate.ts';
import { MIGRATIONS } from '../../src/store/database/migrations.ts';
import { openDatabase } from '../../src/store/open.ts';
import { describeOnEachDatabase } from '../support/databases.ts';

const START_MS = Date.parse('2020-01-01T00:00:00Z');
const STEP = fc.record({
  // Servers' clocks differ, so time also goes back.
  afterSeconds: fc.integer({ min: -3, max: 6 }),
  seconds: fc.constantFrom(10, 10, 30),
  amount: fc.nat(100),
  name: fc.constantFrom('tool pay: input.amount', 'tool mail: calls'),
  refundsBack: fc.option(fc.nat(30)),
});

describeOnEachDatabase('the total of a budget', (fresh) => {
  async function open(migrations = MIGRATIONS) {
    const database = await openDatabase((await fresh({ isEmpty: true })).location);
    onTestFinished(() => database.close());
    await migrate(database, migrations);
    return database;
  }

  it('equals the sum of its uses, through refunds and changed periods', async () => {
    const database = await open();
    const uses = new Map<number, { name: string; ms: number; amount: number }>();
    let ms = START_MS;
    await database.write(async (tx) => {
      for (const [index, step] of fc.sample(STEP, { numRuns: 200 }).entries()) {
        const { name, amount, seconds, refundsBack } = step;
        ms += step.afterSeconds * 1_000;
        if (refundsBack !== null && uses.delete(index - refundsBack))
          await refundBudget(database, tx, `use-${index - refundsBack}`);
        const claim = { draftId: `use-${index}`, agent: 'support', time: new Date(ms).toISOString() };
        const budget = { name, amount, seconds, max: 1e9, text: '' };
        const counted = [...uses.values()].filter((use) => use.name === name && use.ms > ms - seconds * 1_000);

        const tallies = await readTallies(tx, claim, [budget]);
        expect(tallies[0]?.spent, `step ${index}`).toBe(counted.reduce((sum, use) => sum + use.amount, 0));
        await useBudgets(tx, claim, tallies);
        uses.set(index, { name, ms, amount });
      }
    });
  });

  it('counts the uses of format 3 under each spelling of their line', async () => {
    const database = await open(Object.fromEntries(Object.entries(MIGRATIONS).filter(([name]) => name < '0032')));
    const time = new Date(START_MS).toISOString();
    const names = ['tool pay when input.a<5: calls', 'tool pay when (input.a < 5): calls', 'tool mail: calls'];
    const rows = names.map((budget) => ({ draftId: budget, agent: 'support', budget, amount: 7, usedAt: time }));
    await database.write((tx) =>
      tx
        .insertInto('budget_uses')
        .values(rows as never)
        .execute(),
    );
    await migrate(database);

    const budget = { name: 'tool pay when input.a < 5: calls', amount: 1, seconds: 60, max: 100, text: '' };
    expect(await database.read((db) => readTallies(db, { agent: 'support', time }, [budget]))).toMatchObject([
      { spent: 14 },
    ]);
  });
});
