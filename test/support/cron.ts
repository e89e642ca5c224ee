import type { Client, WorkflowHandle, WorkflowStartOptions } from '@temporalio/client';
import { until } from './until.ts';

export type Execution = WorkflowHandle & { readonly runId: string };

type CronOptions = Pick<WorkflowStartOptions, 'workflowId' | 'args' | 'retry' | 'workflowRunTimeout'>;

/** Starts a workflow with Temporal's cron option, and returns its first execution. */
export async function startCron(client: Client, type: string, options: CronOptions): Promise<Execution> {
  const started = await client.workflow.start(type, { ...options, taskQueue: 'mandate', cronSchedule: '@every 1s' });
  return getExecution(client, options.workflowId, started.firstExecutionRunId);
}

/** Waits until an execution has closed, and returns the one that follows it. */
export async function waitForNextExecution(client: Client, execution: Execution): Promise<Execution> {
  const runId = await until('the next execution', async () => {
    const last = (await execution.fetchHistory()).events?.at(-1);
    const end =
      last?.workflowExecutionCompletedEventAttributes ??
      last?.workflowExecutionFailedEventAttributes ??
      last?.workflowExecutionTimedOutEventAttributes ??
      last?.workflowExecutionContinuedAsNewEventAttributes;
    return end?.newExecutionRunId ?? undefined;
  });
  return getExecution(client, execution.workflowId, runId);
}

/** Returns the first two executions of a cron workflow once they have closed, and stops it. */
export async function runCronTwice(
  client: Client,
  type: string,
  options: CronOptions,
): Promise<[Execution, Execution]> {
  const first = await startCron(client, type, options);
  const second = await waitForNextExecution(client, first);
  await waitForNextExecution(client, second);
  await client.workflow.getHandle(options.workflowId).terminate();
  return [first, second];
}

function getExecution(client: Client, workflowId: string, runId: string): Execution {
  return Object.assign(client.workflow.getHandle(workflowId, runId, { followRuns: false }), { runId });
}
