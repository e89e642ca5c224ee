import { describe, expect, it } from 'vitest';
import { wordAlert } from '../../../src/notifications/word-alert.ts';
import { explainItems } from '../../../src/policy/plan/items.ts';
import { withClockAhead } from '../../support/clock-ahead.ts';
import { describeOnEachDatabase } from '../../support/databases.ts';
import { PAYABLES_RULES } from '../../support/payables.ts';
import { ANSWERS, openItemRuns, payment } from './item-run.ts';
import { by } from './payment-run.ts';
import { openRechecks } from './recheck-run.ts';

const THREE = 'Ash Ash Birch Birch Cedar Cedar';
const WITH_KEY = { kind: { key: (_target: object, { invoice }: { invoice: string }) => invoice } };
const ALLOW_ALL = '{ version: 2, allow: [{ tool: pay_invoice }] }';

describeOnEachDatabase('a step that fails', (fresh) => {
  it('leaves out the rest of its item, and the agent then hears of it', async () => {
    const { approveList, listCalled } = await openItemRuns({ location: (await fresh()).location });
    const run = await approveList(THREE, { 3: 'refusal' });

    const prompt = await run.readPrompt();

    expect(listCalled()).toEqual([1, 2, 3, 5, 6]);
    expect(await run.readStatuses()).toBe('done done failed not_started done done');
    expect(prompt).toMatch(/"N3".*\(item "Birch"\)\n +It failed: The account is closed\.\n4\. Left out .*"N4"/);
    expect(await run.finish()).toMatch(/^2 of 3 items are done\. Not done: “Birch”\./);
  });

  it('is left out again after a restore, and nothing repeats', async () => {
    const { approveList, listCalled, backUp } = await openItemRuns({ location: (await fresh()).location });
    const run = await approveList(THREE, { 3: 'refusal' });
    await run.step();
    const restore = await backUp(run.runId);
    for (let steps = 0; steps < 3; steps += 1) await run.step();

    await restore();
    await run.readPrompt();

    expect(listCalled()).toEqual([1, 2, 3, 5, 6]);
    expect(await run.readStatuses()).toBe('done done failed not_started done done');
  });
});

describe('the other items continue', () => {
  it('after a step that the rules deny by then', async () => {
    const { approveList, listCalled, writeRules } = await openItemRuns();
    const run = await approveList(THREE);
    writeRules(PAYABLES_RULES.replace("input.vendor == 'shady'", "input.invoice == 'N3'"));

    await run.readPrompt();

    expect(listCalled()).toEqual([1, 2, 5, 6]);
    expect((await run.readProgress()).failures).toEqual([{ step: 3, cause: 'refused' }]);
  });

  it.each([
    ['another amount', 1, [1, 2, 5, 6], 'not_run not_started'],
    ['the same values, and so does its own item', 603, [1, 2, 4, 5, 6], 'not_run done'],
  ])('after a step whose key was used with %s', async (_, amount, called, statuses) => {
    const { approveList, listCalled, pay, approve } = await openItemRuns(WITH_KEY);
    const run = await approveList(THREE);
    const other = await pay({ invoice: 'N3', amount });
    if (other.status === 'pending') await approve(other, 'lea');

    await run.readPrompt();

    expect(listCalled()).toEqual([3, ...called]);
    expect(await run.readStatuses()).toBe(`done done ${statuses} done done`);
  });

  it('in a plan that the rules allow, but the next plan needs a person', async () => {
    const { list, faults, listCalled } = await openItemRuns({ rules: ALLOW_ALL });
    faults.set(1, { answer: 'refusal' });
    const run = await list('Ash Ash Birch', { runIfAllowed: true });
    await run.readPrompt();

    await run.add(payment(1), { item: 'Ash' });
    const next = await run.submit();

    expect(listCalled()).toEqual([1, 3]);
    expect(next.needsPerson?.code).toBe('stopped');
    expect((await run.readPlan()).status).toBe('pending');
  });
});

describe('the whole plan stops', () => {
  it.each(['rejected', 'undecided'])('at a step that is %s', async (cause) => {
    const { approveList, listCalled, desk, readRequest, proceed } = await openItemRuns();
    const run = await approveList(THREE, {}, {}, { 3: { amount: 20_000 } });
    await run.advance();
    const step = { draftId: run.actionIds.get(3)! };

    if (cause === 'undecided') await withClockAhead(30 * 86_400_000, () => proceed(step));
    else
      await desk.tell(step.draftId, 'reject', { by: 'fay', digest: (await readRequest(step))?.digest, reason: 'No' });
    await run.readPrompt();

    expect(listCalled()).toEqual([1, 2]);
    expect((await run.readProgress()).stop).toMatchObject({ step: 3, cause });
  });

  it('before the next item once three in a row have failed', async () => {
    const { approveList, listCalled } = await openItemRuns();
    const run = await approveList('Ash Birch Cedar Dogwood Elm', { 2: 'refusal', 3: 'refusal', 4: 'refusal' });

    const prompt = await run.readPrompt();

    expect(listCalled()).toEqual([1, 2, 3, 4]);
    expect(await run.readStatuses()).toBe('done failed failed failed not_started');
    expect(prompt).toContain("3 items in a row didn't complete, the last at step 4. It failed: The account is closed.");
  });

  it('at a step without an item that fails', async () => {
    const { approveList, listCalled } = await openItemRuns();
    const run = await approveList('Ash - Birch', { 2: 'refusal' });

    await run.readPrompt();

    expect(listCalled()).toEqual([1, 2]);
    expect((await run.readProgress()).stop).toMatchObject({ step: 2, cause: 'failed' });
  });

  it("in a pipeline that doesn't name an item, whatever the agent's labels", async () => {
    const { approveList, listCalled } = await openItemRuns();
    const run = await approveList(THREE, { 1: 'refusal' }, { item: undefined, plan: by('lea') });

    await run.readPrompt();

    expect(listCalled()).toEqual([1]);
    expect(explainItems(run.listed.steps)).toEqual([]);
  });
});

it("after a failure, a step without an item doesn't run, and no item with a step beyond it starts", async () => {
  const { approveList, listCalled } = await openItemRuns();
  const run = await approveList('Ash Birch Cedar - Cedar', { 1: 'refusal' });

  await run.readPrompt();

  expect(listCalled()).toEqual([1, 2]);
  expect(await run.finish()).toMatch(
    /^The labelled steps of 1 of 3 items are done\. Not done: “Ash”, “Cedar” and 1 step without an item\./,
  );
});

it('the stage completes once a later plan has done what was left out', async () => {
  const { approveList, listCalled } = await openItemRuns();
  const run = await approveList('Ash Ash Birch', { 1: 'refusal' });
  await run.readPrompt();

  for (const number of [1, 2]) await run.add(payment(number), { item: 'Ash' });
  await run.submit();
  await run.vote('lea');
  await run.readPrompt();

  expect(listCalled()).toEqual([1, 3, 1, 2]);
  expect(await run.finish()).toBeUndefined();
});

it('tells approvers of a failed item, and keeps its name and its error from their phones', async () => {
  const { approveList, store } = await openItemRuns();
  const run = await approveList(THREE, { 3: 'refusal' });
  await run.advance();

  const [notification] = (await store.notifications.listAbout(run.planId)).filter(
    (each) => each.class === 'item_failed',
  );
  const { summary, ...mail } = await wordAlert(
    { notification: notification!, channel: 'mail', time: '' },
    store,
    undefined,
  );

  expect(summary).toMatch(/^An item was left unfinished: /);
  expect(summary).not.toMatch(/Birch|closed/);
  expect(JSON.stringify(mail)).toContain(
    '“Birch” stopped at step 3. It failed: The account is closed. The plan leaves out 1 later step.',
  );
});

describe('the recheck', () => {
  async function approveRechecked(vote: object = {}) {
    const runs = await openRechecks();
    const run = await runs.start({ item: 'vendor' });
    await run.read('acme');
    for (const [index, item] of ['Ash', 'Birch'].entries()) await run.add(payment(index + 1), { item });
    await run.submit();
    await run.vote('lea', { ...vote });
    return { ...runs, run };
  }

  it("comes before the first item, and shows the agent an approver's corrections", async () => {
    const { run, books, bank } = await approveRechecked({ edits: { corrections: { 2: { amount: 777 } } } });
    books.pages.set('acme', 'status: disputed');

    const turn = await run.nextTurn();

    expect(turn).toMatchObject({ rechecksPlan: true, prompt: expect.stringContaining('"amount":777') });
    expect(bank.paid).toEqual([]);
  });

  it("isn't repeated once the first item was set aside, because that may have changed the reads", async () => {
    const { run, books, bank, proceed } = await approveRechecked();
    bank.results.push(ANSWERS.error);
    await proceed((await run.openStep())!);
    books.pages.set('acme', 'status: paid');

    const second = (await run.openStep())!;
    await withClockAhead(600_000, () => proceed(second));

    expect(bank.paid).toEqual([602]);
    expect(books.calls).toEqual(['acme']);
  });
});
