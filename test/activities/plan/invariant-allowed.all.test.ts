import { randomUUID } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { DispatchRequest } from '../../../src/contract/dispatch/dispatch.ts';
import { isFinalStatus } from '../../../src/policy/dispatch/draft-state.ts';
import { auditDatabase } from '../../../src/server/record/audit.ts';
import type { StoreLocation } from '../../../src/store/open.ts';
import { withClockAhead } from '../../support/clock-ahead.ts';
import { describeOnEachDatabase } from '../../support/databases.ts';
import { PAYABLES_RULES } from '../../support/payables.ts';
import { injectCrashes } from './invariant-crashes.ts';
import { invoice, openPaymentRuns } from './payment-run.ts';

const DAY = 86_400_000;
// Those of `PAYABLES_RULES`.
const LIMIT = 500;
const BUDGET = 1_000;
const RULES = {
  asks: '{ version: 2, ask: [{ tool: pay_invoice, approvers: [lea] }] }',
  denies: '{ version: 2, deny: [{ tool: pay_invoice }] }',
};

const arbitraryStep = fc.record({
  size: fc.constantFrom(100, 100, 100, 400, 400, 900),
  /** What happens before the step is reached, or before its claim. */
  change: fc.constantFrom('nothing', 'nothing', 'nothing', 'spent', 'asks', 'denies'),
  isAfterOpening: fc.boolean(),
  /** Whether Lea approves it, if it gets a request of its own. */
  isApproved: fc.boolean(),
});
const arbitraryJob = fc.record({
  lists: fc.array(fc.array(arbitraryStep, { minLength: 1, maxLength: 3 }), { minLength: 1, maxLength: 3 }),
  crashes: fc.array(fc.constantFrom('', '', '', 'before', 'after'), { maxLength: 40, size: 'max' }),
});
type Job = typeof arbitraryJob extends fc.Arbitrary<infer Value> ? Value : never;
type Step = Job['lists'][number][number];

const aStep = (more: Partial<Step> = {}): Step => ({
  size: 100,
  change: 'nothing',
  isAfterOpening: false,
  isApproved: true,
  ...more,
});

/** Random jobs may miss some of the cases that the test requires. */
const EXAMPLE: Job = {
  lists: [
    [aStep(), aStep({ change: 'asks', isAfterOpening: true })],
    [aStep(), aStep({ change: 'spent', isAfterOpening: true }), aStep({ change: 'denies' })],
    [aStep()],
  ],
  crashes: ['after', 'before', '', 'after', '', '', 'before', 'after', '', 'after', 'after', '', 'before'],
};

async function openJobs(location: StoreLocation) {
  // Without a key, nothing else would prevent a second payment.
  const books = await openPaymentRuns({ kind: { undo: 'yes', key: undefined }, location });
  const { desk, bank } = books;
  const crashes = injectCrashes(desk.store);
  const { retry } = crashes;
  const seen = new Set<string>();
  let count = 0;
  let unapproved = 0;

  const anAction = (size: number) => invoice(size, { vendor: `vendor-${(count += 1)}` });

  /** Another run takes whatever is left of the budget. */
  async function spendBudget() {
    while (unapproved < BUDGET) {
      const amount = Math.min(LIMIT, BUDGET - unapproved);
      const request = { draftId: randomUUID(), run: randomUUID(), agent: 'clerk', requester: 'gus' };
      const action = anAction(amount);
      await retry(() => desk.propose({ ...request, approval: 'rules', action }));
      expect(await finish(request, false)).toBe('completed');
      unapproved += amount;
      bank.paid.pop();
    }
  }

  async function finish(action: { draftId: string }, isApproved: boolean) {
    for (let minutes = 0; ; minutes += 2) {
      const { status } = await withClockAhead(minutes * 60_000, () => retry(() => books.proceed(action)));
      if (isFinalStatus(status)) return status;
      if (status === 'needs_reconciliation') {
        // The process died after the claim, and the effect may not have started.
        const outcome = bank.paid.length > 0 ? 'happened' : 'did_not_happen';
        await retry(() => desk.reconcile(action.draftId, { by: 'olga', outcome }));
      }
      const request = status === 'pending' ? await books.readRequest(action) : undefined;
      const vote = { by: 'lea', digest: request?.digest, reason: 'Checked' };
      if (request) await retry(() => desk.tell(action.draftId, isApproved ? 'approve' : 'reject', vote));
    }
  }

  async function runStep(draftId: string, step: Step, hasVotes: boolean) {
    const change = async () => {
      if (step.change === 'spent') await withoutCrashes(spendBudget);
      else if (step.change !== 'nothing') books.writeRules(RULES[step.change]);
    };
    if (!step.isAfterOpening) await change();
    await retry(() => desk.propose({ draftId } as DispatchRequest));
    if (step.isAfterOpening) await change();
    await finish({ draftId }, step.isApproved);
    books.writeRules(PAYABLES_RULES);

    const paid = bank.paid.splice(0);
    if (paid.length === 0) return void seen.add(`unpaid: ${step.change}`);
    expect(paid).toEqual([step.size]);
    expect(step.change).not.toBe('denies');
    const own = await books.readRequest({ draftId });
    if (own !== undefined) {
      expect(own).toMatchObject({ status: 'approved', votes: [{ by: 'lea' }] });
      if (!hasVotes) seen.add(`asked: ${step.change}`);
    }
    const { draft } = (await desk.store.requests.get(draftId))!.state;
    if (draft?.charges?.length) unapproved += step.size;
    if (own !== undefined || hasVotes) return;

    const [claim] = await desk.store.ledger.listEntries({ type: 'effect.claimed', fields: { draftId } });
    expect(claim?.body['verdict']).toBe('allow');
    expect(step.change).toBe('nothing');
    expect(draft?.charges?.length).toBe(1);
    expect(step.size).toBeLessThanOrEqual(LIMIT);
    expect(unapproved).toBeLessThanOrEqual(BUDGET);
    seen.add('allowed');
  }

  let planned: readonly string[] = [];
  async function withoutCrashes(work: () => Promise<void>) {
    crashes.plan([]);
    await work();
    crashes.plan(planned);
  }

  async function runJob(job: Job) {
    unapproved = 0;
    planned = job.crashes;
    crashes.plan([]);
    const run = await books.start({ replan: true, runIfAllowed: true });
    let needsPerson = false;
    for (const [index, steps] of job.lists.entries()) {
      crashes.plan(planned);
      for (const [at, { size }] of steps.entries()) {
        const action = anAction(size);
        await retry(() => run.add(action, {}, at + 1));
      }
      await retry(run.submit);
      const hasVotes: boolean = (await run.readPlan()).allowedBy === undefined;
      expect(needsPerson && !hasVotes).toBe(false);
      seen.add(`${index === 0 ? 'first' : 'later'} plan ${hasVotes ? 'waited' : 'allowed'}`);
      if (hasVotes) await retry(() => run.vote('lea'));

      crashes.plan(planned);
      for (;;) {
        const next = await retry(() => run.openTurn('EXECUTE'));
        if (!('do' in next) || next.do !== 'apply') break;
        await runStep(next.draftId, steps[next.number - 1]!, hasVotes);
      }
      needsPerson = hasVotes || (await run.readAgent()).planProgress?.stop !== undefined;
    }
  }

  return { runJob, seen, crashes, store: desk.store };
}

describeOnEachDatabase('with runIfAllowed, and any plans, rules and crashes', (fresh) => {
  it('an action runs at most once, with votes or with an allow verdict at its claim and within its budget', async () => {
    const { runJob, seen, crashes, store } = await openJobs((await fresh()).location);
    let days = 0;
    // Each job has a new budget.
    const property = fc.asyncProperty(arbitraryJob, (job) => withClockAhead((days += 2) * DAY, () => runJob(job)));
    await fc.assert(property, { numRuns: 12, examples: [[EXAMPLE]] });

    expect(crashes.count()).toBeGreaterThan(0);
    expect([...seen]).toEqual(
      expect.arrayContaining([
        'allowed',
        'later plan allowed',
        'later plan waited',
        'asked: asks',
        'asked: spent',
        'unpaid: denies',
      ]),
    );
    expect(await auditDatabase(store)).toMatchObject({ ok: true });
  }, 300_000);
});
