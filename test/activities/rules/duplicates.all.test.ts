import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { anInvoice, openPayables, PAYABLES_RULES } from '../../support/payables.ts';

const INVOICE = { invoice: 'R-17', amount: 90 };

describe('a key', () => {
  it("lets one action run in all runs, for an unlisted kind too, and reveals nothing of another run's", async () => {
    const { pay, listKinds } = await openPayables({ kind: { undo: 'yes' } });
    listKinds([]);
    const first = await pay(INVOICE, { approval: 'none' });
    const second = await pay({ ...INVOICE, amount: 91 }, { approval: 'none', agent: 'other' });

    expect(second).toMatchObject({ status: 'rejected', errorCause: { code: 'key_used' } });
    expect(JSON.stringify(second)).not.toMatch(new RegExp(`${first.draftId}|${first.run}|T-77`));
  });

  it('is freed by a failure, and held by an unknown outcome or an open request', async () => {
    const { pay, bank } = await openPayables();
    bank.results.push(
      () => ({ failed: 'account closed' }),
      () => {
        throw new Error('no answer');
      },
    );
    await pay(INVOICE);
    await pay({ invoice: 'R-18', amount: 900 });

    expect(await pay(INVOICE)).toMatchObject({ status: 'needs_reconciliation' });
    expect(await pay(INVOICE)).toMatchObject({ errorCause: { code: 'key_held' } });
    expect(await pay({ invoice: 'R-18', amount: 9 })).toMatchObject({ errorCause: { code: 'key_held' } });
  });

  it('follows an edit, which releases the old one', async () => {
    const { pay, approve, bank } = await openPayables();
    await approve(await pay({ invoice: 'R-71', amount: 900 }), 'lea', { invoice: 'R-17' });
    const again = await approve(await pay({ invoice: 'R-1', amount: 901 }), 'lea', { invoice: 'R-17' });
    await pay(INVOICE);
    await pay({ invoice: 'R-71', amount: 71 });

    expect(again).toMatchObject({ errorCause: { code: 'key_used' } });
    expect(bank.paid).toEqual([900, 71]);
  });

  it('must not be missing', async () => {
    const { pay } = await openPayables({ kind: { key: () => undefined } });

    expect(await pay(INVOICE)).toMatchObject({ status: 'rejected', error: expect.stringContaining('key must return') });
  });
});

describe('without a key', () => {
  const RUN = { run: 'may' };
  const open = (kind = {}) => openPayables({ kind: { key: undefined, ...kind } });

  it.each([{}, { memo: 'reworded' }, { vendor: 'ACME' }])('a repeat in the run needs approval: %j', async (change) => {
    const { pay, approve, readRequest, bank } = await open();
    await pay(INVOICE, RUN);
    const repeat = await pay({ ...INVOICE, ...change }, RUN);
    expect(await readRequest(repeat)).toMatchObject({ warningCode: 'similar_action', approvers: ['lea'] });

    await approve(repeat, 'lea');
    await pay(INVOICE, { run: 'june' });
    expect(bank.paid).toEqual([90, 90, 90]);
  });

  it("a generated default doesn't hide a repeat", async () => {
    const line = z.object({ id: z.number().default(Math.random) });
    const payload = z.object({ invoice: z.string(), amount: z.number(), lines: z.array(line), ...line.shape });
    const { pay } = await open({ payload });
    await pay({ ...INVOICE, lines: [{}] }, RUN);

    expect(await pay({ ...INVOICE, lines: [{}] }, RUN)).toMatchObject({ status: 'pending' });
  });

  it("spelling out a default doesn't hide a repeat", async () => {
    const payload = z.object({ invoice: z.string(), amount: z.number(), currency: z.string().default('EUR') });
    const { pay } = await open({ payload });
    await pay(INVOICE, RUN);

    expect(await pay({ ...INVOICE, currency: 'EUR' }, RUN)).toMatchObject({ status: 'pending' });
  });

  it('a repeatable kind repeats', async () => {
    const { pay } = await open({ repeatable: true });
    await pay(INVOICE, RUN);

    expect(await pay(INVOICE, RUN)).toMatchObject({ status: 'completed' });
  });

  it.each([
    ['lea', 'completed'],
    ['fay', 'cancelled'],
  ])('the unwarned first request only runs too if the same person approves both: %s', async (by, status) => {
    const { pay, approve, writeRules } = await open();
    writeRules('approvers: [lea, fay]');
    const first = await pay(INVOICE, RUN);
    await approve(await pay({ ...INVOICE, memo: 'again' }, RUN), 'lea');

    expect(await approve(first, by)).toMatchObject({ status });
  });
});

it.each([
  [{}, 'rejected'],
  [{ key: undefined }, 'pending'],
])('runs one of two copies that were opened at the same moment: %o', async (kind, status) => {
  const { desk, proceed, bank } = await openPayables({ kind });
  const requests = [anInvoice(INVOICE, { run: 'may' }), anInvoice(INVOICE, { run: 'may' })];
  const { listDuplicates } = desk.store.claims;
  desk.store.claims.listDuplicates = async () => [];
  for (const request of requests) await desk.propose(request);
  desk.store.claims.listDuplicates = listDuplicates;
  const outcomes = await Promise.all(requests.map(proceed));

  expect(outcomes.map((each) => each.status).sort()).toEqual(['completed', status]);
  expect(bank.paid).toEqual([90]);
});

it.each([{}, { key: undefined }])('asks about a rejected action that was reworded to be allowed: %o', async (kind) => {
  const rules = "version: 2\napprovers: [lea]\nallow: [{ tool: pay_invoice, when: input.memo != 'urgent' }]";
  const { desk, pay } = await openPayables({ kind, rules });
  const { draftId } = await pay({ ...INVOICE, memo: 'urgent' }, { run: 'may' });
  await desk.tell(draftId, 'reject', { by: 'lea', reason: 'Never pay this' });

  expect(await pay({ ...INVOICE, memo: 'due today' }, { run: 'may' })).toMatchObject({ status: 'pending' });
});

it('asks about the key that a rejected action had before an edit', async () => {
  const { desk, pay, approve, readRequest } = await openPayables({
    rules: PAYABLES_RULES.replace('approvers: [fay]', 'approvers: [fay], editable: [invoice]'),
  });
  const first = await pay({ ...INVOICE, amount: 20_000 }, { run: 'may' });
  await approve(first, 'lea', { invoice: 'R-18' });
  const { digest, action } = (await readRequest(first))!;
  await desk.tell(first.draftId, 'reject', { by: 'fay', reason: 'No', digest });

  expect(action.payload).toMatchObject({ invoice: 'R-18' });
  expect(await pay(INVOICE, { run: 'may' })).toMatchObject({ status: 'pending' });
});
