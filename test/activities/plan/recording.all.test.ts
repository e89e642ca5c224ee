import { randomUUID } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { startListing } from './listing-run.ts';
import { by, invoice, openPaymentRuns } from './payment-run.ts';

const NO_KEY = { key: undefined };
const codes = ({ warnings }: { warnings: readonly { code: string }[] }) => warnings.map(({ code }) => code);

describe('a proposal in PLAN', () => {
  it('is listed in the order in which it was made, once, however it arrives', async () => {
    const { start, bank } = await openPaymentRuns();
    const run = await start();
    const [first, second] = [invoice(1), invoice(2)];
    const answers = [await run.add(first, {}, 3), await run.add(second, {}, 2), await run.add(second, {}, 2)];
    const copy = await run.add(first, {}, 1);

    expect(answers).toMatchObject(
      Array.from({ length: 3 }, () => ({ outcome: 'planned', message: expect.stringMatching(/^Planned/) })),
    );
    expect(copy).toMatchObject({ outcome: 'planned', message: expect.stringContaining('was not added') });
    expect((await run.submit()).steps.map(({ action }) => action)).toEqual([first, second]);
    expect(bank.paid).toEqual([]);
  });

  it('is refused if it is invalid, or if its key is held or already in the list', async () => {
    const { start, pay } = await openPaymentRuns();
    await pay({ invoice: 'paid', amount: 1 });
    const run = await start();
    await run.add(invoice(1, { invoice: 'open' }));

    for (const [values, cause] of [
      [{ amount: 'ten' }, /amount/],
      [{ invoice: 'paid' }, /same key, and already ran/],
      [{ invoice: 'open' }, /already has a step with the same key/],
    ] as const)
      expect(await run.add(invoice(2, values))).toMatchObject({
        outcome: 'refused',
        reason: expect.stringMatching(cause),
      });
    expect((await run.submit()).steps).toHaveLength(1);
  });

  it('outside the scope is one violation, even if its event is repeated', async () => {
    const { start, desk } = await openPaymentRuns();
    const run = await start({ stage: { scope: [{ vendor: 'globex' }] } });
    const action = invoice(1);

    expect([await run.add(action, {}, 1), await run.add(action, {}, 1)]).toMatchObject([
      { outcome: 'refused' },
      { outcome: 'refused' },
    ]);
    expect(await desk.store.ledger.listEntries({ type: 'violation' })).toHaveLength(1);
  });

  it('is only refused for a denial that reads no facts', async () => {
    const rules = `{ version: 2, allow: [{ tool: pay_invoice }], deny: [
      { tool: pay_invoice, when: context.vendor.isBlocked }, { tool: pay_invoice, when: input.amount > 100 }] }`;
    const { start, bank } = await openPaymentRuns({ rules });
    bank.vendor.isBlocked = true;
    const run = await start();

    expect([await run.add(invoice(200)), await run.add(invoice(50))]).toMatchObject([
      { outcome: 'refused' },
      { outcome: 'planned' },
    ]);
    expect((await run.submit()).steps.map(codes)).toEqual([['checked_later']]);
    bank.vendor.isBlocked = false;
    await run.vote('lea');
    await run.apply();
    expect(bank.paid).toEqual([50]);
  });

  it("with an ID that the agent hasn't seen gets a warning, which the approval covers", async () => {
    const { start, bank } = await openPaymentRuns();
    const run = await start();
    await run.add(invoice(1, { vendor: 'vendor-4711', invoice: 'first' }), { seen: [] });

    expect((await run.submit()).steps[0]?.warnings).toEqual([
      { code: 'unseen_id', text: expect.stringContaining('vendor-4711'), ids: ['vendor-4711'] },
    ]);
    await run.vote('lea');
    await run.apply();
    expect(bank.paid).toEqual([1]);
  });

  it('that resembles another gets a warning, which the approval covers', async () => {
    const { plan, bank } = await openPaymentRuns({ kind: NO_KEY });
    const rent = (memo: string) => invoice(1, { invoice: 'rent', memo });
    const run = await plan([rent('due'), rent('overdue'), invoice(2), invoice(3, { vendor: 'globex' })]);
    await run.vote('lea');
    await run.apply();

    expect(run.steps.map(codes)).toEqual([[], ['possible_duplicate'], [], []]);
    expect(bank.paid).toEqual([1, 1, 2, 3]);
  });

  it.each([
    { skip: [], paid: [1, 2, 1] },
    { skip: [1], paid: [2, 1] },
  ])('of a repeatable kind can occur twice, with the steps $skip unticked', async ({ skip, paid }) => {
    const { plan, bank } = await openPaymentRuns({ kind: { ...NO_KEY, repeatable: true } });
    const twice = invoice(1);
    const run = await plan([twice, invoice(2), twice], { terms: { approval: by('lea') } });
    await run.vote('lea', { edits: { skip } });
    await run.apply();

    expect(bank.paid).toEqual(paid);
  });

  it("keeps its schema's defaults until it runs", async () => {
    const references: string[] = [];
    const payload = z.object({ invoice: z.string(), amount: z.number(), reference: z.string().default(randomUUID) });
    const execute = async (given: { payload: { reference: string } }) => ({
      happened: { count: references.push(given.payload.reference) },
    });
    const run = await (await openPaymentRuns({ kind: { payload, execute } })).plan([invoice(1)]);
    await run.vote('lea');
    await run.apply();

    expect(run.steps[0]?.adjustments?.added).toEqual({ payload: { reference: references[0] } });
  });

  it.each([
    { kept: 500, perReply: 50, memo: '' },
    { kept: 12, perReply: 1, memo: 'due '.repeat(62_500) },
  ])('is refused once the list is full, at $kept steps', async ({ kept, perReply, memo }) => {
    const run = await startListing();
    const answers = [];
    while (answers.length < kept)
      answers.push(...(await run.reply(Array.from({ length: perReply }, () => invoice(1, { memo })))));

    expect(answers.map(({ outcome }) => outcome)).toEqual(Array(kept).fill('planned'));
    expect(await run.reply([invoice(1, { memo })])).toMatchObject([
      { outcome: 'refused', message: expect.stringContaining('next plan') },
    ]);
    expect((await run.submit()).steps).toHaveLength(kept);
  });
});

describe("a plan's request", () => {
  it('is made even for an empty list', async () => {
    const run = await (await openPaymentRuns()).plan([]);

    expect(await run.readPlan()).toMatchObject({ status: 'pending', irreversible: false });
  });

  it.each([
    { undo: 'no', mark: '', irreversible: true },
    { undo: 'yes', mark: ', irreversible: true', irreversible: true },
    { undo: 'yes', mark: '', irreversible: false },
  ])('is irreversible if a step is: undo $undo, rule $mark', async ({ undo, mark, irreversible }) => {
    const rules = `{ version: 2, approvers: [lea], ask: [{ tool: pay_invoice${mark} }] }`;
    const { plan, bank } = await openPaymentRuns({ rules, kind: { undo } });
    const run = await plan([invoice(1)]);

    expect([await run.vote('lea'), ...run.steps]).toMatchObject([{ irreversible }, { irreversible }]);
    await run.apply();
    expect(bank.paid).toEqual([1]);
  });

  it('hides a secret input that its objective quotes', async () => {
    const agent = { id: 'clerk', workflow: 'clerk', objective: 'Log in with correct-horse, and pay.' };
    const run = await (
      await openPaymentRuns()
    ).plan([], { stage: { agent }, input: { inputs: { password: 'correct-horse' } } });

    expect(run.objective).toContain('Log in with');
    expect(JSON.stringify(await run.readPlan())).not.toContain('correct-horse');
  });

  it('leaves its facts in the facts store', async () => {
    const { plan, desk, bank } = await openPaymentRuns();
    const run = await plan([invoice(900)]);
    await run.vote('lea');
    await run.apply();

    expect(bank.paid).toEqual([900]);
    const stored = await desk.store.callLog.findFacts(run.planId, run.steps[0]?.ruling?.contextDigest ?? '');
    expect(stored).toEqual({ vendor: bank.vendor });
    const elsewhere = [await run.readAgent(), await run.readPlan(), await desk.store.ledger.listEntries({})];
    expect(JSON.stringify(elsewhere)).not.toContain(bank.vendor.iban);
  });

  it('accepts no other edit than a list of its steps', async () => {
    const run = await (await openPaymentRuns()).plan([invoice(1), invoice(2)]);

    for (const edits of [{ steps: [] }, ...[[0], [3], [2, 1], [1, 1], ['1'], 1, null].map((skip) => ({ skip }))])
      expect(await run.vote('lea', { edits })).toMatchObject({ status: 'pending', votes: [] });
    expect(await run.vote('lea', { edits: { skip: [1, 2] } })).toMatchObject({
      status: 'approved',
      title: 'Plan: Pay the open invoices.',
    });
  });
});
