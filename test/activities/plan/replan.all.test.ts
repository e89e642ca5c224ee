import { describe, expect, it } from 'vitest';
import { AgentLifecycle } from '../../../src/policy/agent/agent-lifecycle.ts';
import { ApprovalLifecycle } from '../../../src/policy/approval/approval-lifecycle.ts';
import { createEmptyChanges } from '../../../src/policy/approval/request-state.ts';
import { findCurrentStep, stopPlan } from '../../../src/policy/plan/progress.ts';
import { invoice } from './payment-run.ts';
import { startReplanning } from './replan-run.ts';

const SEND_BACK = { verdict: 'reject', reason: 'Request changes: pay less' } as const;
const [FIRST, SECOND, THIRD] = [invoice(1), invoice(2), invoice(3)];

/** The first of three payments is made, and the second fails. */
async function stopAtSecond() {
  const run = await startReplanning();
  run.decline(2);
  return { run, turn: await run.carryOut([FIRST, SECOND, THIRD]) };
}

describe('after a failed step', () => {
  it('the agent hears that its plan was approved, where it stopped and what was refused', async () => {
    const run = await startReplanning();
    await run.add(invoice(9, { amount: 'much' }));
    run.decline(2);
    const { prompt, listsActions } = await run.carryOut([FIRST, SECOND, THIRD]);

    expect(listsActions).toBe(true);
    expect(prompt).toMatch(/was approved, and then stopped at step 2.*account is closed.*1\. Done.*3\. Not started/s);
    expect(prompt).toMatch(/refused while you planned.*much.*amount.*make the next plan/s);
  });

  it('the unchanged step becomes a new action, and each action counts under one plan', async () => {
    const { run } = await stopAtSecond();
    await run.carryOut([SECOND, THIRD]);
    const [first, second] = await run.readPlans();

    expect(run.bank.paid).toEqual([1, 2, 3]);
    expect(first).toMatchObject({ number: 1, stop: { step: 2, cause: 'failed' } });
    expect(first?.steps.map(({ status, plannedAgainIn }) => [status, plannedAgainIn])).toEqual([
      ['done', undefined],
      ['failed', 2],
      ['not_started', 2],
    ]);
    expect(second).toMatchObject({ number: 2, steps: [{ status: 'done' }, { status: 'done' }] });
    expect(second?.steps[0]?.action?.draftId).not.toBe(first?.steps[1]?.action?.draftId);
    expect(await run.endTurn()).toMatchObject({ hasWorked: true, summary: 'Finished.' });
    expect((await run.readAgent()).error).toBeUndefined();
  });

  it('the next request says which approved steps it gives up, and approving it accepts that', async () => {
    const { run } = await stopAtSecond();
    const { number, before } = await run.list([SECOND]);
    await run.vote('lea');
    await run.nextTurn();

    expect(number).toBe(2);
    expect(before?.steps.map(({ outcome, plannedAgainIn }) => [outcome, plannedAgainIn])).toEqual([
      ['done', undefined],
      ['failed', 2],
      ['not_started', undefined],
    ]);
    expect((await run.endTurn()).error).toBeUndefined();
  });

  it('the stage fails if the agent lists nothing', async () => {
    const { run } = await stopAtSecond();

    expect((await run.endTurn()).error).toContain('stopped at step 2');
  });

  it("a late attempt of the first plan doesn't stop the same step of the second", async () => {
    const run = await startReplanning();
    run.decline(1);
    await run.list([FIRST]);
    await run.vote('lea');
    await run.proceed((await run.openStep())!);
    const failed = findCurrentStep(await run.readAgent())!;
    await run.nextTurn();
    await run.list([FIRST]);
    await run.vote('lea');
    await run.openStep();
    const stop = { cause: 'failed', reason: 'It failed.' } as const;
    const agent = await run.desk.store.agents.update(run.agentId, (changing) => stopPlan(changing, failed, stop));

    expect(agent.planProgress?.stop).toBeUndefined();
  });
});

describe('a step of an earlier plan that is listed again', () => {
  it('gets its receipt if it has completed, and is not added', async () => {
    const run = await startReplanning();
    await run.carryOut([FIRST]);
    await run.carryOut([SECOND]);

    expect(await run.add(FIRST)).toMatchObject({ outcome: 'completed', receipt: { transfer: 'T-77' } });
    expect(await run.endTurn()).toMatchObject({ hasWorked: true });
    expect(run.bank.paid).toEqual([1, 2]);
  });

  it('runs again if its kind is repeatable, with a warning in the list', async () => {
    const run = await startReplanning({}, { repeatable: true });
    await run.carryOut([FIRST]);
    const { steps } = await run.list([FIRST]);
    await run.vote('lea');
    await run.nextTurn();

    expect(steps[0]?.warnings.map(({ code }) => code)).toEqual(['possible_duplicate']);
    expect(run.bank.paid).toEqual([1, 1]);
  });

  it('is refused if it was unticked, and a reworded one is listed below that fact', async () => {
    const run = await startReplanning();
    const { prompt } = await run.carryOut([FIRST, SECOND], { edits: { skip: [1] } });

    expect(prompt).toMatch(/1\. Removed by the approver[^\n]*\n2\. Done/);
    expect(await run.add(FIRST)).toMatchObject({ outcome: 'refused' });
    const { steps, before } = await run.list([{ ...FIRST, payload: { ...FIRST.payload, memo: 'again' } }]);
    expect(steps).toHaveLength(1);
    expect(before?.steps.map(({ outcome }) => outcome)).toEqual(['skipped', 'done']);
  });
});

describe('a later plan', () => {
  it('runs nothing if it is rejected, and the error says what had run', async () => {
    const run = await startReplanning();
    await run.carryOut([FIRST, SECOND]);
    await run.list([THIRD]);
    await run.vote('lea', { verdict: 'reject' });
    await run.apply();

    expect((await run.readAgent()).error).toMatch(/^Plan 2 .* none of it ran\. 2 actions had already run under plan 1/);
    expect(run.bank.paid).toEqual([1, 2]);
  });

  it('is revised like a first plan, and an empty revision needs approval', async () => {
    const run = await startReplanning();
    await run.carryOut([FIRST]);
    const { prompt } = await run.carryOut([SECOND], SEND_BACK);
    const revised = await run.list([]);

    expect(prompt).toMatch(/1\. Done.*was sent back.*pay less/s);
    expect(revised).toMatchObject({ number: 2, steps: [], removed: { length: 1 } });
    expect(await run.readPlan()).toMatchObject({ status: 'pending', title: 'Plan 2: Pay the open invoices.' });
  });

  it("asks a step's other approvers, whose votes on an earlier plan don't count", async () => {
    const run = await startReplanning({ plan: { approvers: [{ id: 'lea' }, { id: 'fay' }] } });
    await run.list([FIRST]);
    await run.vote('fay');
    await run.nextTurn();
    await run.list([invoice(20_000)]);
    await run.vote('lea');

    expect(await run.apply()).toMatchObject({ status: 'pending', votes: [] });
    expect(run.bank.paid).toEqual([1]);
  });

  it("takes the rest after a redirect, with the operator's instructions", async () => {
    const run = await startReplanning();
    await run.list([FIRST, SECOND]);
    await run.vote('lea');
    await run.proceed((await run.openStep())!);
    await run.redirect('Pay the third instead.');
    const turn = await run.nextTurn();
    await run.carryOut([THIRD]);

    expect(turn).toMatchObject({ listsActions: true, objective: expect.stringContaining('third instead') });
    expect(run.bank.paid).toEqual([1, 3]);
    expect((await run.endTurn()).error).toBeUndefined();
  });

  it.each([[[1, 2]], [7], [{ actions: 2 }]])('takes the result %j as its explanation', async (result) => {
    const run = await startReplanning();
    await run.carryOut([FIRST]);
    await run.add(SECOND);

    expect((await run.endTurn(result)).asking).toEqual({ about: 'plan', plan: { text: JSON.stringify(result) } });
  });

  it("keeps the earlier results out of its notifications, which can reach people who can't sign in", async () => {
    const run = await startReplanning();
    await run.carryOut([FIRST]);
    await run.list([SECOND]);
    const { state } = (await run.desk.store.requests.get((await run.readPlan()).requestId))!;
    const changes = createEmptyChanges();
    new ApprovalLifecycle(state, state.question!, changes).askApprovers();

    expect(JSON.stringify(state)).toContain('T-77');
    expect(JSON.stringify(changes.notices)).toContain('"before"');
    expect(JSON.stringify(changes.notices)).not.toContain('T-77');
  });

  it('tells the agent which plan each comment is about', async () => {
    const run = await startReplanning();
    await run.carryOut([FIRST], { reason: 'Fine' });
    const { prompt } = await run.carryOut([SECOND], { reason: 'Last one' });

    expect(prompt).toMatch(/your plan 1, and wrote: "Fine".*your plan 2, and wrote: "Last one"/s);
  });

  it("doesn't copy the lists of earlier plans into the agent's record", async () => {
    const run = await startReplanning();
    await run.carryOut([FIRST]);
    const { prompt } = await run.carryOut([invoice(2, { vendor: 'bolt' })]);

    expect(JSON.stringify(await run.readAgent())).not.toContain(FIRST.payload['invoice']);
    expect(prompt).toContain(FIRST.payload['invoice']);
  });
});

describe('each further action asks', () => {
  it('after ten plans', async () => {
    const run = await startReplanning();
    const turns = [];
    for (let amount = 1; amount <= 10; amount++) turns.push(await run.carryOut([invoice(amount)]));

    expect(turns.slice(-2).map(({ listsActions }) => listsActions)).toEqual([true, undefined]);
    expect(await run.add(invoice(11))).toHaveProperty('draftId');
    expect(await run.propose(invoice(12))).toMatchObject({ status: 'pending' });
    expect(run.bank.paid).toHaveLength(10);
  });

  it('if a restore has left it open whether a step ran', async () => {
    const run = await startReplanning();
    await run.list([FIRST, SECOND]);
    await run.vote('lea');
    await run.openStep();
    await run.desk.store.agents.update(run.agentId, (changing) =>
      stopPlan(changing, findCurrentStep(changing.agent)!, { cause: 'lost', reason: 'It may have run.' }),
    );

    expect((await run.nextTurn()).listsActions).toBeUndefined();
    expect(await run.propose(SECOND)).toMatchObject({ status: 'pending' });
  });
});

describe('the limits', () => {
  it("don't count steps among the stage's 200 proposals", async () => {
    const run = await startReplanning();
    await run.carryOut([FIRST]);
    const refuse = () => ({ answer: { outcome: 'refused', reason: 'No.' } }) as const;
    const { agents } = run.desk.store;
    for (let id = 2; id < 200; id++) {
      const proposal = { type: 'proposal', id: `filler-${id}`, action: FIRST } as const;
      await agents.judgeProposalOnce(run.agentId, proposal, (agent) => ({
        ...refuse(),
        changed: new AgentLifecycle(agent),
      }));
    }

    expect(await run.add(SECOND)).toMatchObject({ outcome: 'planned' });
    expect(await run.add(THIRD)).toMatchObject({ outcome: 'planned' });
    await run.carryOut([]);
    expect(run.bank.paid).toEqual([1, 2, 3]);
  });
});
