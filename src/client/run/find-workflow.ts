import type { Client } from '@temporalio/client';
import { listRunWorkflowIds, runWorkflowId } from '../../contract/ids.ts';
import { describeWorkflow, type WorkflowInfo } from '../../lib/read-workflows.ts';
import { readRecords } from '../read-from-worker.ts';

/**
 * Returns the workflow of a run, or undefined if Temporal has none. Asks Temporal first, because orders must arrive
 * without a worker, and the database lacks new and refused runs.
 */
export async function findRunWorkflow(client: Client, runId: string): Promise<WorkflowInfo | undefined> {
  const described = await Promise.all(listRunWorkflowIds(runId).map((id) => describeWorkflow(client.workflow, id)));
  // The caller's own workflow `order-17` may have started the run `order-17`.
  const found = described.filter((each) => each?.type === 'governedRun') as WorkflowInfo[];
  if (found.length < 2) return found[0];
  // Only one of `order-17` and `run/order-17` opens the run, and the other fails.
  const candidates = found.filter(({ status }) => status.name !== 'FAILED');
  if (candidates.length === 1) return candidates[0];
  const stored = await readRecords(client, 'readRunWorkflowId', { runId }).catch(() => null);
  const [oldest] = found.toSorted((a, b) => a.startTime.getTime() - b.startTime.getTime());
  return found.find(({ workflowId }) => workflowId === stored) ?? oldest;
}

/** Returns the id of a run's workflow. For an unknown run, a call with this id fails as not found. */
export async function findRunWorkflowId(client: Client, runId: string): Promise<string> {
  return (await findRunWorkflow(client, runId))?.workflowId ?? runWorkflowId(runId);
}
