import type { WorkflowClient } from '@temporalio/client';
import { listRunWorkflowIds } from '../../contract/ids.ts';
import { RunContinuation } from '../../contract/run/run.ts';
import { describeWorkflow, ignoreMissingWorkflow, listWorkflows } from '../../lib/read-workflows.ts';
import type { RecoveryDeps } from './recovery-deps.ts';
import { readStartRecordedBy } from './workflow-history.ts';

const Continues = RunContinuation.pick({ of: true }).loose();

/**
 * A lost run isn't always rebuilt, and a restart then has to name an earlier run of its chain. So the latest stored run
 * of the chain remembers the lost one's actions, or else the first. Returns undefined if that is the run itself.
 */
export async function findStandInRun(runId: string, deps: RecoveryDeps): Promise<string | undefined> {
  if ((await deps.store.runs.get(runId)) !== undefined) return undefined;
  const of = Continues.safeParse(await findRunInput(runId, deps)).data?.of;
  return of && ((await findStandInRun(of, deps)) ?? of);
}

/** Returns undefined if this database didn't open the run, or if Temporal has deleted its start. */
async function findRunInput(runId: string, { workflows, store }: RecoveryDeps): Promise<unknown> {
  const origin = await store.ledger.getFirstEntry();
  if (origin === undefined) return undefined;
  for (const workflowId of listRunWorkflowIds(runId)) {
    const input = await findOpenedInput(workflowId, origin.hash, workflows).catch(ignoreMissingWorkflow);
    if (input !== undefined) return input;
  }
  return undefined;
}

async function findOpenedInput(workflowId: string, ledger: string, workflows: WorkflowClient): Promise<unknown> {
  for await (const execution of listRunExecutions(workflowId, workflows)) {
    const start = await readStartRecordedBy(ledger, workflows, workflowId, execution);
    // If a run has continued as new, only its first execution has the input.
    if (start?.input) return start.input;
  }
  return undefined;
}

/** Yields the latest start first. A client may have used the ID again since the restore, without opening a run. */
async function* listRunExecutions(workflowId: string, workflows: WorkflowClient): AsyncGenerator<string, void> {
  const latest = await describeWorkflow(workflows, workflowId);
  // A client's action may name the client's own workflow as its run.
  if (latest?.type !== 'governedRun') return;
  yield latest.firstRunId ?? latest.runId;
  // A query for the ID finds nothing if that has a double quote or a backslash.
  for await (const earlier of listWorkflows(workflows, 'WorkflowType = "governedRun"'))
    if (earlier.workflowId === workflowId) yield earlier.runId;
}
