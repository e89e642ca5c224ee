import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import type { Action } from '../../../src/contract/action.ts';
import { getKindScope } from '../../../src/contract/dispatch/kinds.ts';
import { MESSAGE_AUDIENCE } from '../../../src/display/message/message-request.ts';
import { showPlan } from '../../../src/display/plan/show-plan.ts';
import { auditDatabase } from '../../../src/server/record/audit.ts';
import { describeOnEachDatabase } from '../../support/databases.ts';
import { recordRun } from '../../support/record-run.ts';
import { by, invoice, openPaymentRuns } from './payment-run.ts';

const pay = (amount: number, more = {}): Action => invoice(amount, { invoice: `R-${amount}`, ...more });
const THREE = [pay(1), pay(2), pay(3)];

/** Runs whose kind can't be undone, and has no key. */
async function openRuns({ kind = {}, ...options }: Parameters<typeof openPaymentRuns>[0] = {}) {
  const runs = await openPaymentRuns({ kind: { key: undefined, ...kind }, ...options });
  const { store } = runs.desk;
  let starts = 0;

  async function start(setup: Parameters<typeof runs.start>[0] = {}, of?: string) {
    // Times have milliseconds, and an action that ends in the one in which a run starts overlaps with it.
    await sleep(2);
    const run = await runs.start(setup);
    const requester = `starter-${(starts += 1)}`;
    const origin = { pipeline: 'payables', requester, isNamed: true, of } as const;
    const { startedAt: time } = await recordRun(store, run.runId, origin);
    return {
      ...run,
      name: `the run of “payables” that ${requester} started on ${time.slice(0, 16).replace('T', ' at ')} UTC`,
      async list(actions: readonly Action[]) {
        for (const action of actions) await run.add(action);
        return (await run.submit()).steps.map(({ warnings }) => warnings.map(({ text }) => text));
      },
      /** Returns the step that then needs a decision. */
      async approveAndApply() {
        await run.vote('lea');
        return run.apply();
      },
      async showWarnings() {
        const shown = await showPlan(await run.readPlan(), store, MESSAGE_AUDIENCE);
        return shown!.steps.map(({ notes }) =>
          notes.filter(({ about }) => about === 'warning').map(({ text }) => text),
        );
      },
    };
  }

  async function plan(actions: readonly Action[], setup?: Parameters<typeof start>[0]) {
    const run = await start(setup);
    return { ...run, warnings: await run.list(actions) };
  }

  const approve: typeof runs.approve = (...given) => runs.asActivity(() => runs.approve(...given));
  return { ...runs, approve, store, start, plan };
}

describeOnEachDatabase('overlapping runs with identical steps', (fresh) => {
  const open = async () => openRuns({ location: (await fresh()).location });

  it('pay once if both plans are approved, and the second asks about the repeat', async () => {
    const { plan, bank } = await open();
    const [first, second] = [await plan(THREE), await plan(THREE)];

    expect(await first.approveAndApply()).toBeUndefined();
    const asked = await second.approveAndApply();

    expect(bank.paid).toEqual([1, 2, 3]);
    expect(asked?.context?.['concern']).toBe(
      `An identical action already ran in ${first.name}. If you approve this action, it happens again. Your decision also applies to 2 later steps of this plan that another run has done or is about to do: step 2, “Pay invoice R-2”; step 3, “Pay invoice R-3”. If you reject it, the plan stops here.`,
    );
  });

  it('let only one of two steps that are claimed at the same time pay', async () => {
    const { plan, bank, proceed, readRequest } = await open();
    const runs = await Promise.all(Array.from({ length: 4 }, () => plan([pay(1)])));
    for (const run of runs) await run.vote('lea');
    const steps = [];
    for (const run of runs) steps.push((await run.openStep())!);

    const ends = await Promise.all(steps.map(proceed));

    expect(bank.paid).toEqual([1]);
    expect(ends.map(({ status }) => status).toSorted()).toEqual(['completed', 'pending', 'pending', 'pending']);
    const requests = (await Promise.all(steps.map(readRequest))).filter((each) => each !== undefined);
    expect(requests.map(({ warningCode }) => warningCode)).toEqual(Array.from({ length: 3 }, () => 'similar_action'));
  });

  it("don't ask a daily job that repeats what had completed before it started", async () => {
    const { plan, bank, store } = await open();
    await (await plan(THREE)).approveAndApply();

    const today = await plan(THREE);

    expect(today.warnings).toEqual([[], [], []]);
    expect(await today.approveAndApply()).toBeUndefined();
    expect(bank.paid).toEqual([1, 2, 3, 1, 2, 3]);
    expect(await store.requests.listStates({ run: today.runId, limit: 10 })).toHaveLength(4);
  });
});

describe("a plan's repeats", () => {
  it('all run after one decision, and the ledger verifies', async () => {
    const { plan, bank, approve, store } = await openRuns();
    const [first, second] = [await plan(THREE), await plan([pay(1), pay(7), pay(2), pay(3)])];
    await first.approveAndApply();

    await approve((await second.approveAndApply())!, 'lea');

    expect(await second.apply()).toBeUndefined();
    expect(bank.paid).toEqual([1, 2, 3, 1, 7, 2, 3]);
    expect(await auditDatabase(store)).toMatchObject({ ok: true });
  });

  it("include the other plan's steps that haven't run yet", async () => {
    const { plan, bank, approve, proceed } = await openRuns();
    const [first, second] = [await plan(THREE), await plan(THREE)];
    await first.vote('lea');
    await proceed((await first.openStep())!);
    const asked = (await second.approveAndApply())!;

    expect(await first.apply()).toBeUndefined();
    await approve(asked, 'lea');

    expect(await second.apply()).toBeUndefined();
    expect(bank.paid).toEqual([1, 2, 3, 1, 2, 3]);
  });

  it("don't hold up the plan that came first, even if its steps rest on its votes", async () => {
    const { plan, bank, proceed } = await openRuns();
    const steps = [pay(601), pay(602), pay(603)];
    const [first, second] = [await plan(steps), await plan(steps)];
    await first.vote('lea');
    await proceed((await first.openStep())!);
    await second.approveAndApply();

    expect(await first.apply()).toBeUndefined();
    expect(bank.paid).toEqual([601, 602, 603]);
  });

  it("don't include a step that was only about to run when the plan's votes were counted", async () => {
    const { plan, bank, proceed } = await openRuns();
    const [first, second] = [await plan([pay(601)]), await plan([pay(601)])];
    for (const run of [first, second]) await run.vote('lea');
    await second.openTurn('EXECUTE');
    const steps = [(await first.openStep())!, (await second.openStep())!];

    const ends = [await proceed(steps[0]!), await proceed(steps[1]!)];

    expect(ends.map(({ status }) => status)).toEqual(['completed', 'pending']);
    expect(bank.paid).toEqual([601]);
  });

  it("ask again about a run that the decision didn't name", async () => {
    const { plan, bank, approve } = await openRuns();
    const [first, second, third] = [await plan([pay(1)]), await plan(THREE), await plan([pay(2)])];
    await first.approveAndApply();
    const asked = (await second.approveAndApply())!;
    await third.approveAndApply();

    await approve(asked, 'lea');

    expect((await second.apply())?.context?.['concern']).toContain(third.name);
    expect(bank.paid).toEqual([1, 2, 1]);
  });

  it("don't run on the decision of someone who couldn't approve them", async () => {
    const { plan, bank, approve } = await openRuns();
    const steps = [pay(1), pay(20_000)];
    const [first, second] = [
      await plan(steps, { plan: by('lea', 'fay') }),
      await plan(steps, { plan: by('lea', 'fay') }),
    ];
    await approve((await first.approveAndApply())!, 'lea').then((step) => approve(step, 'fay'));
    await approve((await second.approveAndApply())!, 'lea');

    const large = await second.apply();

    expect(bank.paid).toEqual([1, 20_000, 1]);
    expect(large?.context?.['concern']).toContain(`already ran in ${first.name}`);
  });

  it('stop the plan if the approver rejects them', async () => {
    const { plan, bank, desk } = await openRuns();
    const [first, second] = [await plan(THREE), await plan(THREE)];
    await first.approveAndApply();
    const asked = (await second.approveAndApply())!;

    await desk.tell(asked.draftId, 'reject', { by: 'lea', digest: asked.digest, reason: 'Paid already' });
    await second.apply();

    expect((await second.readAgent()).planProgress?.stop).toMatchObject({ step: 1, cause: 'rejected' });
    expect(bank.paid).toEqual([1, 2, 3]);
  });

  it('need no further decision if the list has named them', async () => {
    const { start, plan, bank } = await openRuns();
    const second = await start();
    const first = await plan(THREE);
    await first.approveAndApply();

    const warnings = await second.list([pay(1), pay(7)]);

    expect(warnings).toEqual([
      [`An identical action already ran in ${first.name}. If you approve this step, it happens again.`],
      [],
    ]);
    expect(await second.approveAndApply()).toBeUndefined();
    expect(bank.paid).toEqual([1, 2, 3, 1, 7]);
  });

  it('take one decision in a plan that the rules allow', async () => {
    const { plan, bank, approve } = await openRuns();
    const second = await plan(THREE, { runIfAllowed: true });
    expect(await second.readPlan()).toMatchObject({ allowedBy: 'rules' });
    await (await plan(THREE)).approveAndApply();

    await approve((await second.apply())!, 'lea');

    expect(await second.apply()).toBeUndefined();
    expect(bank.paid).toEqual([1, 2, 3, 1, 2, 3]);
  });
});

describe('a waiting plan', () => {
  it('names the other one, and follows what becomes of it', async () => {
    const { plan } = await openRuns();
    const [first, second] = [await plan([pay(1), pay(2)]), await plan([pay(2), pay(3)])];
    const waitsIn = ({ name }: { name: string }) =>
      `An identical action is waiting for approval in ${name}. If both are approved, only the first runs without another decision.`;

    expect(second.warnings).toEqual([[waitsIn(first)], []]);
    expect(await first.showWarnings()).toEqual([[], [waitsIn(second)]]);
    expect(await second.showWarnings()).toEqual([[waitsIn(first)], []]);

    await first.approveAndApply();
    expect(await second.showWarnings()).toEqual([
      [
        `An identical action already ran in ${first.name}. Unless you skip this step, you'll be asked whether it should happen again.`,
      ],
      [],
    ]);
  });

  it('loses its warning when the other run ends, and then asks nothing', async () => {
    const { plan, store } = await openRuns();
    const [first, second] = [await plan([pay(1)]), await plan([pay(1)])];

    await store.agents.update(first.agentId, (changing) => changing.markAsFailing('Rejected.'));

    expect(await second.showWarnings()).toEqual([[]]);
    expect(await second.approveAndApply()).toBeUndefined();
  });
});

describe('an earlier action', () => {
  it('is no repeat if it failed', async () => {
    const { plan, bank } = await openRuns();
    const [first, second] = [await plan([pay(1)]), await plan([pay(1)])];
    bank.results.push(() => ({ failed: 'The account is closed' }));
    await first.approveAndApply();

    expect(await second.approveAndApply()).toBeUndefined();
    expect(bank.paid).toEqual([1]);
  });

  it('counts for a later run while its outcome is unknown', async () => {
    const { plan, bank, proceed } = await openRuns();
    const first = await plan([pay(1)]);
    bank.results.push(() => {
      throw new Error('The connection was closed.');
    });
    await first.vote('lea');
    await proceed((await first.openStep())!);

    expect((await plan([pay(1)])).warnings).toEqual([[expect.stringContaining('may already have run')]]);
  });

  it('counts from the start of the first run that this one continues', async () => {
    const { start, plan } = await openRuns();
    const failed = await start();
    await (await plan([pay(1)])).approveAndApply();

    const continued = await start({}, (await start({}, failed.runId)).runId);

    expect(await continued.list([pay(1)])).toEqual([[expect.stringContaining('already ran')]]);
  });

  it("counts for another stage's plan in the same run, but not for its own stage", async () => {
    const { plan, store } = await openRuns();
    const run = await plan([pay(1)]);
    await run.approveAndApply();
    const agent = await run.readAgent();
    const { actionId, step } = agent.stepList!.steps[0]!;
    const findIn = async (name: string) => {
      const spec = { ...agent.spec, stage: { ...agent.spec.stage, name } };
      const again = { actionId: 'again', digests: [step.digest], inputs: null };
      return (await store.identicalActions.map([again], { ...agent, spec })).get('again');
    };

    expect([await findIn('pay'), await findIn('later')]).toMatchObject([[], [{ actionId }]]);
  });

  it('counts if only its spelling differs', async () => {
    const { plan, bank } = await openRuns();
    const [first, second] = [await plan([pay(1, { vendor: 'ACME' })]), await plan([pay(1)])];
    await first.approveAndApply();

    expect(await second.approveAndApply()).toMatchObject({ status: 'pending' });
    expect(bank.paid).toEqual([1]);
  });

  it("only counts for the same inputs, if the kind adds the run's", async () => {
    const { plan, bank } = await openRuns();
    getKindScope().inputs = new Map([['pay_invoice', ['account']]]);
    const planFor = (account: string, ticket: string) => plan([pay(1)], { input: { inputs: { account, ticket } } });
    const [first, other, same] = [await planFor('a', 'T-1'), await planFor('b', 'T-1'), await planFor('a', 'T-2')];
    await first.approveAndApply();

    expect(await other.approveAndApply()).toBeUndefined();
    expect(await same.approveAndApply()).toMatchObject({ status: 'pending' });
    expect(bank.paid).toEqual([1, 1]);
  });

  it.each([
    ['can be undone', { undo: 'yes' }],
    ['is repeatable', { repeatable: true }],
  ])('is ignored if its kind %s', async (_, kind) => {
    const { plan, bank } = await openRuns({ kind });
    const [first, second] = [await plan([pay(1)]), await plan([pay(1)])];
    await first.approveAndApply();

    expect(second.warnings).toEqual([[]]);
    expect(await second.approveAndApply()).toBeUndefined();
    expect(bank.paid).toEqual([1, 1]);
  });
});

describe('an action with its own request', () => {
  it('ends if an identical one starts that its approvers had only seen waiting', async () => {
    const { plan, bank, approve } = await openRuns();
    const steps = [pay(20_000)];
    const [first, second] = [await plan(steps), await plan(steps)];
    const [one, other] = [(await first.approveAndApply())!, (await second.approveAndApply())!];
    expect(other.context?.['concern']).toContain(`waiting for approval in ${first.name}`);

    for (const step of [one, other]) await approve(step, 'lea');
    await approve(one, 'fay');
    const end = await approve(other, 'fay');

    expect(end).toMatchObject({ status: 'verify_failed', errorCause: { code: 'repeat_unapproved' } });
    expect(end.error).not.toContain(first.runId);
    expect(bank.paid).toEqual([20_000]);
  });

  it('runs after an identical step that its approvers had seen about to run', async () => {
    const { plan, bank, approve } = await openRuns();
    const steps = [pay(20_000)];
    const [first, second] = [await plan(steps), await plan(steps)];
    await first.vote('lea');
    await first.openTurn('EXECUTE');
    const other = (await second.approveAndApply())!;
    expect(other.context?.['concern']).toContain(`is about to run in ${first.name}`);

    for (const step of [(await first.apply())!, other])
      for (const person of ['lea', 'fay']) await approve(step, person);

    expect(bank.paid).toEqual([20_000, 20_000]);
  });

  it('ends if an edit makes it identical to one that has run', async () => {
    const { plan, bank, approve } = await openRuns();
    const [first, second] = [await plan([pay(600)]), await plan([pay(1)])];
    await first.approveAndApply();
    await second.approveAndApply();
    const proposed = await second.propose(pay(700, { invoice: 'R-600' }));

    const end = await approve(proposed, 'lea', { amount: 600 });

    expect(end).toMatchObject({ status: 'verify_failed', errorCause: { code: 'repeat_unapproved' } });
    expect(bank.paid).toEqual([600, 1]);
  });
});
