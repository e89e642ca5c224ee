import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { DispatchRequest } from '../../../src/contract/dispatch/dispatch.ts';
import { isFinalStatus } from '../../../src/policy/dispatch/draft-state.ts';
import { withClockAhead } from '../../support/clock-ahead.ts';
import { describeOnEachDatabase } from '../../support/databases.ts';
import { PAYABLES_RULES } from '../../support/payables.ts';
import { by, invoice, openPaymentRuns } from './payment-run.ts';

const PEOPLE = ['lea', 'fay', 'ben'];
const RULES = [
  { text: PAYABLES_RULES, needs: (sum: number) => [...(sum > 500 ? ['lea'] : []), ...(sum > 10_000 ? ['fay'] : [])] },
  { text: '{ version: 2, allow: [{ tool: pay_invoice }] }', needs: () => [] },
  { text: '{ version: 2, ask: [{ tool: pay_invoice, approvers: [ben] }] }', needs: () => ['ben'] },
];

const terms = fc
  .record({
    ids: fc.shuffledSubarray(PEOPLE, { minLength: 1 }),
    quorum: fc.integer({ min: 1, max: 2 }),
    veto: fc.boolean(),
  })
  .map(({ ids, quorum, veto }) => ({ ...by(...ids), rule: { quorum: Math.min(quorum, ids.length), veto } }));
const rarely = fc.nat(5).map((number) => number === 3);
const payment = fc.record({
  size: fc.constantFrom(100, 900, 20_000),
  isUnticked: rarely,
  fails: rarely,
  rules: fc.constantFrom(...RULES),
  voters: fc.shuffledSubarray(PEOPLE, { minLength: 2 }),
});
const job = fc.record({
  plan: terms,
  approval: fc.oneof(fc.constantFrom('rules', 'none'), terms),
  votes: fc.shuffledSubarray(PEOPLE, { minLength: 3 }),
  dissents: rarely,
  steps: fc.array(payment, { minLength: 2, maxLength: 4 }),
  extra: payment,
  // For each write in turn: whether the process dies before it, or before it hears of its success.
  crashes: fc.array(fc.constantFrom('', '', '', 'before', 'after'), { maxLength: 40, size: 'max' }),
});

describeOnEachDatabase('with any plan, votes, rules and crashes', (fresh) => {
  it('an action runs as a ticked step or on its own approval, in order and at most once', async () => {
    // Without a key, nothing else would prevent a second payment.
    const books = await openPaymentRuns({ kind: { undo: 'yes', key: undefined }, location: (await fresh()).location });
    const { desk, bank } = books;
    const seen = new Set<string>();
    let crashes: string[] = [];
    let crashCount = 0;
    let days = 0;

    function crashIn<Owner>(owner: Owner, ...names: (keyof Owner)[]) {
      for (const name of names) {
        const write = owner[name] as (...args: unknown[]) => Promise<unknown>;
        owner[name] = (async (...args: unknown[]) => {
          const crash = crashes.shift();
          const result = crash === 'before' ? undefined : await write(...args);
          if (!crash) return result;
          crashCount += 1;
          throw new Error('killed');
        }) as never;
      }
    }
    crashIn(desk.store.agents, 'update', 'judgeProposalOnce');
    crashIn(desk.store.requests, 'upsertRequest', 'updateRequest', 'claimRequestEffect');

    /** As Temporal does. */
    async function retry<T>(activity: () => Promise<T>): Promise<T> {
      const before = crashCount;
      return activity().catch((error: unknown) => (crashCount > before ? retry(activity) : Promise.reject(error)));
    }

    async function finish(action: { draftId: string }, voters: readonly string[]) {
      const left = [...voters];
      for (let minutes = 0; ; minutes += 2) {
        const { status } = await withClockAhead(minutes * 60_000, () => retry(() => books.proceed(action)));
        if (isFinalStatus(status) || status === 'needs_reconciliation') return status;
        const voter = status === 'pending' ? left.shift() : undefined;
        if (voter !== undefined) await retry(() => desk.tell(action.draftId, 'approve', { by: voter }));
        else if (status === 'pending') await withClockAhead(30 * 86_400_000, () => retry(() => books.proceed(action)));
      }
    }

    const property = fc.asyncProperty(job, ({ plan, approval, votes, dissents, steps, extra, ...chance }) =>
      // Each case has a new budget.
      withClockAhead((days += 2) * 86_400_000, async () => {
        crashes = [];
        bank.paid.length = 0;
        books.writeRules(PAYABLES_RULES);
        const run = await books.start({ plan, terms: { approval } });
        const sums = steps.map(({ size }, index) => size + index);
        const actions = sums.map((sum) => invoice(sum));
        const skip = steps.flatMap(({ isUnticked }, index) => (isUnticked ? index + 1 : []));
        const ticked = sums.filter((_, index) => !skip.includes(index + 1));
        crashes = [...chance.crashes];
        for (const [index, action] of [...actions.entries()].reverse())
          await retry(() => run.add(action, {}, index + 1));
        await retry(run.submit);
        for (const [index, person] of votes.entries())
          await retry(() => run.vote(person, dissents && index === 0 ? { verdict: 'reject' } : { edits: { skip } }));
        const decided = await run.readPlan();

        async function expectApproved(
          action: { draftId: string },
          sum: number,
          rules: (typeof RULES)[number],
          isStep: boolean,
        ) {
          if (!bank.paid.includes(sum)) return;
          const own = await books.readRequest(action);
          const request = own ?? (isStep ? decided : undefined);
          const voters = request?.votes.filter(({ verdict }) => verdict === 'approve').map((vote) => vote.by) ?? [];
          const required = [...(typeof approval === 'object' ? [approval] : []), ...(isStep ? [] : [plan])];
          expect([decided.status, request?.status]).toEqual(['approved', 'approved']);
          expect(voters).toEqual(expect.arrayContaining(rules.needs(sum)));
          for (const { approvers, rule } of required)
            expect(approvers.filter(({ id }) => voters.includes(id)).length).toBeGreaterThanOrEqual(rule.quorum);
          seen.add(`${isStep ? 'step' : 'extra'} ${own ? 'asked' : 'covered'}`);
        }

        for (;;) {
          const next = await retry(() => run.openTurn('EXECUTE'));
          if (!('do' in next) || next.do !== 'apply') break;
          const { rules, fails, voters, size } = steps[next.number - 1]!;
          books.writeRules(rules.text);
          bank.results.splice(0, Infinity, ...(fails ? [() => ({ failed: 'The bank is closed' })] : []));
          await retry(() => desk.propose({ draftId: next.draftId } as DispatchRequest));
          const status = await finish(next, voters);
          await expectApproved(next, size + next.number - 1, rules, true);
          if (status === 'needs_reconciliation')
            await retry(() => desk.reconcile(next.draftId, { by: 'olga', outcome: 'did_not_happen' }));
        }
        const { planProgress } = await run.readAgent();
        const isComplete = planProgress !== undefined && planProgress.stop === undefined;
        expect(bank.paid).toEqual(isComplete ? ticked : ticked.slice(0, bank.paid.length));
        if (planProgress === undefined) return;

        crashes = [];
        bank.results.length = 0;
        books.writeRules(extra.rules.text);
        for (const number of skip)
          expect(await run.propose(actions[number - 1]!)).toMatchObject({ status: 'rejected' });
        const action = await run.propose(invoice(extra.size + 9));
        await finish(action, extra.voters);
        await expectApproved(action, extra.size + 9, extra.rules, false);
      }),
    );
    await fc.assert(property, { numRuns: 40 });

    expect(seen).toEqual(new Set(['step covered', 'step asked', 'extra asked']));
    expect(crashCount).toBeGreaterThan(0);
  }, 300_000);
});
