import type { WorkflowClient } from '@temporalio/client';
import { runWorkflowId } from '../../src/contract/ids.ts';
import { describeWorkflow, toDate, type DescribedWorkflow } from '../../src/lib/read-workflows.ts';
import { isWorkflowOpen } from '../../src/lib/workflow-status.ts';

type Time = Parameters<typeof toDate>[0];

// PENDING_ACTIVITY_STATE_SCHEDULED
const SCHEDULED = 1;

/** Follows each run's child workflows, because Temporal's lists lag behind. */
export async function describeOpenWorkflows(
  workflows: WorkflowClient,
  runs: readonly string[],
): Promise<DescribedWorkflow[]> {
  const open: DescribedWorkflow[] = [];
  const ids = runs.map(runWorkflowId);
  for (const id of ids) {
    const workflow = await describeWorkflow(workflows, id);
    if (workflow === undefined || !isWorkflowOpen(workflow.status.name)) continue;
    open.push(workflow);
    ids.push(...workflow.pending.children.flatMap(({ workflowId }) => workflowId ?? []));
  }
  return open;
}

/** Says what each open workflow of these runs is waiting for. */
export async function explainStuckRuns(workflows: WorkflowClient, runs: readonly string[]): Promise<string> {
  const lines: string[] = [];
  for (const run of runs) {
    const open = await describeOpenWorkflows(workflows, [run]);
    lines.push(open.length === 0 ? `Run ${run} has no open workflows.` : `Run ${run}`);
    for (const workflow of open) lines.push(`  ${workflow.type} ${workflow.workflowId}: ${explainWait(workflow)}`);
  }
  return lines.join('\n');
}

function explainWait({ taskQueue, pending: { task, activities, children } }: DescribedWorkflow): string {
  const waits = activities.map((activity) => {
    const state =
      Number(activity.state) === SCHEDULED
        ? `scheduled ${ago(activity.scheduledTime)}`
        : `started ${ago(activity.lastStartedTime)} by ${activity.lastWorkerIdentity}`;
    const failure = activity.lastFailure ? `, last failure: ${activity.lastFailure.message}` : '';
    return `activity ${activity.activityType?.name}, attempt ${activity.attempt}, ${state}${failure}`;
  });
  if (task) {
    const state = task.startedTime ? `started ${ago(task.startedTime)}` : `scheduled ${ago(task.scheduledTime)}`;
    waits.push(`workflow task on ${taskQueue}, attempt ${task.attempt}, ${state}`);
  }
  waits.push(...children.map(({ workflowTypeName }) => `child ${workflowTypeName}`));
  return waits.join('; ') || 'a signal or a timer';
}

function ago(time: Time): string {
  return `${Math.round((Date.now() - toDate(time).getTime()) / 1_000)} s ago`;
}
