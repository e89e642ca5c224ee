import { expect, it } from 'vitest';
import { z } from 'zod';
import { digestOf } from '../../../src/contract/canonical.ts';
import { auditDatabase } from '../../../src/server/record/audit.ts';
import { describeOnEachDatabase } from '../../support/databases.ts';
import { findColumnsAt, IBAN, pruneContent } from '../../support/erasure.ts';
import { openPayables } from '../../support/payables.ts';

describeOnEachDatabase('retention', (fresh) => {
  it('erases what the rules read and said about an action, whose key stays used', async () => {
    const { location } = await fresh();
    const payload = z.object({ invoice: z.string(), amount: z.number(), memo: z.string().toUpperCase() });
    const { desk, bank, pay, approve } = await openPayables({ location, kind: { payload } });
    bank.vendor.iban = IBAN;
    const memo = 'for the dentist';
    await pay({ invoice: 'R-17', amount: 90, memo });
    await approve(await pay({ amount: 900, memo }), 'lea');
    await pay({ vendor: 'shady', amount: 1, memo });

    await pruneContent(desk);

    const find = async (text: string) =>
      // No worker delivers notifications here, and only delivered ones are pruned.
      (await findColumnsAt(location, text)).filter((column) => !column.startsWith('notices.'));
    expect(await findColumnsAt(location, IBAN)).toEqual([]);
    expect(await findColumnsAt(location, digestOf({ vendor: bank.vendor }))).toEqual([]);
    expect(await find(memo.toUpperCase())).toEqual([]);
    expect(await find('the vendor is blocked')).toEqual(['rule_versions.text']);
    expect(await auditDatabase(desk.store)).toMatchObject({ ok: true });
    expect(await pay({ invoice: 'R-17', amount: 90, memo })).toMatchObject({ errorCause: { code: 'key_used' } });
  });

  it('erases facts whose action was never stored, and keeps those of an open one', async () => {
    const { location } = await fresh();
    const { desk, pay } = await openPayables({ location });
    const { draftId } = await pay({ amount: 900 });
    await desk.store.callLog.offerFacts('never-opened', { iban: IBAN });
    await desk.store.callLog.offerFacts(draftId, { iban: 'still needed' });

    await pruneContent(desk);

    expect(await findColumnsAt(location, IBAN)).toEqual([]);
    expect(await findColumnsAt(location, 'still needed')).toEqual(['call_facts.content']);
  });
});
