import { agentWorkflowId, runWorkflowId, turnWorkflowId } from '../../src/contract/ids.ts';
import type { RunReport } from '../../src/contract/run/run.ts';
import { describeWorkflow } from '../../src/lib/read-workflows.ts';
import { MAX_PLANS } from '../../src/policy/agent/plan.ts';
import { createDirectReader } from '../chats/approver.ts';
import type { Environment } from '../environment.ts';
import type { RunEnd } from './consistency.ts';
import { readPlanning } from './plan.ts';

/** A run has ended once the database says so, and neither its own workflow nor the user's still runs. */
export async function readRunEnd(environment: Environment, runId: string): Promise<RunEnd> {
  const end = await environment.calls.attempt('read a run', () => read(environment, runId));
  return end ?? { status: 'open', reason: "its status can't be read" };
}

async function read(environment: Environment, runId: string): Promise<RunEnd> {
  const { client, store } = environment;
  const row = await store.runs.get(runId);
  if (row !== undefined && row.endedAt === undefined) return { status: 'open', reason: 'it is open in the database' };

  const run = await describeWorkflow(client.workflow, runWorkflowId(runId));
  const length = readPlanning(runId) === 'replan' ? MAX_PLANS + 1 : 2;
  const turnIds = Array.from({ length }, (_, index) => turnWorkflowId(agentWorkflowId(runId, 'work'), index + 1));
  const turns = await Promise.all(turnIds.map((id) => describeWorkflow(client.workflow, id)));
  const running = [run, ...turns].find((workflow) => workflow?.status.name === 'RUNNING');
  if (running !== undefined) return { status: 'open', reason: `${running.workflowId} is running` };

  if (row !== undefined) return toEnd(await createDirectReader(environment).show(runId));
  if (run?.status.name !== 'COMPLETED') return { status: 'forgotten' };
  return toEnd((await client.workflow.getHandle(run.workflowId).result()) as RunReport);
}

function toEnd({ status, stages }: Pick<RunReport, 'status' | 'stages'>): RunEnd {
  const [stage] = stages;
  // The model retries a failed action at another address, which Mandate can't recognize as the same step. Its agent
  // has claimed success all the same, so every step must have run.
  const hasFinished = stage?.errorCode === 'action_failed';
  return { status: hasFinished ? 'completed' : status, reason: stage?.error };
}
