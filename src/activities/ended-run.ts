import type { WorkflowClient } from '@temporalio/client';
import { describeWorkflow } from '../lib/read-workflows.ts';
import { isWorkflowOpen } from '../lib/workflow-status.ts';
import type { Store } from '../store/open.ts';

const ANSWER_WITHIN_MS = 10_000;

/**
 * Returns whether a governed run has ended. The database isn't enough: stages outlive a run that was terminated in
 * Temporal, and only a later sweep records that.
 *
 * @throws ServiceError if Temporal doesn't answer.
 */
export async function hasRunEnded(
  runId: string,
  { workflows, store }: { readonly workflows: WorkflowClient; readonly store: Pick<Store, 'runs'> },
): Promise<boolean> {
  const run = await store.runs.get(runId);
  if (run === undefined) return false;
  if (run.endedAt !== undefined) return true;

  // Ask for the latest execution, because a reset or a continue-as-new closes the earlier ones.
  const deadline = Date.now() + ANSWER_WITHIN_MS;
  const workflow = await workflows.withDeadline(deadline, () => describeWorkflow(workflows, run.workflowId));
  if (workflow === undefined || !isWorkflowOpen(workflow.status.name)) return true;

  // While workers are down, a cancelled workflow stays open, and so does a new one that reuses the id.
  const { isCancelRequested, firstRunId = run.execution } = workflow;
  return isCancelRequested || firstRunId !== run.execution;
}
