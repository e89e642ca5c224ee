import type { WorkflowClient } from '@temporalio/client';
import { listRunWorkflowIds } from '../../contract/ids.ts';
import { RunContinuation } from '../../contract/run/run.ts';
import { describeWorkflow, isWorkflowMissing, type DescribedWorkflow } from '../../lib/read-workflows.ts';
import { canContinue } from '../run/continuation.ts';
import type { RecoveryDeps } from './recovery-deps.ts';
import { readRecordedBy, readWorkflowStart } from './workflow-history.ts';

const Continues = RunContinuation.pick({ from: true, of: true }).loose();

interface LostContinuation extends Pick<RunContinuation, 'from' | 'of'> {
  readonly isCompleted: boolean;
}

/**
 * A lost run isn't always rebuilt, and a restart then has to name an earlier run of its chain. Returns the latest such
 * run, which has to remember the lost one's actions. Returns undefined if the run can remember them itself.
 */
export async function findStandInRun(runId: string, deps: RecoveryDeps): Promise<string | undefined> {
  if ((await deps.store.runs.get(runId)) !== undefined) return undefined;
  const lost = await findLostContinuation(runId, deps);
  if (lost === undefined) return undefined;
  const willBeRebuilt = lost.isCompleted && (await canContinue(lost, deps.store));
  return willBeRebuilt ? undefined : findStoredRun(lost.of, deps);
}

async function findStoredRun(runId: string, deps: RecoveryDeps): Promise<string | undefined> {
  if ((await deps.store.runs.get(runId)) !== undefined) return runId;
  const lost = await findLostContinuation(runId, deps);
  return lost && findStoredRun(lost.of, deps);
}

/** Returns undefined if the run doesn't continue another one, or if Temporal has deleted its start. */
async function findLostContinuation(
  runId: string,
  { workflows, store }: RecoveryDeps,
): Promise<LostContinuation | undefined> {
  const origin = await store.ledger.getFirstEntry();
  for (const workflowId of listRunWorkflowIds(runId)) {
    const workflow = await describeWorkflow(workflows, workflowId);
    // A client's action may name the client's own workflow as its run.
    if (origin === undefined || workflow?.type !== 'governedRun') continue;
    const { data } = Continues.safeParse(await readOpenedInput(workflow, origin.hash, workflows));
    if (data !== undefined) return { from: data.from, of: data.of, isCompleted: workflow.status.name === 'COMPLETED' };
  }
  return undefined;
}

/** Skips a run that this database didn't open, because its input may be invalid or in any encoding. */
async function readOpenedInput(
  { workflowId, runId, firstRunId = runId }: DescribedWorkflow,
  origin: string,
  workflows: WorkflowClient,
): Promise<unknown> {
  try {
    const { ledger } = await readRecordedBy(workflows, workflowId, firstRunId);
    return ledger === origin ? (await readWorkflowStart(workflows, workflowId, firstRunId)).input : undefined;
  } catch (error) {
    if (isWorkflowMissing(error)) return undefined;
    throw error;
  }
}
