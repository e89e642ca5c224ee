import { randomUUID } from 'node:crypto';
import { expect, it, vi } from 'vitest';
import { COMMAND_DRIVER } from '../../../src/activities/agent/command-driver.ts';
import { finishStage } from '../../../src/activities/agent/finish.ts';
import { checkWorkflowTurn } from '../../../src/activities/agent/workflow/check-turn.ts';
import { createRecheckActivities, type RecheckActivities } from '../../../src/activities/plan/repeat-reads.ts';
import { tryAdvanceRun, type RunDeps } from '../../../src/activities/run/judge-run.ts';
import { buildAgentOutcome } from '../../../src/agent-runtime/agent-record.ts';
import type { TurnPacket } from '../../../src/contract/agent/workflow-protocol.ts';
import type { RunReport } from '../../../src/contract/run/run.ts';
import { auditDatabase } from '../../../src/server/record/audit.ts';
import { describeOnSqlite } from '../../support/databases.ts';
import { openRecordedBank } from './recorded-runs.ts';

// Each of these runs has one stage, whose workflow agent may call `bank/pay`, and whose plans Lea approves:
// - `asking` waits for the answer to "Which supplier, acme or globex?".
// - `rechecked` has read globex's balance, and plans to pay them 700. Lea approved that while no executor was running.
// - `payment-1` was started by name, by Sam. Its plan lists 800 for initech, and waits for Lea.
describeOnSqlite('the runs of version 0.9.0', (fresh) => {
  async function openRun(runId: string) {
    const { resume, desk, deps, client, asActivity, readDeps, listCalls } = await openRecordedBank(fresh, '11-runs');
    const { store } = desk;
    const run = await resume(runId);
    const executor = createRecheckActivities(readDeps);
    const repeat = (_name: string, { args }: { args: Parameters<RecheckActivities['repeatReads']> }) =>
      asActivity(() => executor.repeatReads(...args));
    vi.spyOn(client.activity, 'start').mockImplementation(repeat as never);

    /** Runs what has been approved, and begins the agent's next turn. */
    async function nextTurn(): Promise<TurnPacket> {
      await run.apply();
      const turn = await run.openTurn((await run.readAgent()).phase as 'PLAN' | 'EXECUTE');
      if (!('packet' in turn)) throw new Error(`The agent got no turn: ${(await run.readAgent()).error}`);
      return turn.packet;
    }

    /** Lets the agent end with its next turn, and then ends its stage and its run. */
    async function finish(): Promise<RunReport | undefined> {
      await nextTurn();
      const { agentId } = run;
      const { number } = (await run.readAgent()).workflowTurn!;
      await asActivity(() => checkWorkflowTurn(agentId, number, { outcome: 'It is paid.' }, deps));
      const work = { signal: new AbortController().signal, hasWaited: false, setWaiting: () => undefined };
      const agent = await asActivity(() => finishStage(agentId, {}, { ...deps, driver: COMMAND_DRIVER }, work));

      const path = agent.spec.path;
      const payload = { path, outcome: await buildAgentOutcome(agentId, agent, store) };
      const { version, workflowId } = (await store.runs.get(runId))!;
      const call = { workflowId, call: randomUUID(), nowMs: Date.now() };
      const input = {
        seen: version,
        messages: [{ kind: 'ended' as const, payload, atMs: call.nowMs }],
        atWork: [path],
      };
      const runDeps: RunDeps = { ...desk.workerDeps, handlers: deps.enforcement.handlers, isChaosMode: false };
      return (await tryAdvanceRun(input, runId, call, runDeps)).report;
    }

    return { ...run, store, listCalls, nextTurn, finish };
  }

  it('give the answer to a waiting question to the agent, and run the plan that follows', async () => {
    const run = await openRun('asking');

    await run.vote('gus', { reason: 'The one in Springfield' });
    const { prompt } = await run.nextTurn();
    await run.add({ kind: 'bank/pay', target: {}, payload: { to: 'acme', amount: 600 } });
    const { answers } = await run.submit();
    await run.vote('lea');

    expect(prompt).toContain('The one in Springfield');
    expect(answers).toEqual([
      { question: 'Which supplier, acme or globex?', by: 'gus', answer: 'The one in Springfield' },
    ]);
    expect(await run.finish()).toMatchObject({ status: 'completed' });
    expect(run.listCalls()).toEqual(['pay acme 600']);
    expect(await auditDatabase(run.store)).toMatchObject({ ok: true });
  });

  it('repeat the reads of a plan that waits for its recheck, and then run it once', async () => {
    const run = await openRun('rechecked');
    expect((await run.readAgent()).planProgress?.recheck?.status).toBe('reading');

    await run.apply();

    expect(await run.finish()).toMatchObject({ status: 'completed' });
    expect(run.listCalls()).toEqual(['balance globex 0', 'pay globex 700']);
    expect(await auditDatabase(run.store)).toMatchObject({ ok: true });
  });

  it("complete after a start by name, and free their place among the pipeline's open runs", async () => {
    const run = await openRun('payment-1');
    expect(await run.store.runs.countOpen({ pipeline: 'payment', isDry: false })).toBe(1);

    await run.vote('lea');

    expect(await run.finish()).toMatchObject({ status: 'completed' });
    expect(run.listCalls()).toEqual(['pay initech 800']);
    expect(await run.store.runs.get('payment-1')).toMatchObject({ isNamed: true, request: { requester: 'sam' } });
    expect(await run.store.runs.countOpen({ pipeline: 'payment', isDry: false })).toBe(0);
    expect(await auditDatabase(run.store)).toMatchObject({ ok: true });
  });
});
