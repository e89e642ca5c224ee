import { describe, expect, it } from 'vitest';
import { MESSAGE_AUDIENCE } from '../../../src/display/message/message-request.ts';
import { showPlan } from '../../../src/display/plan/show-plan.ts';
import { describeOnEachDatabase } from '../../support/databases.ts';
import { recordRun, type RunOrigin } from '../../support/record-run.ts';
import { by, invoice, openPaymentRuns } from './payment-run.ts';

const MARK = /marked/i;
const FINANCE = { pipeline: 'marked-dunning', requester: 'marked-fiona', isNamed: true } as const;
const OPERATIONS = { pipeline: 'supplies', requester: 'otto', isNamed: true } as const;
const UNNAMED = { pipeline: 'marked-dunning', requester: 'marked-fiona' };
const PAYMENT = invoice(20, { invoice: 'R-17' });
const NO_KEY = { kind: { key: undefined } };

async function openJobs(options: Parameters<typeof openPaymentRuns>[0] = {}) {
  const runs = await openPaymentRuns(options);
  const { store } = runs.desk;

  async function start(origin: RunOrigin, setup: Parameters<typeof runs.start>[0] = {}) {
    const run = await runs.start(setup);
    await recordRun(store, run.runId, origin);
    return {
      ...run,
      async list(action = PAYMENT) {
        await run.add(action);
        return (await run.submit()).steps.flatMap(({ warnings }) => warnings.map(({ text }) => text)).join(' ');
      },
      async approveAndApply() {
        await run.vote('lea');
        return run.apply();
      },
      /** Returns everything that is stored with the run, or shown with its plan. */
      async dump() {
        const plan = await showPlan(await run.readPlan(), store, MESSAGE_AUDIENCE);
        const requests = await store.requests.listStates({ run: run.runId, limit: 100 });
        const entries = await store.ledger.listEntries({ run: run.runId });
        return JSON.stringify([plan, requests, entries, await run.readAgent()]);
      },
    };
  }

  async function pay(origin: RunOrigin) {
    const run = await start(origin, { plan: by('lea', 'marked-mia') });
    await run.list();
    await run.approveAndApply();
    const [claim] = await store.claims.listForRun(run.runId);
    return { ...run, actionId: claim!.draftId };
  }

  function correct(id: string, run: string) {
    const finding = { by: 'marked-olga', reason: 'the marked account is closed', time: new Date().toISOString() };
    return store.corrections.correct({ id, run }, finding);
  }

  async function expectNothingOf(other: { runId: string }, own: Awaited<ReturnType<typeof start>>) {
    const stored = await own.dump();
    expect(stored).not.toMatch(MARK);
    expect(stored).not.toContain(other.runId);
  }

  return { ...runs, start, pay, payDirectly: runs.pay, correct, expectNothingOf };
}

describeOnEachDatabase("a repeat of another job's action", (fresh) => {
  it('needs its own approval, whose warning only says when, and gives an ID for operators', async () => {
    const jobs = await openJobs({ ...NO_KEY, location: (await fresh()).location });
    const own = await jobs.start(OPERATIONS);
    await own.list();
    const other = await jobs.pay(FINANCE);

    const asked = await own.approveAndApply();

    expect(asked?.context?.['concern']).toMatch(
      new RegExp(
        `^An identical action already ran in another job \\(action ${other.actionId}, started on \\S+ at \\S+ UTC\\)\\. If`,
      ),
    );
    expect(jobs.bank.paid).toEqual([20]);
    await jobs.asActivity(() => jobs.approve(asked!, 'lea'));
    expect(jobs.bank.paid).toEqual([20, 20]);
    await jobs.expectNothingOf(other, own);
  });
});

describe('a plan', () => {
  it("says nothing about another job's waiting plan", async () => {
    const jobs = await openJobs(NO_KEY);
    const other = await jobs.start(FINANCE);
    await other.list();
    const own = await jobs.start(OPERATIONS);

    expect(await own.list()).toContain('An identical action is waiting for approval in another job.');
    await jobs.expectNothingOf(other, own);
  });

  it("accepts the repeat of an application's action without its ID, which the application chose", async () => {
    const jobs = await openJobs(NO_KEY);
    const own = await jobs.start(OPERATIONS);
    await jobs.payDirectly(
      { invoice: 'R-17', amount: 20 },
      { draftId: 'marked-payment-of-invoice-17', run: 'marked-run' },
    );

    expect(await own.list()).toContain('already ran in another job (started on');
    expect(await own.approveAndApply()).toBeUndefined();

    expect(jobs.bank.paid).toEqual([20, 20]);
    await jobs.expectNothingOf({ runId: 'marked-run' }, own);
  });

  it.each([
    ['the same values', PAYMENT],
    ['other values', invoice(21, { invoice: 'R-17' })],
  ])('learns nothing from a key that another job has used for %s', async (_, action) => {
    const jobs = await openJobs();
    const own = await jobs.start(OPERATIONS);
    await own.list(action);
    const other = await jobs.pay(FINANCE);
    const late = await jobs.start(OPERATIONS);

    await own.approveAndApply();
    const refusal = JSON.stringify(await late.add(action));

    expect(jobs.bank.paid).toEqual([20]);
    expect(refusal).toContain('has the same key');
    expect(refusal).not.toMatch(new RegExp(`marked|${other.runId}`));
    await jobs.expectNothingOf(other, own);
  });

  it("is warned of another job's correction without its receipt, reason or author", async () => {
    const jobs = await openJobs();
    const other = await jobs.pay(FINANCE);
    await jobs.correct(other.actionId, other.runId);
    const own = await jobs.start(OPERATIONS);

    const warning = await own.list();
    expect(await own.approveAndApply()).toBeUndefined();

    expect(warning.replace(/started on .*? UTC/, 'TIME')).toBe(
      `This was already recorded as done in another job (action ${other.actionId}, TIME). An operator then found that it didn't happen. If that finding is wrong and you approve, it happens twice.`,
    );
    expect(jobs.bank.paid).toEqual([20, 20]);
    await jobs.expectNothingOf(other, own);
  });
});

describe('the warning about a corrected action', () => {
  it.each<[string, boolean, RunOrigin, (of: string) => RunOrigin]>([
    ['the same named pipeline', true, FINANCE, () => ({ ...FINANCE, requester: 'otto' })],
    ['a continuation of its runs', true, FINANCE, () => ({ ...UNNAMED, requester: 'otto', continuesNamed: true })],
    ['another named pipeline of the same starter', false, FINANCE, () => ({ ...FINANCE, pipeline: 'supplies' })],
    ["a pipeline that only has the named one's name", false, FINANCE, () => UNNAMED],
    ['the same requester', true, UNNAMED, () => ({ ...UNNAMED, pipeline: 'supplies' })],
    ["a run that only claims that requester's name", false, UNNAMED, () => ({ ...UNNAMED, isRequesterProven: false })],
    ['another requester', false, UNNAMED, () => ({ ...UNNAMED, requester: 'otto' })],
    ['a run that continues its run', true, UNNAMED, (of) => ({ ...UNNAMED, requester: 'otto', of })],
  ])('quotes the reason to %s: %s', async (_, isQuoted, first, second) => {
    const jobs = await openJobs();
    const other = await jobs.pay(first);
    await jobs.correct(other.actionId, other.runId);

    const warning = await (await jobs.start(second(other.runId))).list();

    expect(warning).toContain('it happens twice');
    expect(warning.includes('the marked account is closed')).toBe(isQuoted);
  });

  it('tells an application nothing about a run that its action merely names, and still needs approval', async () => {
    const jobs = await openJobs();
    const other = await jobs.pay(FINANCE);
    await jobs.correct(other.actionId, other.runId);

    const next = await jobs.payDirectly({ invoice: 'R-17', amount: 20 }, { run: other.runId });

    const request = await jobs.readRequest(next);
    expect(request).toMatchObject({ status: 'pending', context: { concern: expect.stringContaining('another job') } });
    expect(JSON.stringify(request)).not.toMatch(MARK);
  });
});
