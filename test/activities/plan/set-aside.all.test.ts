import { describe, expect, it } from 'vitest';
import { endAgent } from '../../../src/activities/agent/end-agent.ts';
import type { ClarifiedPlan } from '../../../src/contract/agent/plan.ts';
import { isOutdated } from '../../../src/notifications/outdated.ts';
import { describeIncompletePlan } from '../../../src/policy/plan/progress.ts';
import { describeOnEachDatabase } from '../../support/databases.ts';
import { openItemRuns, payment } from './item-run.ts';

const THREE = 'Ash Ash Birch Birch Cedar Cedar';
const PAID_ANYWAY = { answer: 'error', pays: true } as const;

describeOnEachDatabase('a step whose server has returned an error', (fresh) => {
  const open = async () => openItemRuns({ location: (await fresh()).location });

  it("lets the other items run, and holds the agent's turn until each has an answer", async () => {
    const { approveList, listCalled } = await open();
    const run = await approveList('Ash Ash Birch Birch Cedar Cedar', { 1: 'error', 5: 'result like an error' });

    expect(await run.advance()).toBe('waits');
    expect(listCalled()).toEqual([1, 3, 4, 5]);
    expect(await run.readStatuses()).toBe('unknown not_started done done unknown not_started');
    await run.answer(5, 'did_not_happen');
    expect(await run.advance()).toBe('waits');
    await run.answer(1, 'did_not_happen');

    expect(await run.readPrompt()).toMatch(/"N1".*\n +It failed: .*Mailbox full\. olga found that/);
    expect(await run.readStatuses()).toBe('failed not_started done done failed not_started');
    expect(await run.finish()).toMatch(/^1 of 3 items is done\. Not done: “Ash” and “Cedar”\./);
  });

  it.each([
    ['before it ran', 1],
    ['after it was set aside', 4],
  ])('stays set aside after it was confirmed, if a backup from %s is restored', async (_, steps) => {
    const { approveList, listCalled, backUp } = await open();
    const run = await approveList(THREE, { 3: PAID_ANYWAY });
    for (let done = 0; done < steps; done += 1) await run.step();
    const restore = await backUp(run.runId);
    await run.advance();
    await run.answer(3, 'happened');

    await restore();
    await run.readPrompt();

    expect(listCalled()).toEqual([1, 2, 3, 5, 6]);
    expect(await run.readStatuses()).toBe('done done done not_started done done');
  });

  it('holds the whole plan if a restore has lost its error', async () => {
    const { approveList, listCalled, backUp } = await open();
    const run = await approveList(THREE, { 3: 'error' });
    await run.step();
    const restore = await backUp(run.runId);
    await run.step();
    await run.step();

    await restore();
    expect(await run.advance()).toBe('waits');
    expect(listCalled()).toEqual([1, 2, 3]);
    await run.answer(3, 'did_not_happen');
    await run.readPrompt();

    expect(listCalled()).toEqual([1, 2, 3, 5, 6]);
  });
});

it.each(['timeout', 'lost answer', 'reported timeout', 'result like a timeout', 'exception'] as const)(
  'the whole plan waits, and the other items continue after did-not-happen: %s',
  async (answer) => {
    const { approveList, listCalled } = await openItemRuns();
    const run = await approveList('Ash Ash Birch', { 1: answer });

    expect(await run.advance()).toBe('waits');
    expect(listCalled()).toEqual([1]);
    await run.answer(1, 'did_not_happen');
    await run.readPrompt();

    expect(listCalled()).toEqual([1, 3]);
  },
);

it.each([
  ['a timeout', 'Ash Ash Birch', 'timeout'],
  ['an error of a step without an item', '- Ash Birch', 'error'],
] as const)('after %s that has happened, the plan continues with its next step', async (_, labels, answer) => {
  const { approveList, listCalled } = await openItemRuns();
  const run = await approveList(labels, { 1: { answer, pays: true } });
  expect([await run.advance(), listCalled()]).toEqual(['waits', [1]]);

  await run.answer(1, 'happened');
  await run.readPrompt();

  expect(listCalled()).toEqual([1, 2, 3]);
  expect(await run.finish()).toBeUndefined();
});

describe('a step that turns out to have happened', () => {
  it.each([
    ['before the plan has noticed its error', 1],
    ['while other items run', 2],
    ['after the last step', 4],
  ])('lets nothing that was left out run, if an operator says so %s', async (_, steps) => {
    const { approveList, listCalled } = await openItemRuns();
    const run = await approveList('Ash Birch Ash Cedar - Dogwood', { 1: PAID_ANYWAY });
    for (let done = 0; done < steps; done += 1) await run.step();

    await run.answer(1, 'happened');
    const prompt = await run.readPrompt();

    expect(listCalled()).toEqual([1, 2, 4]);
    expect(await run.readStatuses()).toBe('done done not_started done not_started not_started');
    expect(prompt).toMatch(/1\. Done: .*"N1".*\n +.*\(olga\) has confirmed that it took effect/);
    expect(prompt).toMatch(/3\. Left out .*"N3"/);
    expect(await run.finish()).toMatch(
      /^The labelled steps of 2 of 4 items are done\. Not done: “Ash”, “Dogwood” and 1 step/,
    );
  });

  it('completes its item and the stage if it was the last step of that item', async () => {
    const { approveList } = await openItemRuns();
    const run = await approveList(THREE, { 2: PAID_ANYWAY });
    await run.advance();

    await run.answer(2, 'happened');

    expect(await run.readPrompt()).toContain('Your plan was approved and carried out');
    expect(await run.finish()).toBeUndefined();
  });

  it("isn't listed again, and a later plan runs the rest of its item", async () => {
    const { approveList, listCalled } = await openItemRuns();
    const run = await approveList('Ash Ash Birch', { 1: PAID_ANYWAY });
    await run.advance();
    await run.answer(1, 'happened');
    await run.readPrompt();

    const repeated = await run.add(payment(1), { item: 'Ash' });
    await run.add(payment(2), { item: 'Ash' });
    const { before } = await run.submit();
    await run.vote('lea');
    await run.readPrompt();

    expect(repeated.outcome).toBe('completed');
    expect(before?.steps.map(({ outcome }) => outcome)).toEqual(['done', 'not_started', 'done']);
    expect(listCalled()).toEqual([1, 3, 2]);
    expect(await run.finish()).toBeUndefined();
  });

  it('keeps its first answer', async () => {
    const { approveList } = await openItemRuns();
    const run = await approveList('Ash Birch', { 1: PAID_ANYWAY });
    await run.advance();

    await run.answer(1, 'happened');
    const second = await run.answer(1, 'did_not_happen');
    await run.readPrompt();

    expect(second.outcome).toBe('AlreadySettled');
    expect(await run.readProgress()).toMatchObject({ confirmed: [1] });
  });

  it('makes the next plan need a person, although the rules allow it', async () => {
    const { list, faults } = await openItemRuns({ rules: '{ version: 2, allow: [{ tool: pay_invoice }] }' });
    faults.set(1, PAID_ANYWAY);
    const run = await list('Ash Birch', { runIfAllowed: true });
    await run.advance();
    await run.answer(1, 'happened');
    await run.readPrompt();

    await run.add(payment(9));

    expect((await run.submit()).needsPerson?.code).toBe('asked');
  });
});

it('errors count toward three in a row, whatever an operator has answered', async () => {
  const { approveList, listCalled } = await openItemRuns();
  const run = await approveList('Ash Birch Cedar Dogwood', { 1: PAID_ANYWAY, 2: 'refusal', 3: 'error' });
  await run.step();
  await run.answer(1, 'happened');

  expect(await run.advance()).toBe('waits');
  await run.answer(3, 'did_not_happen');
  await run.readPrompt();

  expect(listCalled()).toEqual([1, 2, 3]);
  expect(await run.readStatuses()).toBe('done failed failed not_started');
});

it('a later step needs its own approval if it repeats an edit of the step that was set aside', async () => {
  const rules = `
    version: 2
    ask:
      - { tool: pay_invoice, approvers: [lea], editable: [amount] }
      - { tool: pay_invoice, when: input.amount > 1000, approvers: [fay], editable: [amount] }`;
  const { approveList, approve, calls, readRequest } = await openItemRuns({ rules });
  const values = { 1: { amount: 9000 }, 2: { amount: 900, invoice: 'N1' } };
  const run = await approveList('Ash Birch', { 1: PAID_ANYWAY }, {}, values);
  await run.step();
  const first = { draftId: run.actionIds.get(1)! };
  await approve(first, 'fay', { amount: 900 });
  await approve(first, 'lea');

  await run.advance();

  expect(calls).toEqual([{ number: 1, amount: 900, isPaid: true }]);
  expect(await readRequest({ draftId: run.actionIds.get(2)! })).toMatchObject({ status: 'pending' });
});

it('a late attempt records no failure again once the plan has moved on', async () => {
  const { approveList, listCalled } = await openItemRuns();
  const run = await approveList(THREE, { 1: 'error' });
  await run.step();
  const outdated = await run.readAgent();
  await run.step();
  await run.step();

  await run.advanceFrom(outdated);

  expect(await run.readProgress()).toMatchObject({ lastDone: 4, failures: [{ step: 1 }] });
  expect(listCalled()).toEqual([1, 3, 4]);
});

it('a redirect stops the other items, but the agent only gets it once the outcome is known', async () => {
  const { approveList, listCalled } = await openItemRuns();
  const run = await approveList(THREE, { 1: 'error' });
  await run.step();

  const redirected = run.advanceFrom(await run.readAgent(), [{ id: 'redirect', stage: 'pay' } as ClarifiedPlan]);

  expect(await redirected).toMatchObject({ do: 'await outcome' });
  await run.answer(1, 'did_not_happen');
  await run.readPrompt();
  expect(listCalled()).toEqual([1]);
  expect((await run.readProgress()).stop).toMatchObject({ step: 3, cause: 'redirected' });
});

it.each([
  ['while other items run', 2, 'done not_started done not_started not_started not_started'],
  ['while the plan waits', 6, 'done not_started done done done done'],
])('an outcome outlives an agent that ends %s, and the report follows it', async (_, steps, statuses) => {
  const { approveList, store, client, asActivity } = await openItemRuns();
  const run = await approveList(THREE, { 1: PAID_ANYWAY });
  for (let done = 0; done < steps; done += 1) await run.step();

  await asActivity(() => endAgent(run.agentId, { error: 'The run was cancelled.' }, store, 0, client.workflow));

  expect(await run.advance()).toBe('ended');
  expect((await run.answer(1, 'happened')).outcome).toBe('accepted');
  expect(await run.readStatuses()).toBe(statuses);
});

it('a revoked agent no longer waits for the outcome, and its item counts as unknown', async () => {
  const { approveList, store, client, asActivity, listCalled } = await openItemRuns();
  const run = await approveList(THREE, { 1: 'error' });
  await run.step();
  await run.step();

  await store.agents.update(run.agentId, (changing) => changing.recordFirstRevocation({ by: 'olga', reason: 'No' }));
  expect(await run.advance()).toBe('ended');
  await asActivity(() => endAgent(run.agentId, { error: '' }, store, 0, client.workflow));

  expect(listCalled()).toEqual([1, 3]);
  expect(describeIncompletePlan(await store.agents.withSteps(await run.readAgent()))).toMatch(
    /^0 of 3 items are done\. Unknown outcome: “Ash”\. Not done: “Birch” and “Cedar”\./,
  );
});

it('the alert about a stopped plan says which items are done', async () => {
  const { approveList, store } = await openItemRuns();
  const run = await approveList('Ash Birch - Cedar', { 3: 'refusal' });
  await run.readPrompt();

  const alerts = await store.notifications.listAbout(run.planId);

  expect(alerts.find((each) => each.class === 'plan_stopped')?.message).toMatch(
    /2 of 3 items are done\. Not done: “Cedar”/,
  );
});

describe('alerts about many items', () => {
  async function failEveryOther() {
    const runs = await openItemRuns();
    const run = await runs.approveList('A B C D E F G', { 1: 'error', 3: 'error', 5: 'error', 7: 'error' });
    await run.advance();
    const { notifications } = runs.store;
    const ids = await notifications.listDueIds({ before: '9999', limit: 100 });
    const due = await Promise.all(ids.map(async (id) => (await notifications.getNotificationWithSimilar(id))!));
    return { ...runs, run, select: (name: string) => due.filter(({ notification }) => notification.class === name) };
  }

  it.each(['effect_unknown', 'item_failed'])('are one %s at once, and one for the others', async (name) => {
    const { select } = await failEveryOther();

    expect(select(name).map(({ notification }) => notification.details['count'])).toEqual([undefined, 3]);
  });

  it('are dropped once an operator has answered them all', async () => {
    const { select, run, store } = await failEveryOther();
    const later = select('effect_unknown')[1]!;

    for (const number of [1, 3, 5]) await run.answer(number, 'did_not_happen');
    expect(await isOutdated(later, store)).toBe(false);
    await run.answer(7, 'happened');
    expect(await isOutdated(later, store)).toBe(true);
  });
});
