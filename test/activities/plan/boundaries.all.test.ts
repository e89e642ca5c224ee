import { randomUUID } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { admitProposal } from '../../../src/activities/agent/turn/proposals.ts';
import { readRunContext } from '../../../src/activities/approval/run-context.ts';
import { skipEmptyPlan } from '../../../src/activities/plan/empty-list.ts';
import { ensureAgentRecord } from '../../../src/agent-runtime/agent-record.ts';
import type { Action } from '../../../src/contract/action.ts';
import { AgentRunInput } from '../../../src/contract/agent/agent.ts';
import type { DispatchRequest } from '../../../src/contract/dispatch/dispatch.ts';
import { agentWorkflowId } from '../../../src/contract/ids.ts';
import { by, invoice, openPaymentRuns } from './payment-run.ts';
import { startReplanning } from './replan-run.ts';

type Run = Awaited<ReturnType<typeof startReplanning>>;

async function payInAnotherStage(run: Run, action: Action, runId = run.runId) {
  const { store, workerDeps } = run.desk;
  const { spec: own } = await run.readAgent();
  const spec = AgentRunInput.parse({ ...own, runId, stage: { ...own.stage, name: 'advance', plan: undefined } });
  const id = agentWorkflowId(runId, 'advance');
  await ensureAgentRecord(id, spec, store);
  await store.agents.update(id, (changing) => {
    changing.enterPhase('PREFLIGHT');
    changing.beginWork();
  });

  const draftId = randomUUID();
  const seen = [JSON.stringify(action)];
  await admitProposal(id, spec, { type: 'proposal', id: draftId, action }, draftId, run.deps, { seen });
  await run.desk.propose({ draftId } as DispatchRequest, workerDeps);
  await run.proceed({ draftId });
  return draftId;
}

it('a plan stops at an edited step, even if an action that is identical to the edit has run', async () => {
  const { plan, pay, approve, proceed, desk, bank } = await openPaymentRuns();
  const run = await plan([invoice(900), invoice(3)], { plan: by('lea', 'fay') });
  await run.vote('fay');
  const step = (await run.apply())!;
  const edits = { invoice: 'R-17', amount: 20 };
  await desk.tell(step.draftId, 'approve', { by: 'lea', digest: step.digest, edits });
  await approve(await pay({ amount: 800 }), 'lea', edits);
  const ended = await proceed(step);
  await run.apply();

  expect(ended).toMatchObject({ status: 'rejected', errorCause: { code: 'key_used' } });
  expect((await run.readAgent()).planProgress).toMatchObject({ lastDone: 0, stop: { step: 1 } });
  expect(bank.paid).toEqual([20]);
});

it("an action that another stage has completed is planned, and doesn't get that stage's receipt", async () => {
  const run = await startReplanning();
  const shared = invoice(20);
  await payInAnotherStage(run, shared);
  await run.carryOut([invoice(1)]);
  const answer = await run.add(shared);

  expect(run.bank.paid).toEqual([20, 1]);
  expect(answer.outcome).toBe('planned');
  expect(answer).not.toHaveProperty('receipt');
});

it("a late attempt to skip an empty plan doesn't end the planning of a later turn", async () => {
  const run = await startReplanning();
  const { number } = (await run.readAgent()).workflowTurn!;
  await run.redirect('Pay Acme too.');
  await run.endTurn('Nothing is due.');
  await run.openTurn('PLAN');
  const agent = await skipEmptyPlan(run.agentId, number, run.desk.store);

  expect(agent).toMatchObject({ phase: 'PLAN', workflowTurn: { number: number + 1 } });
});

it("a step's request only lists the unticked steps of its own plan", async () => {
  const run = await startReplanning();
  await run.carryOut([invoice(1), invoice(2)]);
  await run.carryOut([invoice(3, { invoice: 'R-3' }), invoice(4)], { edits: { skip: [1] } });
  const { store } = run.desk;
  const skipped = [];
  for (const { steps } of await run.readPlans()) {
    const { state } = (await store.requests.get(steps[1]!.action!.draftId))!;
    const { actions } = (await readRunContext(state, store))!;
    skipped.push(actions.filter(({ isUnticked }) => isUnticked).map(({ title }) => title));
  }

  expect(skipped).toEqual([[], [expect.stringContaining('R-3')]]);
});

describe("a later stage's request", () => {
  async function untickBackup(): Promise<Run> {
    const run = await startReplanning();
    await run.carryOut([invoice(3, { invoice: 'R-3' }), invoice(4)], { edits: { skip: [1] } });
    return run;
  }

  async function listProblems(run: Run, runId?: string): Promise<string[]> {
    const { store } = run.desk;
    const { state } = (await store.requests.get(await payInAnotherStage(run, invoice(20), runId)))!;
    const { actions } = (await readRunContext(state, store))!;
    return actions.filter(({ problem }) => problem).map(({ title }) => title);
  }

  it('names the steps that were unticked in this one', async () => {
    expect(await listProblems(await untickBackup())).toEqual([expect.stringContaining('R-3')]);
  });

  it('names them in a continuation too', async () => {
    const run = await untickBackup();
    const [again, time] = [randomUUID(), new Date().toISOString()];
    const body = { continues: { of: run.runId, from: 'advance' } };
    await run.desk.store.ledger.append([{ entryId: again, run: again, agent: null, type: 'run.started', time, body }]);

    expect(await listProblems(run, again)).toEqual([expect.stringContaining('R-3')]);
  });
});
