import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ExpandedPipeline } from '../../../src/contract/run/short-pipeline.ts';
import { MinimumApprovalRules } from '../../../src/policy/approval/approval-rules.ts';
import { findCurrentStep, stopPlan } from '../../../src/policy/plan/progress.ts';
import { bindToRules } from '../../../src/policy/run/listed-kinds.ts';
import { SHORT_PIPELINE } from '../../support/pipelines.ts';
import { by, invoice } from './payment-run.ts';
import { startReplanning } from './replan-run.ts';

const toKinds = (isListed: boolean) => (isListed ? ['pay_invoice'] : []);

/** Returns the stage as a worker opens it, under the name that the harness uses. */
function expand(isListed: boolean, changed: object = {}) {
  const [stage] = bindToRules(ExpandedPipeline.parse({ ...SHORT_PIPELINE, ...changed }), toKinds(isListed)).stages;
  return { stage: { ...stage, name: 'pay' } };
}

async function startShort(isListed: boolean, kind: object = {}) {
  const run = await startReplanning(expand(isListed), kind);
  run.listKinds(toKinds(isListed));
  return run;
}

describe.each([
  ['a kind that the rules allow', true, 'no'],
  ['an irreversible kind without rules', false, 'no'],
  ['a reversible kind without rules', false, 'yes'],
])('%s needs its own approval', (_kind, isListed, undo) => {
  it('after ten plans', async () => {
    const run = await startShort(isListed, { undo });
    for (let amount = 1; amount <= 10; amount++) await run.carryOut([invoice(amount)]);

    expect(await run.propose(invoice(11))).toMatchObject({ status: 'pending' });
    expect(run.bank.paid).toHaveLength(10);
  });

  it('after a restore has left it open whether a step ran', async () => {
    const run = await startShort(isListed, { undo });
    const steps = [invoice(1), invoice(2)] as const;
    await run.list(steps);
    await run.vote('lea');
    await run.openStep();
    await run.desk.store.agents.update(run.agentId, (changing) =>
      stopPlan(changing, findCurrentStep(changing.agent)!, { cause: 'lost', reason: 'It may have run.' }),
    );
    await run.nextTurn();

    expect(await run.propose(steps[1])).toMatchObject({ status: 'pending' });
    expect(run.bank.paid).toEqual([]);
  });
});

describe('while a plan waits', () => {
  it("a kind that's removed from the rules doesn't run", async () => {
    const run = await startShort(true);
    await run.list([invoice(1)]);
    run.listKinds([]);
    await run.vote('lea');
    await run.apply();

    expect(run.bank.paid).toEqual([]);
  });

  it("a kind that's added to the rules follows them", async () => {
    const run = await startShort(false);
    await run.list([invoice(1), invoice(2, { vendor: 'shady' })]);
    run.listKinds(['pay_invoice']);
    await run.vote('lea');
    const step = await run.openStep();
    await run.proceed(step!);
    await run.apply();

    expect((await run.desk.store.requests.get(step!.draftId))?.state.draft?.request.approval).toBe('rules');
    expect(run.bank.paid).toEqual([1]);
  });
});

it.each([true, false])('an unproven start refuses irreversible steps despite allowNone (listed: %s)', async (is) => {
  const run = await startShort(is);
  const approvalRules = MinimumApprovalRules.parse({ irreversible: { allowNone: true, veto: false } });
  run.desk.configure({ trustNamespace: false, approvalRules });

  await expect(run.list([invoice(1)])).rejects.toThrow(/nobody was asked.*mandate prove start/);
});

it('a short form and its long form give the same run', async () => {
  const jobs = fc.record({
    isListed: fc.boolean(),
    undo: fc.constantFrom('yes', 'no'),
    approvers: fc.subarray(['lea', 'fay', 'max'], { minLength: 1 }),
    approval: fc.record({ timeoutSeconds: fc.integer({ min: 600, max: 90_000 }) }, { requiredKeys: [] }),
    approvalRules: fc.constantFrom({}, { irreversible: { allowNone: true } }, { pay_invoice: { quorum: 2 } }),
    amounts: fc.uniqueArray(fc.constantFrom(1, 400, 499, 900, 20_000), { minLength: 1, maxLength: 3 }),
    verdict: fc.constantFrom('approve', 'approve', 'approve', 'reject'),
  });

  await fc.assert(
    fc.asyncProperty(jobs, async ({ isListed, undo, approvers, approval, approvalRules, amounts, verdict }) => {
      const actions = amounts.map((amount) => invoice(amount));
      async function observe(setup: Parameters<typeof startReplanning>[0]) {
        const run = await startReplanning(setup, { undo });
        run.listKinds(toKinds(isListed));
        run.desk.configure({ approvalRules: MinimumApprovalRules.parse(approvalRules) });
        const { steps } = await run.list(actions);
        const plan = await run.vote(approvers[0]!, { verdict });
        const waiting = await run.apply();
        const entries = await run.desk.store.ledger.listEntries({ run: run.runId });
        return {
          steps: steps.map(({ title, asks, warnings, irreversible }) => ({ title, asks, warnings, irreversible })),
          plan: [plan.status, plan.approvers],
          waiting: [waiting?.title, waiting?.approvers],
          entries: entries.map(({ type }) => type),
          paid: run.bank.paid,
        };
      }
      const long = { plan: { ...approval, ...by(...approvers) }, terms: { approval: isListed ? 'rules' : 'none' } };

      expect(await observe(expand(isListed, { approvers, approval }))).toEqual(await observe(long));
    }),
    { numRuns: 12 },
  );
});
