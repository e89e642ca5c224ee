import { describe, expect, it } from 'vitest';
import { buildCallDisplay } from '../../../src/activities/call-display.ts';
import { REQUEST_CHANGES } from '../../../src/contract/agent/rounds.ts';
import { wordRequest } from '../../../src/notifications/word-request.ts';
import { MESSAGE_AUDIENCE } from '../../../src/display/message/message-request.ts';
import { listPlanLines } from '../../../src/display/plan/list-text.ts';
import { describeOnEachDatabase } from '../../support/databases.ts';
import { by, invoice, openPaymentRuns } from './payment-run.ts';
import { startReplanning } from './replan-run.ts';

const KEYED = { key: (_target: unknown, payload: { invoice: string }) => payload.invoice };
const pay = (amount: number) => invoice(amount, { invoice: 'R-17' });

it('warns of a step with the key of an unticked one, on the step and in the summary', async () => {
  const run = await startReplanning({}, KEYED);
  await run.carryOut([invoice(1), pay(900)], { edits: { skip: [2] } });
  const { steps } = await run.list([invoice(2), pay(900.01)]);

  expect(steps.map(({ resembles }) => resembles)).toEqual([
    undefined,
    { was: 'unticked', title: 'Pay 900.00 EUR to acme' },
  ]);
  const item = await run.readPlan();
  const inTerminal = (await buildCallDisplay({ request: item.requestId }, run.desk.store, MESSAGE_AUDIENCE)).plan;
  const inMessage = (await wordRequest(item, run.desk.store, undefined)).shownPlan;
  for (const shown of [inTerminal, inMessage]) {
    const lines = listPlanLines(shown!, item).map((line) => line.trim());
    expect(lines).toContainEqual(
      expect.stringMatching(/^! Resembles an unticked step.*: step 2, “Pay 900.01 EUR to acme”$/),
    );
    expect(lines).toContain('Warning: Resembles “Pay 900.00 EUR to acme”, which an approver unticked earlier.');
  }
});

it('warns of a step that was rejected in its own request', async () => {
  const run = await startReplanning({}, KEYED);
  await run.list([pay(20_000)]);
  await run.vote('lea');
  const { draftId, digest } = (await run.apply())!;
  await run.desk.tell(draftId, 'reject', { by: 'fay', digest, reason: 'too much' });
  await run.nextTurn();

  expect((await run.list([pay(9_999)])).steps).toMatchObject([{ resembles: { was: 'rejected' } }]);
});

describeOnEachDatabase('the plan of a continued run', (fresh) => {
  it.each([
    ['warns of the steps of a rejected plan', 'no', 'rejected'],
    ["doesn't warn of the steps of a plan that was sent back", `${REQUEST_CHANGES} Pay less.`, undefined],
  ])('%s', async (_title, reason, was) => {
    const { plan, start, desk } = await openPaymentRuns({ location: (await fresh()).location });
    const first = await plan([pay(900)]);
    await first.vote('lea', { verdict: 'reject', reason });
    const second = await start();
    await desk.store.rejections.copyToRun({ from: first.runId, to: second.runId });
    await second.add(pay(800));

    expect((await second.submit()).steps.map(({ resembles }) => resembles?.was)).toEqual([was]);
  });
});

describe('a step that was unticked before a request for changes', () => {
  const STEPS = [invoice(1), invoice(2, { invoice: 'R-2' }), invoice(3, { invoice: 'R-3' })];
  const sendBack = (words: string, more = {}) =>
    ({ verdict: 'reject', reason: `${REQUEST_CHANGES} ${words}`, ...more }) as const;

  it('stays unticked with its comment in every revision, and never runs', async () => {
    const run = await startReplanning();
    await run.list(STEPS);
    await run.vote('lea', sendBack('R-2 is disputed.', { edits: { skip: [2] } }));
    await run.nextTurn();
    await run.list(STEPS.slice(0, 1));
    await run.vote('lea', sendBack('Add R-3 again.'));
    await run.nextTurn();
    const { skip, steps } = await run.list(STEPS.toReversed().toSpliced(0, 0, invoice(4, { invoice: 'R-4' })));

    expect(skip).toEqual([3]);
    expect(steps[2]).toMatchObject({ unticked: { by: 'lea', comment: 'R-2 is disputed.' } });
    await run.vote('lea');
    await run.nextTurn();
    expect((await run.readPlans())[0]?.steps.map(({ status }) => status)).toEqual(['done', 'done', 'skipped', 'done']);
  });

  it('has the comment of the colleague who unticked it, and runs if it is ticked again', async () => {
    const run = await startReplanning({ plan: { ...by('lea', 'fay'), rule: { quorum: 2 } } });
    await run.list(STEPS);
    await run.vote('fay', { edits: { skip: [2] }, reason: 'Paid in cash.' });
    await run.vote('lea', sendBack('Sort them.'));
    await run.nextTurn();
    const { steps } = await run.list(STEPS);

    expect(steps.map(({ unticked }) => unticked)).toEqual([
      undefined,
      { by: 'fay', comment: 'Paid in cash.' },
      undefined,
    ]);
    await run.vote('fay', { edits: { skip: [] } });
    await run.vote('lea');
    await run.nextTurn();
    expect((await run.readPlans())[0]?.steps.map(({ status }) => status)).toEqual(['done', 'done', 'done']);
  });

  it("can't be unticked by a final rejection", async () => {
    const run = await startReplanning();
    await run.list(STEPS);

    expect(await run.vote('lea', { verdict: 'reject', edits: { skip: [2] } })).toMatchObject({ status: 'pending' });
  });

  it('comes back ticked and with a warning if its values have changed', async () => {
    const run = await startReplanning();
    await run.list([pay(900)]);
    await run.vote('lea', sendBack('Pay half.', { edits: { skip: [1] } }));
    await run.nextTurn();

    expect(await run.list([pay(450)])).toMatchObject({ skip: [], steps: [{ resembles: { was: 'unticked' } }] });
  });
});
