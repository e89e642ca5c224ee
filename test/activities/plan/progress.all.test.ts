import { describe, expect, it } from 'vitest';
import type { ClarifiedPlan } from '../../../src/contract/agent/plan.ts';
import { completeStep, findCurrentStep } from '../../../src/policy/plan/progress.ts';
import { withClockAhead } from '../../support/clock-ahead.ts';
import { by, invoice, openPaymentRuns } from './payment-run.ts';

const HOUR = 3_600_000;
const REDIRECT = [{ id: 'redirect', stage: 'pay' } as ClarifiedPlan];

/** Runs the first of three steps, and returns the agent's record from during and after that step. */
async function runFirstStep() {
  const runs = await openPaymentRuns();
  const run = await runs.plan([invoice(1), invoice(2), invoice(3)]);
  await run.vote('lea');
  await runs.proceed((await run.openStep())!);
  const during = await run.readAgent();
  const after = await runs.desk.store.agents.update(run.agentId, (changing) =>
    completeStep(changing, findCurrentStep(during)!),
  );
  return { ...runs, run, during, after };
}

describe('an attempt that is still running after its timeout', () => {
  it("doesn't propose a step of a plan that has stopped", async () => {
    const { run, after, desk } = await runFirstStep();
    await run.advanceFrom(after, REDIRECT);
    await run.advanceFrom(after);

    expect(await desk.store.agents.listAcceptedProposals(run.agentId)).toHaveLength(1);
    expect((await run.readAgent()).planProgress?.stop).toMatchObject({ step: 2, cause: 'redirected' });
  });

  it("doesn't move the plan back", async () => {
    const { run, during } = await runFirstStep();
    await run.apply();
    await run.advanceFrom(during);

    expect((await run.readAgent()).planProgress?.lastDone).toBe(3);
  });

  it.each(['opened', 'completed'])("doesn't stop the plan at a step that has %s", async (state) => {
    const { run, after, proceed } = await runFirstStep();
    const second = (await run.openStep())!;
    if (state === 'completed') await proceed(second).then(run.openStep);

    await expect(run.advanceFrom(after, REDIRECT)).rejects.toThrow('still open');
    expect((await run.readAgent()).planProgress?.stop).toBeUndefined();
  });
});

it("a stopped plan's second identical step doesn't get the outcome of the first", async () => {
  const { plan, bank, proceed, desk } = await openPaymentRuns({ kind: { key: undefined, repeatable: true } });
  const rent = invoice(1);
  const run = await plan([rent, invoice(2), rent]);
  await run.vote('lea');
  await proceed((await run.openStep())!);
  bank.vendor.isBlocked = true;
  await run.apply();
  await run.add(rent);

  const accepted = await desk.store.agents.listAcceptedProposals(run.agentId);
  expect(bank.paid).toEqual([1]);
  expect(accepted.filter(({ digest }) => digest === run.steps[0]?.digest)).toHaveLength(2);
});

it.each([
  { onTimeout: 'cancelRun', getsTurn: false },
  { onTimeout: 'reject', getsTurn: true },
])('after a step times out with $onTimeout, the agent gets a turn: $getsTurn', async ({ onTimeout, getsTurn }) => {
  const { plan, proceed } = await openPaymentRuns();
  const run = await plan([invoice(1)], { terms: { approval: { ...by('fay'), onTimeout, timeoutSeconds: 600 } } });
  await run.vote('lea');
  const step = (await run.apply())!;
  await withClockAhead(HOUR, () => proceed(step));

  expect('packet' in (await run.openTurn('EXECUTE'))).toBe(getsTurn);
});
