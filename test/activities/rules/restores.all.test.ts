import { describe, expect, it } from 'vitest';
import { openDatabase } from '../../../src/store/open.ts';
import { holdOpenWork } from '../../../src/store/operations/hold-open-work.ts';
import { backUp } from '../../support/backup.ts';
import type { Desk } from '../../support/desk.ts';
import { openGap, resumeEverything } from '../../support/gap.ts';
import { anInvoice, openPayables } from '../../support/payables.ts';

const INVOICE = { invoice: 'R-17', amount: 400 };
const DID_NOT_HAPPEN = { by: 'olga', outcome: 'did_not_happen' };

/** Treats the database as a restored backup, without a gap. */
async function holdAll({ file, store }: Desk): Promise<void> {
  const database = await openDatabase({ file });
  await holdOpenWork(database, '2020-03-01T10:00:00.000Z', 'olga');
  await database.close();
  await store.gaps.settleLoss((await store.gaps.getLoss())!, undefined);
  await resumeEverything(store);
}

async function propose(desk: Desk, invoice = INVOICE): Promise<string> {
  const request = anInvoice(invoice);
  await desk.propose(request);
  return request.draftId;
}

describe('an action that a restore holds', () => {
  it("holds its key at another action's claim", async () => {
    const { desk, pay, approve } = await openPayables();
    await propose(desk);
    await holdAll(desk);

    const other = await approve(await pay({ amount: 900 }), 'lea', { invoice: 'R-17' });

    expect(other).toMatchObject({ status: 'rejected', errorCause: { code: 'key_held' } });
  });

  it.each(['an operator', 'a lookup'])('uses its key and its budget if %s finds that it happened', async (finder) => {
    const { desk, pay, bank } = await openPayables({ kind: { lookUp: async () => ({ happened: {} }) } });
    const id = await propose(desk);
    await holdAll(desk);

    await (finder === 'a lookup' ? desk.carryOut(id) : desk.reconcile(id, { by: 'olga', outcome: 'happened' }));
    for (const invoice of [INVOICE, { amount: 500 }, { amount: 101 }, { amount: 100 }]) await pay(invoice);

    expect(bank.paid).toEqual([500, 100]);
  });

  it.each([
    { when: 'before', outcome: 'happened', paid: [1] },
    { when: 'after', outcome: 'happened', paid: [] },
    { when: 'after', outcome: 'did_not_happen', paid: [900, 1] },
  ])('uses each key with which it may have run: edited $when the backup, $outcome', async ({ when, outcome, paid }) => {
    const { desk, pay, bank } = await openPayables();
    const { draftId, digest } = await pay({ invoice: 'old', amount: 900 });
    if (when === 'after') await holdAll(desk);
    await desk.tell(draftId, 'approve', { by: 'lea', digest, edits: { invoice: 'new' } });
    if (when === 'before') await holdAll(desk);

    await desk.reconcile(draftId, { by: 'olga', outcome });
    await desk.goOn(draftId);
    await pay({ invoice: 'old', amount: 1 });
    await pay({ invoice: 'new', amount: 2 });

    expect(bank.paid).toEqual(paid);
  });

  it('passes its hold to the next action with its key if it ends unconfirmed', async () => {
    const { desk, pay, proceed, bank } = await openPayables();
    const id = await propose(desk);
    await holdAll(desk);
    await desk.tell(id, 'cancel');

    const next = await pay(INVOICE);
    expect(next).toMatchObject({ status: 'approved', errorCause: { code: 'restored' } });
    await desk.reconcile(next.draftId, DID_NOT_HAPPEN);
    await proceed(next);

    expect(bank.paid).toEqual([400]);
  });
});

it.each([
  { result: { happened: {} }, paid: [400, 500] },
  { result: { failed: 'account closed' }, paid: [1, 500, 499] },
])('an executor restores the key, charges and facts of its claim: $paid', async ({ result, paid }) => {
  const { desk, pay, bank } = await openPayables();
  await pay({ vendor: 'shady', amount: 1 });
  const backup = backUp(desk.file);
  bank.results.push(() => {
    backup.restore();
    return result;
  });
  const { draftId } = await pay(INVOICE);
  await holdAll(desk);

  for (const invoice of [{ ...INVOICE, amount: 1 }, { amount: 500 }, { amount: 499 }]) await pay(invoice);

  expect(bank.paid).toEqual(paid);
  expect(await desk.store.callLog.getFacts(draftId)).toMatchObject({ context: { vendor: bank.vendor } });
});

it('an executor that dies before its claim is copied starts nothing, and an operator frees key and budget', async () => {
  const { desk, pay, bank } = await openPayables();
  const id = await propose(desk);
  await new Promise<void>((die) => void desk.carryOut(id, { copyClaim: () => new Promise(() => die()) }));
  await desk.lookUp(id);

  expect(await pay(INVOICE)).toMatchObject({ errorCause: { code: 'key_held' } });
  await desk.reconcile(id, DID_NOT_HAPPEN);
  for (const invoice of [INVOICE, { amount: 500 }]) await pay(invoice);

  expect(bank.paid).toEqual([400, 500]);
});

it("during a gap, allowed actions go to the rules' approvers, even if they were allowed before it", async () => {
  const { desk, pay, proceed, readRequest } = await openPayables();
  const draftId = await propose(desk);
  await openGap(desk.store);

  for (const action of [await proceed({ draftId }), await pay({ amount: 1 })])
    expect(await readRequest(action)).toMatchObject({ status: 'pending', warningCode: 'gap', approvers: ['lea'] });
});
