import { sql } from 'kysely';
import { expect, it } from 'vitest';
import { createEmptyChanges } from '../../../src/policy/approval/request-state.ts';
import { NO_ANSWER } from '../../../src/store/approval/requests.ts';
import { openDatabase } from '../../../src/store/open.ts';
import { describeOnEachDatabase, describeOnPostgresql } from '../../support/databases.ts';
import { anInvoice, openPayables } from '../../support/payables.ts';
import { until } from '../../support/until.ts';
import type { Desk } from '../../support/desk.ts';

/** Holds each executor just before its claim, until all have got there. */
async function claimTogether(desk: Desk, ids: readonly string[]): Promise<void> {
  const waiting: (() => void)[] = [];
  const report = () =>
    new Promise<void>((resolve) => {
      if (waiting.push(resolve) >= ids.length) for (const release of waiting) release();
    });
  await Promise.all(ids.map((id) => desk.carryOut(id, { report })));
}

async function proposeMany(desk: Desk, count: number, amount: number): Promise<string[]> {
  const requests = Array.from({ length: count }, () => anInvoice({ amount }));
  for (const request of requests) await desk.propose(request);
  return requests.map(({ draftId }) => draftId);
}

describeOnEachDatabase('actions that race', (fresh) => {
  it('for one key run once', async () => {
    const { desk, bank } = await openPayables({ location: (await fresh()).location });
    const ids = await proposeMany(desk, 16, 900);
    for (const id of ids) {
      const { digest } = await desk.outcome(id);
      await desk.tell(id, 'approve', { by: 'lea', digest, edits: { invoice: 'R-17' } });
    }

    await claimTogether(desk, ids);

    expect(bank.paid).toEqual([900]);
  });

  it.each([0, 3])('for one budget use exactly all of it, with %i refunds among them', async (failures) => {
    const { desk, bank, proceed, pay } = await openPayables({ location: (await fresh()).location });
    bank.results.push(...Array.from({ length: failures }, () => () => ({ failed: 'account closed' })));
    const ids = await proposeMany(desk, 16, 200);

    await claimTogether(desk, ids);
    for (const draftId of ids) await proceed({ draftId });
    await pay({ amount: 1 });

    expect(bank.paid).toEqual([200, 200, 200, 200, 200]);
  });
});

const LOCKS = 'select 1 from pg_locks join pg_database on oid = database where datname = current_database()';
const IS_LEDGER_LOCK = "locktype = 'advisory' and mode = 'ExclusiveLock'";

// A transaction that waited for another lock while it held the ledger's could deadlock with any other.
describeOnPostgresql("the ledger's lock", (fresh) => {
  it.each(['action_keys', 'call_facts'])('is free while a refund waits for %s', async (table) => {
    const fixture = await fresh();
    const { location } = fixture;
    const { desk, pay } = await openPayables({ location });
    const { draftId: id } = await pay({ amount: 1 });
    const { state } = (await desk.store.requests.get(id))!;
    const draft = { ...state.draft!, key: 'another', status: 'completed_with_error' } as const;
    const changes = createEmptyChanges();
    changes.judged.push({ facts: { requestId: id, time: new Date().toISOString(), context: {}, read: [] } });
    const database = await openDatabase(location);

    const { refund, ledgerLocks } = await database.write(async (tx) => {
      await sql`lock table ${sql.id(table)} in exclusive mode`.execute(tx);
      const saving = desk.store.requests.updateRequest({ id, call: 'refund', nowMs: Date.now() }, () => ({
        ...NO_ANSWER,
        state: { ...state, draft },
        changes,
      }));
      await until('the refund waiting', async () => (await fixture.query(`${LOCKS} and not granted`)).length > 0);
      return { refund: saving, ledgerLocks: await fixture.query(`${LOCKS} and ${IS_LEDGER_LOCK}`) };
    });
    await refund;
    await database.close();

    expect(ledgerLocks).toEqual([]);
    expect(await desk.store.budgets.listCharges(id)).toEqual([]);
  });
});
