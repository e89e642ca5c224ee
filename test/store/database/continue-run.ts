import { randomUUID } from 'node:crypto';
import { vi } from 'vitest';
import { COMMAND_DRIVER } from '../../../src/activities/agent/command-driver.ts';
import { finishStage } from '../../../src/activities/agent/finish.ts';
import { checkWorkflowTurn } from '../../../src/activities/agent/workflow/check-turn.ts';
import { createRecheckActivities, type RecheckActivities } from '../../../src/activities/plan/repeat-reads.ts';
import { tryAdvanceRun, type RunDeps } from '../../../src/activities/run/judge-run.ts';
import { buildAgentOutcome } from '../../../src/agent-runtime/agent-record.ts';
import type { TurnPacket } from '../../../src/contract/agent/workflow-protocol.ts';
import type { RunReport } from '../../../src/contract/run/run.ts';
import { findCurrentStep } from '../../../src/policy/plan/progress.ts';
import type { Fresh } from '../../support/databases.ts';
import { openRecordedBank } from './recorded-runs.ts';

/** Continues a recorded run whose stage `pay` calls the bank. */
export async function openRecordedRun(fresh: Fresh, format: '11-runs' | '12-job', runId: string) {
  const { resume, desk, deps, client, asActivity, readDeps, listCalls, approve } = await openRecordedBank(
    fresh,
    format,
  );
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

  async function approveStep(person: string): Promise<void> {
    const draftId = findCurrentStep(await run.readAgent())!.actionId;
    await asActivity(() => approve({ draftId }, person));
  }

  return { ...run, store, listCalls, approveStep, nextTurn, finish };
}
