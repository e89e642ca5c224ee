import { expect, it } from 'vitest';
import { createMandate } from '../../../src/client.ts';
import { getStoreLocation } from '../../../src/config/config.ts';
import { digestOf } from '../../../src/contract/canonical.ts';
import { REMOVED } from '../../../src/policy/retention.ts';
import { openDatabase } from '../../../src/store/open.ts';
import { describeOnEachDatabase } from '../../support/databases.ts';
import { findColumns, pruneContent } from '../../support/erasure.ts';
import { tokenFor } from '../../support/tokens.ts';
import { payExpenses, revoke } from '../../workflows/plan/offboarding.ts';
import { AuditedOffboarding, finish, listRows } from './world.ts';

const IBAN = 'DE02 1203 0000 0000 2020 51';

describeOnEachDatabase('a signed exact plan', (fresh) => {
  it('keeps its content as long as its steps, and passes verification before and after', async () => {
    const world = new AuditedOffboarding();
    await world.openWithProofs((await fresh()).location);
    const database = await openDatabase(getStoreLocation(world.mandate.config));
    try {
      const { mandate } = world;
      const find = async (text: string) =>
        // Only delivered notifications are pruned.
        (await findColumns(mandate, text)).filter((column) => !column.startsWith('notices.'));
      const verified = { ok: true, signatures: { valid: 1 }, report: { rows: 3 } };

      // This plan's request is never opened.
      const abandoned = await world.start();
      await (await abandoned.next()).step(payExpenses('optician', 10));
      await mandate.client.workflow.getHandle(abandoned.agentId).cancel();
      await abandoned.result();

      const run = await world.start();
      const planned = await (
        await run.next()
      ).step(payExpenses('dentist', 40), payExpenses('optician', 50), revoke('Broken'));
      await pruneContent(mandate);
      planned.finish();
      const planId = await run.request();
      await pruneContent(mandate);
      await world.approve(planId, { edits: { skip: [2] } });
      await finish(run);
      expect(await run.effects()).toEqual(['Pay expense claim dentist']);
      expect(await mandate.verifyLedger()).toMatchObject({ ...verified, report: { unchecked: [] } });
      expect(await mandate.store.searchLedger({ person: 'ana', type: 'effect.claimed', limit: 9 })).toHaveLength(2);

      // As if an operator had reconciled the payment a month after the run.
      const settledAt = new Date(Date.now() + 30 * 86_400_000).toISOString();
      await database.write((tx) =>
        tx.updateTable('effect_claims').set({ settledAt }).where('kind', '=', 'pay_expenses').execute(),
      );
      await pruneContent(mandate);
      expect((await listRows(world, run)).map(({ title }) => title === REMOVED)).toEqual([false, false, true]);
      expect(await mandate.verifyLedger()).toMatchObject(verified);

      await pruneContent(mandate, { days: 431 });
      for (const fact of [IBAN, digestOf({ account: { iban: IBAN } })]) expect(await find(fact)).toEqual([]);
      for (const text of ['optician', 'Pay expense claim', 'The plan stopped']) expect(await find(text)).toEqual([]);
      expect(await mandate.verifyLedger()).toMatchObject({ ...verified, signatures: { unchecked: { erased: 1 } } });
      const ana = createMandate(mandate.client, { token: await tokenFor(mandate.store, 'ana') });
      expect(await ana.askAgain(planId, {})).toMatchObject({ outcome: 'accepted' });
    } finally {
      await database.close();
      await world.close();
    }
  });
});
