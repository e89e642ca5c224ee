import { describe, expect, it } from 'vitest';
import { readAppliedPlans } from '../../../src/activities/run/read-plans.ts';
import type { DispatchRequest } from '../../../src/contract/dispatch/dispatch.ts';
import { holdDraft } from '../../../src/policy/dispatch/draft-state.ts';
import { auditDatabase } from '../../../src/server/record/audit.ts';
import { createLocalChecker } from '../../../src/worker/check-action.ts';
import { withClockAhead } from '../../support/clock-ahead.ts';
import { PAYABLES_RULES } from '../../support/payables.ts';
import { invoice, openPaymentRuns } from './payment-run.ts';

const HOUR = 3_600_000;
const WAITING = { status: 'pending', deferred: { awaits: 'rules' } };
const VENDOR = { vendor: { iban: 'DE02 1203', isBlocked: false } };

type Part = 'context' | 'inspect' | 'check' | 'rules';

/** Lea has approved three payments. `setDown` takes a part out of service, or brings it back. */
async function approvePayments({ downInPlanning, terms }: { downInPlanning?: Part; terms?: object } = {}) {
  let down = downInPlanning;
  const unlessDown = (part: Part, value: unknown) => async () =>
    down === part ? Promise.reject(new Error('The books are closed')) : value;
  const kind = {
    context: unlessDown('context', VENDOR),
    inspect: unlessDown('inspect', 'Due today'),
    check: unlessDown('check', undefined),
  };
  const runs = await openPaymentRuns({ kind });
  const { desk, writeRules } = runs;
  desk.configure({ checkAction: createLocalChecker(desk.deps) });
  const run = await runs.plan([invoice(901), invoice(902), invoice(903)], terms && { terms });
  await run.vote('lea');

  function setDown(part: Part | undefined): void {
    down = part;
    writeRules(part === 'rules' ? 'version: 2\nalow: []' : PAYABLES_RULES);
  }
  const readStop = async () => {
    await run.openTurn('EXECUTE');
    return (await run.readAgent()).planProgress?.stop;
  };
  const listAlerts = () => desk.notices(run.runId).filter((notice) => notice.class === 'plan_waiting');
  return { ...runs, run, setDown, readStop, listAlerts };
}

it("alerts operators once if a run's action outside a plan can't be checked", async () => {
  const { run, setDown, desk } = await approvePayments();
  await run.apply();
  const action = await run.propose(invoice(904, { vendor: 'other' }));
  await desk.tell(action.draftId, 'approve', { by: 'lea', digest: action.digest });
  setDown('rules');
  for (let minutes = 0; minutes < 24; minutes += 2)
    await withClockAhead(minutes * 60_000, () => desk.goOn(action.draftId));

  expect(desk.notices(run.runId).filter((notice) => notice.class === 'worker_missing')).toHaveLength(1);
});

describe.each(['context', 'rules', 'inspect', 'check'] as const)('while %s is unavailable, a step', (part) => {
  it("waits, and then runs under the plan's votes", async () => {
    const { run, setDown, proceed, bank, desk } = await approvePayments();
    await proceed((await run.openStep())!);
    setDown(part);
    const step = (await run.openStep())!;

    expect(await proceed(step)).toMatchObject(WAITING);
    const [plan] = (await readAppliedPlans(run.runId, desk.store, Infinity))!;
    expect(plan?.steps[1]).toMatchObject({ status: 'waiting', waitsFor: expect.stringContaining('facts') });
    expect(await auditDatabase(desk.store)).toMatchObject({ ok: true });

    setDown(undefined);
    expect(await proceed(step)).toMatchObject({ status: 'completed', approvedIn: (await run.readPlan()).requestId });
    await run.apply();

    const types = await desk.recorded(run.runId);
    const count = (type: string) => types.filter((each) => each === type).length;
    expect(bank.paid).toEqual([901, 902, 903]);
    expect(['approval.requested', 'draft.deferred', 'draft.judged'].map(count)).toEqual([1, 1, 3]);
    expect(await auditDatabase(desk.store)).toMatchObject({ ok: true });
  });

  it.each(['opens', 'is claimed'])('alerts operators once if it lasts when the step %s', async (moment) => {
    const { run, setDown, desk, listAlerts } = await approvePayments();
    if (moment === 'opens') setDown(part);
    const { draftId } = (await run.openStep())!;
    setDown(part);
    const counts = [];
    for (let minutes = 0; minutes < 24; minutes += 2) {
      await withClockAhead(minutes * 60_000, () => desk.goOn(draftId));
      counts.push(listAlerts().length);
    }

    // The claim doesn't call `inspect`.
    const isHeld = moment === 'opens' || part !== 'inspect';
    expect(counts[3]).toBe(0);
    expect(counts.at(-1)).toEqual(isHeld ? 1 : 0);
  });
});

describe('a waiting step', () => {
  async function openWaitingStep(setup?: Parameters<typeof approvePayments>[0], afterMs = 0) {
    const approved = await approvePayments(setup);
    approved.setDown('context');
    return { ...approved, step: (await withClockAhead(afterMs, approved.run.openStep))! };
  }

  it.each([
    { terms: {}, opensAfter: 23, expiresAfter: 25 },
    { terms: { ttlSeconds: 3_600 }, opensAfter: 0, expiresAfter: 2 },
  ])("expires with the plan's approval: $terms", async ({ terms, opensAfter, expiresAfter }) => {
    const { step, proceed, readStop, desk } = await openWaitingStep({ terms }, opensAfter * HOUR);

    expect(await withClockAhead(expiresAfter * HOUR, () => proceed(step))).toMatchObject({
      status: 'expired',
      errorCause: { code: 'start_overdue' },
    });
    expect(await readStop()).toMatchObject({ step: 1, reason: expect.stringContaining('The books are closed') });
    expect(await auditDatabase(desk.store)).toMatchObject({ ok: true });
  });

  it.each([23, 25])('from hour %i needs its own request if it resumes after the expiry', async (hours) => {
    const { step, setDown, proceed, readRequest } = await openWaitingStep({}, hours * HOUR);
    setDown(undefined);
    await withClockAhead(26 * HOUR, () => proceed(step));

    expect(await readRequest(step)).toMatchObject({ context: { concern: expect.stringMatching(/expired/) } });
  });

  it('is judged by the rules that apply when it resumes', async () => {
    const { step, setDown, writeRules, proceed } = await openWaitingStep();
    setDown(undefined);
    writeRules('{ version: 2, deny: [{ tool: pay_invoice, because: the year is closed }] }');

    expect(await proceed(step)).toMatchObject({ status: 'rejected', errorCause: { code: 'denied' } });
  });

  it('is opened once and runs once if its activities are repeated', async () => {
    const { run, step, setDown, desk, proceed, bank } = await openWaitingStep();
    await expect(run.openTurn('EXECUTE')).rejects.toThrow('still open');
    setDown(undefined);
    await desk.propose(step as DispatchRequest);
    await Promise.all([desk.pass(step.draftId), desk.pass(step.draftId)]);
    await proceed(step);

    expect(bank.paid).toEqual([901]);
    expect(await auditDatabase(desk.store)).toMatchObject({ ok: true });
  });

  it('still needs an operator after a restore', async () => {
    const { step, setDown, desk, proceed, bank } = await openWaitingStep();
    await desk.store.requests.updateRequest({ id: step.draftId, call: 'restore', nowMs: Date.now() }, (stored) => ({
      state: { ...stored!.state, draft: holdDraft(stored!.state.draft!, new Date().toISOString()) },
      createCallerAnswer: () => null,
    }));
    await proceed(step);
    setDown(undefined);

    expect(await proceed(step)).toMatchObject({ status: 'approved', errorCause: { code: 'restored' } });
    expect(bank.paid).toEqual([]);
  });
});

it("a step that the rules don't govern waits for its details too", async () => {
  let isDown = false;
  const inspect = async () => (isDown ? Promise.reject(new Error('The books are closed')) : 'Due today');
  const { plan, desk, listKinds, proceed } = await openPaymentRuns({ kind: { inspect } });
  desk.configure({ checkAction: createLocalChecker(desk.deps) });
  listKinds([]);
  const run = await plan([invoice(1)], { terms: { approval: { approvers: [{ id: 'lea' }] } } });
  await run.vote('lea');
  isDown = true;
  const step = (await run.openStep())!;
  expect(await proceed(step)).toMatchObject(WAITING);
  isDown = false;

  expect(await proceed(step)).toMatchObject({ status: 'completed' });
});

describe.each(['this version', '0.7.0'])('in a list of %s, a failed lookup', (version) => {
  it.each([
    { downInPlanning: 'context', status: 'rejected' },
    { downInPlanning: 'check', status: 'pending' },
  ] as const)('leaves the step $status if $downInPlanning failed during planning', async ({ status, ...setup }) => {
    const { run, setDown, proceed, desk } = await approvePayments(setup);
    await run.openTurn('EXECUTE');
    if (version === '0.7.0')
      await desk.store.agents.update(run.agentId, (changing) => {
        const planProgress = JSON.parse(JSON.stringify(changing.agent.planProgress).replaceAll(/,"cause":"\w+"/g, ''));
        changing.agent = { ...changing.agent, planProgress };
      });
    setDown('context');

    expect(await proceed((await run.openStep())!)).toMatchObject({ status });
  });
});

it('an action after the plan is still refused if its lookup fails', async () => {
  const { run, setDown } = await approvePayments();
  await run.apply();
  setDown('context');

  expect(await run.propose(invoice(4))).toMatchObject({ status: 'rejected' });
});
