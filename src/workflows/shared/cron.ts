import { ApplicationFailure, workflowInfo } from '@temporalio/workflow';
import { hasPatch } from './patches.ts';

/**
 * Fails every execution of a cron workflow after the first. They all share one workflow id and first execution, so
 * the activities would mistake them for a reset and return the first result again.
 */
export function refuseCronRepeat(): void {
  if (!isCronRepeat() || !hasPatch('refusesCronRepeats')) return;
  const { workflowId } = workflowInfo();
  throw ApplicationFailure.nonRetryable(
    `Temporal's cron option started workflow ${workflowId} again, but Mandate uses each workflow ID only once, so nothing was done. Terminate the workflow, and use a Temporal schedule instead. To schedule a pipeline, run: mandate schedule PIPELINE --cron TIMES`,
    'InvalidInput',
  );
}

function isCronRepeat(): boolean {
  const { cronSchedule, continuedFromExecutionRunId, attempt, lastResult } = workflowInfo();
  // Continue-as-new drops the cron schedule, and a reset of the first execution has no predecessor.
  if (cronSchedule === undefined || continuedFromExecutionRunId === undefined) return false;
  const isRetryOfFirst = attempt > 1 && lastResult === undefined;
  return !isRetryOfFirst;
}
