import { describe, expect, it } from 'vitest';
import type { Action } from '../../../src/contract/action.ts';
import { describeOnEachDatabase } from '../../support/databases.ts';
import { startListing, type Call } from './listing-run.ts';
import { invoice } from './payment-run.ts';

const ITEMS = { item: 'vendor' };
const pay = (amount: number, item: string): Call => [invoice(amount), item];
const invalid = (item: string): Call => [invoice(0, { amount: 'much' }), item];
const outcomes = (answers: readonly { outcome: string }[]) => answers.map(({ outcome }) => outcome);

describeOnEachDatabase('a call that is refused during planning', (fresh) => {
  const start = async () => startListing(ITEMS, { location: (await fresh()).location });

  it('takes its whole item out of the plan, and says so', async () => {
    const run = await start();
    const answers = await run.reply([pay(1, 'Acme'), invalid('Acme'), pay(2, 'Bolt'), pay(3, 'ACME')]);

    expect(outcomes(answers)).toEqual(['planned', 'refused', 'planned', 'refused']);
    expect(answers[1]?.message).toMatch(
      /All later calls for "Acme" are left out.*earlier steps for "Acme" are removed/,
    );
    expect(answers[3]?.reason).toBe('An earlier call for "ACME" was refused, and this one may depend on it.');
    expect(await run.submitAmounts()).toEqual([2]);
  });

  it('removes the later steps of its item that have overtaken it', async () => {
    const run = await start();
    const calls = [pay(1, 'Acme'), invalid('Acme'), pay(3, 'Acme'), pay(4, 'Bolt')];
    const events = calls.map((call) => run.prepare([call], { isSingle: true, isParallel: true }));
    for (const event of events.toReversed()) await event.send();
    await run.reply([pay(2, 'Acme'), calls[2]!]);

    expect(await run.submitAmounts()).toEqual([1, 4, 2, 3]);
    expect(await run.entries('proposal.refused')).toMatchObject([{ outcome: 'Invalid' }, { outcome: 'ItemRefused' }]);
  });
});

describe('an item with a refused call', () => {
  it('is complete again after the correction, whatever a late repeat of the refusal says', async () => {
    const run = await startListing(ITEMS);
    const last = pay(3, 'Acme');
    const first = run.prepare([pay(1, 'Acme'), invalid('Acme'), last]);
    await first.send();
    await run.reply([pay(2, 'Acme'), last]);

    expect(outcomes(await first.send())).toEqual(['planned', 'refused', 'refused']);
    expect(await run.submitAmounts()).toEqual([1, 2, 3]);
  });

  it("doesn't take the call after a failed correction for one", async () => {
    const run = await startListing(ITEMS);
    await run.reply([invalid('Acme')]);

    expect(outcomes(await run.reply([invalid('Acme'), pay(2, 'Acme')]))).toEqual(['refused', 'refused']);
  });

  it("doesn't take a parallel call for a correction", async () => {
    const run = await startListing(ITEMS);
    await run.prepare([invalid('Acme')], { isSingle: true }).send();

    const parallel = await run.prepare([pay(2, 'Acme')], { isSingle: true, isParallel: true }).send();
    const later = await run.prepare([pay(1, 'Acme')], { isSingle: true }).send();

    expect(outcomes([...parallel, ...later])).toEqual(['refused', 'planned']);
  });

  it.each<[string, object]>([
    ['is malformed', { kind: 'remind' }],
    ["has a kind that the stage doesn't allow", { kind: 'ledger_done', target: { item: 'a' }, payload: {} }],
  ])('stays out if that call %s, and a program goes on with another kind', async (_, action) => {
    const run = await startListing(ITEMS);
    await run.prepare([[action as Action, 'Acme']], { isSingle: true }).send();

    expect(outcomes(await run.reply([pay(1, 'Acme'), pay(2, 'Bolt')]))).toEqual(['refused', 'planned']);
  });

  it('starts afresh after a clearing', async () => {
    const run = await startListing(ITEMS);
    await run.reply([[{ kind: 'remind' } as Action, 'Acme']]);
    await run.clear();
    await run.reply([pay(1, 'Acme')]);

    expect(await run.submitAmounts()).toEqual([1]);
  });

  it('keeps a step that a step without an item may need, with a warning', async () => {
    const run = await startListing(ITEMS);
    await run.reply([pay(1, 'Acme'), invoice(2), pay(3, 'Acme'), invalid('Acme')]);

    expect((await run.submit()).steps).toMatchObject([
      { item: 'Acme', warnings: [{ code: 'incomplete_item' }] },
      { action: { payload: { amount: 2 } }, warnings: [] },
    ]);
  });

  it('still goes to the approvers if it leaves the plan empty', async () => {
    const run = await startListing(ITEMS);
    await run.reply([pay(1, 'Acme'), invalid('Acme')]);

    expect(await run.submitAmounts()).toEqual([]);
  });

  it("continues if that call only repeats one of its steps' keys", async () => {
    const run = await startListing(ITEMS);
    const rent = (amount: number, item: string): Call => [invoice(amount, { invoice: 'rent' }), item];
    await run.reply([rent(1, 'Acme'), rent(2, 'Acme'), pay(3, 'Acme'), rent(4, 'Bolt'), pay(5, 'Bolt')]);

    expect(await run.submitAmounts()).toEqual([1, 3]);
  });

  it('continues if an identical action has used the key of that call', async () => {
    const run = await startListing(ITEMS);
    await run.pay({ invoice: 'rent', amount: 1 });
    const rent = (amount: number, item: string): Call => [invoice(amount, { invoice: 'rent' }), item];
    await run.reply([rent(1, 'Acme'), pay(2, 'Acme'), rent(3, 'Bolt'), pay(4, 'Bolt')]);

    expect(await run.submitAmounts()).toEqual([2]);
  });

  it("changes nothing if the pipeline doesn't name an item", async () => {
    const run = await startListing();
    await run.reply([pay(1, 'Acme'), invalid('Acme'), pay(2, 'Acme')]);

    expect(await run.submitAmounts()).toEqual([1, 2]);
  });
});

it('a full list has no half of an item', async () => {
  const run = await startListing(ITEMS);
  await run.leaveRoomFor(3);
  const answers = await run.reply([pay(1, 'Acme'), pay(2, 'Bolt'), pay(3, 'Acme'), pay(4, 'Bolt')]);

  expect(answers[3]?.message).toMatch(/next plan.*earlier steps for .Bolt. are removed/);
  expect(await run.submitAmounts()).toEqual([1, 3]);
});

describe('a step that two items propose', () => {
  it('is listed once, and belongs to neither', async () => {
    const run = await startListing(ITEMS);
    const [shared, own] = [invoice(1), invoice(2)];
    const answers = await run.reply([
      [shared, 'Acme'],
      [own, 'Acme'],
      [own, 'acme'],
      [shared, 'Bolt'],
      [shared, 'Acme'],
    ]);

    expect(answers[3]?.message).toContain('belongs to none of them');
    expect((await run.submit()).steps.map(({ item }) => item)).toEqual([undefined, 'Acme']);
  });

  it('keeps its item if the other one is left out', async () => {
    const run = await startListing(ITEMS);
    const shared = invoice(1);
    await run.reply([[shared, 'Acme'], invalid('Bolt'), [shared, 'Bolt']]);

    expect((await run.submit()).steps).toMatchObject([{ item: 'Acme' }]);
  });
});
