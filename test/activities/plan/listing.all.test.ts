import { describe, expect, it, vi } from 'vitest';
import { endAgent } from '../../../src/activities/agent/end-agent.ts';
import type { Action } from '../../../src/contract/action.ts';
import { TurnListRows } from '../../../src/store/agent/turn-list-rows.ts';
import { emptyRuns } from '../../../src/store/operations/prune-content.ts';
import { openDatabase } from '../../../src/store/open.ts';
import { describeOnEachDatabase } from '../../support/databases.ts';
import { findColumnsAt } from '../../support/erasure.ts';
import { startListing } from './listing-run.ts';
import { invoice } from './payment-run.ts';

const INVALID = invoice(0, { amount: 'much' });
const outcomes = (answers: readonly { outcome: string }[]) => answers.map(({ outcome }) => outcome);
const many = (count: number): Action[] => Array.from({ length: count }, (_, index) => invoice(index + 1));

describeOnEachDatabase('an event with several proposals', (fresh) => {
  it('answers each in order, and records its refusals once if it is repeated', async () => {
    const run = await startListing({}, { location: (await fresh()).location });
    const [first, second] = [invoice(1, { invoice: 'rent' }), invoice(2)];
    const malformed = { kind: 'pay_invoice', payload: '\ud800' } as unknown as Action;
    const event = run.prepare([first, INVALID, first, malformed, invoice(3, { invoice: 'rent' }), second]);
    const answers = await event.send();

    expect(outcomes(answers)).toEqual(['planned', 'refused', 'planned', 'refused', 'refused', 'planned']);
    expect(answers[2]?.message).toMatch(/^Already planned/);
    expect(await event.send()).toEqual(answers);
    expect(await run.submitAmounts()).toEqual([1, 2]);
    expect([await run.entries('proposal.refused'), await run.entries('message.refused')]).toMatchObject([
      [{ outcome: 'Invalid' }, { outcome: 'KeyHeld' }],
      [{ actionKind: 'pay_invoice' }],
    ]);
  });

  it('takes its place among the others, however they arrive', async () => {
    const run = await startListing({}, { location: (await fresh()).location });
    const twin = invoice(1);
    const events = [[twin, invoice(2)], [invoice(3)], [invoice(4), twin, invoice(5)]].map((each) => run.prepare(each));
    for (const event of events.toReversed()) await event.send();

    expect(await run.submitAmounts()).toEqual([1, 2, 3, 4, 5]);
  });

  it.each(['its end', 'a cancellation', 'retention'])('leaves none of its rows after %s', async (end) => {
    const { location } = await fresh();
    const run = await startListing({ item: 'vendor' }, { location });
    await run.reply([[invoice(1, { invoice: 'marker' }), 'Acme']]);
    await run.clear();
    await run.reply([
      [invoice(2, { memo: 'marker' }), 'Acme'],
      [INVALID, 'marker'],
    ]);
    const findRows = async () => (await findColumnsAt(location, 'marker')).filter((name) => name.startsWith('turn_'));
    expect((await findRows()).toSorted()).toEqual(['turn_events.removed', 'turn_holes.item', 'turn_steps.content']);

    if (end === 'its end') await run.submit();
    if (end === 'a cancellation')
      await run.asActivity(() => endAgent(run.agentId, { error: 'Cancelled.' }, run.desk.store, 1_000));
    if (end === 'retention') {
      const database = await openDatabase(location);
      await database.write((tx) => emptyRuns(tx, [run.runId], new Date().toISOString()));
      await database.close();
    }

    expect(await findRows()).toEqual([]);
  });
});

describe('an event with several proposals', () => {
  it('is refused in a turn that makes no plan', async () => {
    const run = await startListing({ replan: false });
    await run.submit();
    await run.vote('lea');
    await run.openTurn('EXECUTE');

    const answer = await run.send({ type: 'proposals', proposals: [{ id: '1', action: invoice(1) }] }, 99);

    expect(answer).toMatchObject({ outcome: 'refused', reason: expect.stringContaining('makes no plan') });
    expect(await run.desk.store.agents.listAcceptedProposals(run.agentId)).toEqual([]);
  });

  it('gets answers that Temporal can carry, however large their receipts are', async () => {
    const run = await startListing({}, { kind: { key: undefined } });
    const actions = many(30);
    run.bank.results.push(...actions.map(() => () => ({ happened: { text: 'ü'.repeat(30_000) } })));
    await run.reply(actions);
    await run.submit();
    await run.vote('lea');
    await run.apply();
    await run.openTurn('EXECUTE');

    const answers = await run.reply(actions);

    expect(outcomes(answers)).toEqual(actions.map(() => 'completed'));
    expect(Buffer.byteLength(JSON.stringify(answers))).toBeLessThan(1_500_000);
    expect(answers.filter(({ receipt }) => receipt !== undefined).length).toBeGreaterThan(20);
  });

  it("keeps another workflow's repeated event from undoing a clearing", async () => {
    const run = await startListing();
    const before = run.prepare([invoice(1)], { sender: 'sub-agent' });
    await before.send();
    await run.clear();

    expect(outcomes(await before.send())).toEqual(['refused']);
    expect(outcomes(await run.prepare([invoice(2)], { sender: 'sub-agent' }).send())).toEqual(['planned']);
    expect(await run.submitAmounts()).toEqual([2]);
  });
});

describe('a long list', () => {
  it('takes a step without reading the others, or making the record longer', async () => {
    const run = await startListing({ item: 'vendor' });
    const load = vi.spyOn(TurnListRows.prototype, 'load');
    const sizes: number[] = [];
    for (const action of many(30)) {
      await run.prepare([[action, 'Acme']], { isSingle: true }).send();
      sizes.push(JSON.stringify(await run.readAgent()).length);
    }
    const lists = await Promise.all(load.mock.results.map(({ value }) => value));
    load.mockRestore();

    expect(lists.map(({ steps }) => steps.length)).toEqual(sizes.map(() => 1));
    expect(Math.max(...sizes) - Math.min(...sizes)).toBeLessThan(10);
  });

  it('reads what the agent was told once', async () => {
    const run = await startListing();
    const readEarlier = vi.spyOn(run.desk.store.agents, 'listEarlierActions');
    const readResults = vi.spyOn(run.desk.store.agents, 'listProposalResults');
    for (const vendor of ['vendor-101', 'vendor-102'])
      await run.add(invoice(1, { vendor }), { seen: [] }, Number(vendor.slice(-3)));

    expect(readEarlier).toHaveBeenCalledOnce();
    expect(readResults.mock.calls.filter(([, digest]) => digest === undefined)).toEqual([]);
  });

  it('names each step in only one refusal', async () => {
    const run = await startListing();
    await run.reply([invoice(1), invoice(2), INVALID, invoice(3), INVALID, INVALID, invoice(4)]);
    const digests = (await run.submit()).steps.map(({ digest }) => digest);

    expect((await run.entries('proposal.refused')).map((body) => body['plannedBefore'])).toEqual([
      digests.slice(0, 2).toSorted(),
      [digests[2]],
      undefined,
    ]);
  });

  it('that is full keeps the first proposals, even if they arrive last', async () => {
    const run = await startListing();
    const [early, late] = [run.prepare([invoice(1), invoice(2)]), run.prepare([invoice(3), invoice(4), invoice(5)])];
    await run.leaveRoomFor(3);
    await late.send();
    const answers = await early.send();

    expect(answers).toMatchObject([{ outcome: 'planned' }, { message: expect.stringContaining('were removed') }]);
    expect(await early.send()).toEqual(answers);
    expect(outcomes(await run.reply([invoice(6)]))).toEqual(['refused']);
    expect(await run.submitAmounts()).toEqual([1, 2, 3]);
  });
});
