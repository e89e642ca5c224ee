import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { Action } from '../../../src/contract/action.ts';
import type { DispatchRequest } from '../../../src/contract/dispatch/dispatch.ts';
import { isFinalStatus } from '../../../src/policy/dispatch/draft-state.ts';
import type { StoreLocation } from '../../../src/store/open.ts';
import { withClockAhead } from '../../support/clock-ahead.ts';
import { describeOnEachDatabase } from '../../support/databases.ts';
import { PAYABLES_RULES } from '../../support/payables.ts';
import { injectCrashes } from './invariant-crashes.ts';
import { arbitraryJob, LONG_JOB, SINGLE_PLAN_JOB, type Job, type List, type Payment } from './invariant-jobs.ts';
import { invoice, openPaymentRuns } from './payment-run.ts';

const DAY = 86_400_000;
// An edit adds this. A job has fewer payments, so an edited amount still identifies its payment.
const EDIT = 50;

interface Step extends Payment {
  readonly sum: number;
  readonly action: Action;
}

interface Approved {
  readonly id: string;
  readonly number: number;
  /** Those who approved it, and still have the right to. */
  readonly voters: readonly string[];
  readonly barred: string | undefined;
}

/** Returns a function that runs a job and checks the guarantees, and the cases that the jobs have met. */
async function openJobs(location: StoreLocation) {
  // Without a key, nothing else would prevent a second payment.
  const books = await openPaymentRuns({ kind: { undo: 'yes', key: undefined }, location });
  const { desk, bank } = books;
  const crashes = injectCrashes(desk.store);
  const { retry } = crashes;
  const seen = new Set<string>();
  const listPaid = () => bank.paid.map((amount) => (amount % 100 < EDIT ? amount : amount - EDIT));
  type Run = Awaited<ReturnType<typeof books.start>>;

  function prepareBank({ bank: behaviour, rules, sum }: Step) {
    books.writeRules(rules.text);
    bank.results.length = 0;
    if (behaviour === 'pays') return;
    bank.results.push(() => {
      if (behaviour === 'refuses') return { failed: 'The bank is closed' };
      if (behaviour === 'pays silently') bank.paid.push(sum);
      throw new Error('The bank did not answer');
    });
  }

  async function approve({ draftId }: { draftId: string }, by: string, { isEdited, sum }: Step) {
    const tell = async (more: object) =>
      desk.tell(draftId, 'approve', { by, digest: (await books.readRequest({ draftId }))?.digest, ...more });
    if (isEdited) await retry(() => tell({ edits: { amount: sum + EDIT } }));
    await retry(() => tell({}));
  }

  async function finish(action: { draftId: string }, step: Step) {
    const left = [...step.voters];
    for (let minutes = 0; ; minutes += 2) {
      const { status } = await withClockAhead(minutes * 60_000, () => retry(() => books.proceed(action)));
      if (isFinalStatus(status)) return;
      if (status === 'needs_reconciliation') {
        const outcome = listPaid().includes(step.sum) ? 'happened' : 'did_not_happen';
        seen.add(`unknown, ${outcome}`);
        await retry(() => desk.reconcile(action.draftId, { by: 'olga', outcome }));
        return;
      }
      const voter = status === 'pending' ? left.shift() : undefined;
      if (voter !== undefined) await approve(action, voter, step);
      else if (status === 'pending') await withClockAhead(30 * DAY, () => retry(() => books.proceed(action)));
    }
  }

  /** Returns whether the action was paid on its own request, on the plan's, or not at all. */
  async function expectApproved(job: Job, action: { draftId: string }, step: Step, plan: Approved, isStep: boolean) {
    if (!listPaid().includes(step.sum)) return 'unpaid';
    const own = await books.readRequest(action);
    const isEdited = bank.paid.includes(step.sum + EDIT);
    const needsPlanApprovers = !isStep || isEdited || plan.barred !== undefined;
    if (own === undefined) {
      expect(needsPlanApprovers).toBe(false);
      expect(await desk.outcome(action.draftId)).toMatchObject({ approvedIn: plan.id });
    } else expect(own.status).toBe('approved');

    const voters = own === undefined ? plan.voters : listApprovers(own.votes).filter((id) => id !== plan.barred);
    expect(voters).toEqual(expect.arrayContaining(step.rules.needs(step.sum)));
    for (const terms of [job.approval, needsPlanApprovers && job.plan]) {
      if (typeof terms !== 'object') continue;
      expect(terms.approvers.filter(({ id }) => voters.includes(id)).length).toBeGreaterThanOrEqual(terms.rule.quorum);
    }
    if (isEdited) seen.add('edited');
    if (plan.barred !== undefined) seen.add('asked after a lost right');
    return own === undefined ? 'covered' : 'asked';
  }

  /** Sends a turn's events in any order, some of them twice. The agent also repeats what it must not list again. */
  async function makeList(run: Run, steps: readonly Step[], settled: readonly Step[], list: List, mayClear: boolean) {
    const isCleared = mayClear && list.isCleared;
    const dropped = isCleared ? [invoice(7), steps.at(-1)!.action, 'clear' as const] : [];
    const events = [...dropped, ...[...steps, ...settled].map(({ action }) => action)];
    const numbers = events.map((_, index) => index + 1);
    const rank = (index: number) => list.arrivals[index % list.arrivals.length]!;
    const repeated = numbers.filter((number) => rank(number) % 3 === 0);
    const order = [...numbers, ...repeated]
      .map((number, index) => ({ number, rank: rank(index) }))
      .toSorted((one, other) => one.rank - other.rank)
      .map(({ number }) => number);
    for (const number of order) {
      const event = events[number - 1]!;
      await retry(() => (event === 'clear' ? run.send({ type: 'clear_plan' }, number) : run.add(event, {}, number)));
    }

    const listed = await retry(run.submit);
    expect(listed.steps.map(({ action }) => action)).toEqual(steps.map(({ action }) => action));
    if (!isCleared) return;
    const [first, last] = [order.indexOf(dropped.length), order.lastIndexOf(dropped.length)];
    if (first !== last) seen.add('cleared twice');
    if (order.slice(0, first).some((number) => number > dropped.length)) seen.add('cleared late');
    if (order.slice(first).includes(1)) seen.add('cleared early');
  }

  async function decide(
    run: Run,
    steps: readonly Step[],
    { votes, dissents }: List,
    earlierDigest: string | undefined,
  ) {
    if (earlierDigest !== undefined)
      for (const person of votes) await retry(() => run.vote(person, { digest: earlierDigest }));
    expect(await run.readPlan()).toMatchObject({ status: 'pending', votes: [] });

    const skip = steps.flatMap(({ isUnticked }, index) => (isUnticked ? index + 1 : []));
    for (const [index, person] of votes.entries())
      await retry(() => run.vote(person, dissents && index === 0 ? { verdict: 'reject' } : { edits: { skip } }));
    return run.readPlan();
  }

  async function applyPlan(job: Job, run: Run, steps: readonly Step[], plan: Approved, earlierVoters: string[]) {
    for (;;) {
      const next = await retry(() => run.openTurn('EXECUTE'));
      if (!('do' in next) || next.do !== 'apply') return;
      const step = steps[next.number - 1]!;
      prepareBank(step);
      await retry(() => desk.propose({ draftId: next.draftId } as DispatchRequest));
      await finish(next, step);

      const how = await expectApproved(job, next, step, plan, true);
      if (how !== 'unpaid') seen.add(`${plan.number === 1 ? 'step' : 'later step'} ${how}`);
      else if (step.bank === 'refuses' && bank.results.length === 0) seen.add('failed');
      const missing = step.rules.needs(step.sum).filter((id) => !plan.voters.includes(id));
      if (how === 'asked' && missing.some((id) => earlierVoters.includes(id))) seen.add('asked an earlier voter again');
    }
  }

  async function runJob(job: Job) {
    let count = 0;
    const toStep = (payment: Payment): Step => {
      const sum = payment.size + (count += 1);
      return { ...payment, sum, action: invoice(sum) };
    };
    crashes.plan([]);
    bank.paid.length = 0;
    const { replan, approval } = job;
    const editable = typeof approval === 'object' ? { ...approval, editable: ['amount'] } : approval;
    const run = await books.start({ plan: job.plan, replan, terms: { approval: editable } });

    const settled: Step[] = [];
    const earlierVoters: string[] = [];
    let remaining: Step[] = [];
    let earlierDigest: string | undefined;
    for (const [index, list] of job.lists.entries()) {
      books.writeRules(PAYABLES_RULES);
      desk.configure({ auditors: [] });
      crashes.plan(job.crashes);
      const steps = [...remaining.map((step) => ({ ...step, bank: 'pays' as const })), ...list.steps.map(toStep)];
      await makeList(run, steps, settled.slice(-3), list, replan);
      const decided = await decide(run, steps, list, earlierDigest);

      const approvers = listApprovers(decided.votes);
      const barred = list.losesRight ? approvers[0] : undefined;
      if (barred !== undefined) desk.configure({ auditors: [{ id: barred }] });
      const voters = approvers.filter((id) => id !== barred);
      const plan = { id: decided.requestId, number: index + 1, voters, barred };
      const before = listPaid();
      crashes.plan(job.crashes);
      await applyPlan(job, run, steps, plan, earlierVoters);

      const ticked = decided.status === 'approved' ? steps.filter(({ isUnticked }) => !isUnticked) : [];
      const hasStopped = (await run.readAgent()).planProgress?.stop !== undefined;
      const done = hasStopped ? ticked.slice(0, bank.paid.length - before.length) : ticked;
      expect(listPaid()).toEqual([...before, ...done.map(({ sum }) => sum)]);
      if (decided.status !== 'approved') return void (index > 0 && seen.add('later plan not approved'));
      if (done.length > 0 && remaining.length > 0) seen.add('paid after a stop');

      const unticked = steps.filter(({ isUnticked }) => isUnticked);
      if (!replan) return proposeExtra(job, run, toStep(job.extra), unticked, plan);
      settled.push(...done.slice(-1), ...unticked);
      remaining = ticked.slice(done.length);
      earlierVoters.push(...approvers);
      earlierDigest = decided.digest;
    }
  }

  async function proposeExtra(job: Job, run: Run, extra: Step, unticked: readonly Step[], plan: Approved) {
    crashes.plan([]);
    prepareBank({ ...extra, bank: 'pays' });
    for (const { action } of unticked) expect(await run.propose(action)).toMatchObject({ status: 'rejected' });
    const action = await run.propose(extra.action);
    await finish(action, extra);
    seen.add(`extra ${await expectApproved(job, action, extra, plan, false)}`);
  }

  return async (jobs: fc.Arbitrary<Job>, example: Job, numRuns: number) => {
    let days = 0;
    // Each job has a new budget.
    const property = fc.asyncProperty(jobs, (job) => withClockAhead((days += 2) * DAY, () => runJob(job)));
    await fc.assert(property, { numRuns, examples: [[example]] });
    expect(crashes.count()).toBeGreaterThan(0);
    return [...seen];
  };
}

function listApprovers(votes: readonly { readonly by: string; readonly verdict: string }[]): string[] {
  return votes.filter(({ verdict }) => verdict === 'approve').map((vote) => vote.by);
}

describeOnEachDatabase('with any plan, votes, rules and crashes', (fresh) => {
  it('an action runs as a ticked step or on its own approval, in order and at most once', async () => {
    const check = await openJobs((await fresh()).location);
    const seen = await check(arbitraryJob(false), SINGLE_PLAN_JOB, 14);

    expect(seen).toEqual(expect.arrayContaining(['step covered', 'step asked', 'extra asked']));
  }, 300_000);

  it('the same holds across plans, and votes on one plan never count for another', async () => {
    const check = await openJobs((await fresh()).location);
    const seen = await check(arbitraryJob(true), LONG_JOB, 6);

    expect(seen).toEqual(
      expect.arrayContaining([
        'later step covered',
        'later step asked',
        'later plan not approved',
        'asked an earlier voter again',
        'asked after a lost right',
        'failed',
        'paid after a stop',
        'unknown, happened',
        'unknown, did_not_happen',
        'edited',
        'cleared twice',
        'cleared early',
        'cleared late',
      ]),
    );
  }, 300_000);
});
