// Held work stores that it waits for a pause, and looks again with growing delays of up to a minute. When a pause ends,
// this removes those marks and wakes the actions, so that nothing goes on waiting for a pause that is over.
//
// It only ever makes work look earlier, and each attempt repeats every check. So a crash, a repetition or a new pause
// at any point is harmless. It watches the database, because an operator can resume without reaching a worker.

import type { WorkflowClient } from '@temporalio/client';
import { newId } from '../../lib/new-id.ts';
import type { AgentLifecycle } from '../../policy/agent/agent-lifecycle.ts';
import { endReadWait } from '../../policy/agent/read-wait.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import { applyStall } from '../../policy/agent/stall.ts';
import { endDelay } from '../../policy/dispatch/draft-delays.ts';
import { currentAction } from '../../policy/dispatch/draft-state.ts';
import { findCurrentStep } from '../../policy/plan/progress.ts';
import type { Store } from '../../store/open.ts';
import type { HeldAction } from '../../store/run/held-work.ts';
import { isReadHeld } from '../agent/workflow/reads.ts';
import { buildDraftUpdate } from '../approval/request-change.ts';
import { signalToContinue } from '../run/continue-run.ts';

// Work that was refused just before a pause ended may only store that after the first pass.
const PASSES = 2;

/** Returns a check to repeat, which releases held work whenever something that held it has ended. */
export function watchEndedHolds(store: Store, workflows: WorkflowClient): () => Promise<void> {
  let known: readonly string[] = [];
  // A pause may have ended while no worker was running.
  let duePasses = 1;
  return async () => {
    const current = new Set(await store.pauses.held.listHoldKeys());
    if (known.some((key) => !current.has(key))) duePasses = PASSES;
    known = [...current];
    if (duePasses === 0) return;
    for (const action of await store.pauses.held.listActions()) await releaseAction(action, store, workflows);
    for (const { id, agent } of await store.pauses.held.listAgents()) await releaseAgent(id, agent, store);
    duePasses -= 1;
  };
}

async function releaseAction({ version, state }: HeldAction, store: Store, workflows: WorkflowClient): Promise<void> {
  const { requestId: id, workflowId, draft } = state;
  if (draft === undefined) return;
  const { run, agent } = draft.request;
  if ((await store.claims.findStopOfEffects({ id, run, agent, ...currentAction(draft) })) !== undefined) return;

  const nowMs = Date.now();
  const isReleased = await store.requests.updateRequest<boolean>({ id, call: newId(), nowMs }, (current) =>
    current?.version === version
      ? { ...buildDraftUpdate(current.state, nowMs, endDelay), createCallerAnswer: () => true }
      : { createCallerAnswer: () => false },
  );
  // A tool call is run by its caller.
  if (isReleased && draft.call === undefined) await signalToContinue(workflowId, workflows);
}

async function releaseAgent(id: string, agent: AgentRecord, store: Store): Promise<void> {
  const { stall, readWait } = agent.workflowTurn ?? {};
  if (stall === 'read_paused' && readWait !== undefined) {
    if (await isReadHeld(agent, readWait.tool, store)) return;
    await store.agents.update(id, (changing) => endReadWait(changing, readWait.tool));
  } else if (stall === 'recheck_paused') {
    // The executor that repeats the reads knows best whether one of their tools is still paused.
    if (agent.planProgress?.recheck?.status === 'reading') return;
    const kind = findCurrentStep(agent)?.step.action.kind;
    if (kind === undefined || (await isReadHeld(agent, kind, store, 'approvedActions'))) return;
    await store.agents.update(id, endRecheckPause);
  }
}

function endRecheckPause(changing: AgentLifecycle): void {
  if (changing.agent.workflowTurn?.stall === 'recheck_paused') applyStall(changing, undefined);
}
