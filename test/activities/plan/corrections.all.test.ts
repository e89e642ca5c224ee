import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { readRunContext } from '../../../src/activities/approval/run-context.ts';
import { digestKeyForLedger } from '../../../src/activities/dispatch/proposed-key.ts';
import { readRunActions } from '../../../src/activities/run/read-actions.ts';
import type { Action } from '../../../src/contract/action.ts';
import { readExactPlan } from '../../../src/contract/agent/exact-plan.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { replaceConfiguredKinds } from '../../../src/kinds/table.ts';
import { listActionWarnings } from '../../../src/policy/run/action-warnings.ts';
import { REDACTED } from '../../../src/values/secrets.ts';
import { invoice, openPaymentRuns } from './payment-run.ts';

const RULES = `
version: 2
approvers: [lea]
deny:
  - { tool: pay_invoice, when: input.amount > 50000, because: that is too much }
ask:
  - { tool: pay_invoice, when: input.amount <= 50000, approvers: [lea] }
`;
const KEYLESS = { key: undefined };
const FAILS = 13;

const pay = (id: string, amount: number, more: JsonObject = {}): Action => invoice(amount, { invoice: id, ...more });

/** Starts a stage that plans again. `failures` has the numbers of the payments that fail, like any of 13. */
async function startStage(kind: object = {}, failures: readonly number[] = []) {
  let payments = 0;
  const execute = async ({ payload }: { payload: { amount: number } }) =>
    failures.includes((payments += 1)) || payload.amount === FAILS ? { failed: 'Declined' } : { happened: {} };
  const runs = await openPaymentRuns({ rules: RULES, kind: { execute, ...kind } });
  const { store } = runs.desk;
  const run = await runs.start({ replan: true });

  async function submit(actions: readonly Action[]): Promise<string> {
    for (const action of actions) await run.add(action);
    await run.submit();
    return (await run.readAgent()).requestId;
  }

  return {
    run,
    submit,
    async carryOut(actions: readonly Action[], skip: readonly number[] = []) {
      await submit(actions);
      await run.vote('lea', skip.length === 0 ? {} : { edits: { skip } });
      if (skip.length > 0 && (await run.readPlan()).status === 'pending') await run.vote('lea');
      expect(await run.apply()).toBeUndefined();
    },
    async readWarnings() {
      const { current } = await readRunActions(run.runId, store);
      return listActionWarnings((await run.readAgent()).spec.stage, current, current);
    },
    async readProblems(requestId: string) {
      const { state } = (await store.requests.get(requestId))!;
      const actions = (await readRunContext(state, store))?.actions ?? [];
      // A later plan names the failed steps of the earlier ones itself.
      const steps = readExactPlan(state.question?.approval.action)?.before?.steps ?? [];
      return [
        ...steps.filter(({ outcome, plannedAgainIn }) => outcome === 'failed' && plannedAgainIn === undefined),
        ...actions.filter(({ problem }) => problem !== undefined),
      ].map(({ title }) => title);
    },
  };
}

describe('a denied payment', () => {
  it("isn't called rejected if a fact denies it after the approval", async () => {
    const { plan, bank, desk } = await openPaymentRuns();
    const run = await plan([invoice(50)]);
    await run.vote('lea');
    bank.vendor.isBlocked = true;
    await run.apply();

    const { current } = await readRunActions(run.runId, desk.store);
    expect(listActionWarnings((await run.readAgent()).spec.stage, current, current)).toMatchObject([
      { code: 'action_not_run', text: expect.stringContaining('was denied by the rules') },
    ]);
  });

  it.each([
    ['another invoice of that vendor', pay('B', 90), ['Pay invoice A']],
    ['the same invoice', pay('A', 90), []],
  ])('after %s is reported alike in the request and the warnings', async (_, later, problems) => {
    const stage = await startStage();
    const planId = await stage.submit([pay('A', 90_000), later]);
    expect(await stage.readProblems(planId)).toEqual(problems);

    await stage.run.vote('lea');
    await stage.run.apply();
    expect(await stage.readWarnings()).toHaveLength(problems.length);
  });

  it("is shown for each invoice, also by a process without the kind's module", async () => {
    const stage = await startStage();
    const planId = await stage.submit([pay('A', 90_000), pay('B', 90_000), pay('C', 90_000), pay('C', 90)]);
    replaceConfiguredKinds([]);

    expect(await stage.readProblems(planId)).toHaveLength(2);
  });

  it("isn't corrected by a step that an earlier plan never reached", async () => {
    const stage = await startStage(KEYLESS);
    await stage.carryOut([pay('A', FAILS, { vendor: 'bolt' }), pay('B', 90)]);
    const planId = await stage.submit([pay('B', 90_000), pay('A', 14, { vendor: 'bolt' })]);

    expect(await stage.readProblems(planId)).toEqual(['Pay invoice B']);
  });

  it("doesn't warn if its correction was unticked in an earlier plan", async () => {
    const stage = await startStage();
    await stage.carryOut([pay('A', 90_000), pay('A', 90), pay('B', 20)], [1]);
    await stage.carryOut([pay('C', 30)]);

    expect(await stage.readWarnings()).toEqual([]);
  });
});

describe.each([
  ['with a key', {}],
  ['without a key', KEYLESS],
])('after a failed step %s', (_, kind) => {
  const rest = [pay('B', 20), pay('C', 30)];

  it.each<[string, Action[], string[]]>([
    ['corrects it', [pay('A', 11), ...rest], []],
    ['repeats it', [pay('A', 10), ...rest], []],
    ['gives it up', rest, ['action_failed']],
    ['drops the other steps', [pay('A', 11)], ['action_not_run', 'action_not_run']],
    ['changes the other steps', [pay('A', 11), pay('B', 21), pay('C', 31)], []],
  ])('the next plan %s', async (_title, next, codes) => {
    const stage = await startStage(kind, [1]);
    await stage.carryOut([pay('A', 10), ...rest]);
    await stage.carryOut(next);
    expect((await stage.readWarnings()).map(({ code }) => code)).toEqual(codes);

    const problems = await stage.readProblems(await stage.submit([pay('D', 40, { vendor: 'bolt' })]));
    expect(problems).toEqual(codes.includes('action_failed') ? ['Pay invoice A'] : []);
  });
});

describe.each([
  ['an empty target', true],
  ['a shared target', false],
])('a failed step with %s and no key', (_, isEmpty) => {
  const aStep = (id: string, memo: string) => ({ ...pay(id, 10, { memo }), ...(isEmpty && { target: {} }) });

  it.each([
    ['is made up for by one with another text', aStep('A', 'Thank you, again'), 0],
    ["isn't made up for by a payment of another invoice", aStep('B', 'Thank you'), 1],
  ])('%s', async (_title, next, count) => {
    const stage = await startStage({ ...KEYLESS, ...(isEmpty && { target: z.object({}) }) }, [1]);
    await stage.carryOut([aStep('A', 'Thank you')]);
    await stage.carryOut([next]);

    expect(await stage.readWarnings()).toHaveLength(count);
  });
});

it('names a dropped step by its plan, unless an approver has unticked it', async () => {
  const stage = await startStage();
  await stage.carryOut([pay('A', FAILS), pay('B', 20), pay('C', 30)]);
  await stage.carryOut([pay('A', 14), pay('B', 20)], [2]);

  const text = `The pay_invoice action in stage pay (step 3 of request ${stage.run.planId}) was approved, but its plan ended first and no later plan included it, so it didn't run.`;
  const step = { planId: stage.run.planId, number: 3 };
  expect(await stage.readWarnings()).toEqual([
    { code: 'action_not_run', stage: 'pay', kind: 'pay_invoice', step, text },
  ]);
});

it.each<[string, number[], Action[][], string[]]>([
  ['both ran', [], [[pay('A', 10)]], []],
  ['the second failed', [2], [[pay('A', 10)], [pay('B', 20, { vendor: 'bolt' })]], ['action_failed']],
  ['the second was repeated', [2], [[pay('A', 10)], [pay('A', 10)]], []],
  ['the second was corrected', [2], [[pay('A', 10)], [pay('A', 11)]], []],
])('the warnings if two plans list a repeatable step and %s', async (_, failures, later, codes) => {
  const stage = await startStage({ ...KEYLESS, repeatable: true }, failures);
  for (const actions of [[pay('A', 10)], ...later]) await stage.carryOut(actions);

  expect((await stage.readWarnings()).map(({ code }) => code)).toEqual(codes);
});

it.each([
  ['an empty target', true],
  ['a shared target', false],
])("only warns of those steps with %s that didn't fit, and that the next plan lacks", async (_, isEmpty) => {
  const stage = await startStage({ ...KEYLESS, ...(isEmpty && { target: z.object({}) }) });
  const large = (id: string, amount: number) => ({
    ...pay(id, amount, { memo: 'Thank you. '.repeat(20_000) }),
    ...(isEmpty && { target: {} }),
  });
  // The last two don't fit.
  const steps = Array.from({ length: 16 }, (_, index) => large(`R-${index}`, 10_000 + index));
  await stage.carryOut(steps);
  await stage.carryOut([steps[14]!]);

  expect(await stage.readWarnings()).toMatchObject([{ code: 'action_not_run' }]);
});

it("doesn't record the digest of a key that contains a credential", async () => {
  await startStage();
  const secret = `ghp_${'a1B2'.repeat(9)}`;

  expect(digestKeyForLedger(pay(secret, 10))).toBe(REDACTED);
  expect(digestKeyForLedger(pay('A', 10, { memo: secret }))).toBe(digestKeyForLedger(pay('A', 20)));
});
