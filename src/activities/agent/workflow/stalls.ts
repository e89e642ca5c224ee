import { setTimeout as sleep } from 'node:timers/promises';
import type { WorkflowClient } from '@temporalio/client';
import type { ProtoFailure } from '@temporalio/common';
import { EVENT_WORKFLOW, TASK_QUEUES, turnWorkflowId } from '../../../contract/ids.ts';
import { ENCRYPTED } from '../../../../packages/tools/shared/encrypted.ts';
import { findGuard } from '../../../lib/payload-guard.ts';
import { countQueuePollers } from '../../../lib/pollers.ts';
import { readPayload } from '../../../lib/read-payload.ts';
import { describeWorkflow, toDate, type DescribedWorkflow } from '../../../lib/read-workflows.ts';
import { isWorkflowOpen } from '../../../lib/workflow-status.ts';
import { findReadStall } from '../../../policy/agent/read-wait.ts';
import type { Stall } from '../../../policy/agent/record.ts';
import { applyStall, needsOutageUpdate, trackOutage } from '../../../policy/agent/stall.ts';
import { findUnclosedTurn } from '../../../policy/agent/workflow-turn.ts';
import type { Store } from '../../../store/open.ts';
import { toSafeText } from '../../../values/plain-text.ts';
import { redactSecrets } from '../../../values/secrets.ts';
import { MODEL_CALL_HELD } from './model-holds.ts';

// Temporal still lists a worker that has just died. It offers that worker's tasks to others after ten seconds.
const PICKED_UP_WITHIN_MS = 15_000;
// PENDING_ACTIVITY_STATE_SCHEDULED
const SCHEDULED = 1;
// WORKFLOW_TASK_FAILED_CAUSE_NON_DETERMINISTIC_ERROR
const NONDETERMINISM = 24;
// Hundreds of busy agents must not multiply the load on Temporal.
const BETWEEN_TURNS_MS = 100;
const MAX_WORKFLOWS = 20;
const UNREADABLE = {
  message: "Mandate can't decode the error. Give your worker Mandate's codec and the keys from: mandate payload-keys",
};

interface FoundStall extends Stall {
  /** When the attempt that is now running began. It may well succeed, so the outage is only known to last until then. */
  readonly retriedAtMs?: number;
}

/** Records when an agent's workflow gets stuck and when it continues, so that nobody has to wait for its timeout. */
export async function recordStalls(
  workflows: WorkflowClient,
  { agents }: Pick<Store, 'agents'>,
  signal: AbortSignal,
): Promise<void> {
  for (const { id, turn } of await agents.listWatchedTurns()) {
    await sleep(BETWEEN_TURNS_MS, undefined, { signal });
    const found = await findStall(workflows, turnWorkflowId(id, turn.number));
    const stall = found && { code: found.code, message: found.message };
    const stuckAtMs = found?.retriedAtMs ?? Date.now();
    if ((stall ?? findReadStall(turn, Date.now()))?.code === turn.stall && !needsOutageUpdate(turn, stuckAtMs))
      continue;
    await agents.update(id, (changing) => {
      const current = findUnclosedTurn(changing.agent, turn.number);
      if (current === undefined) return;
      applyStall(changing, stall ?? findReadStall(current, Date.now()));
      trackOutage(changing, stuckAtMs);
    });
  }
}

/** Says why a turn has probably run out of time. */
export async function explainTimeout(workflows: WorkflowClient, turnId: string): Promise<string> {
  const stall = await findStall(workflows, turnId);
  if (stall !== undefined) return stall.message;
  const advice = 'If it needs more time, raise agent.timeoutSeconds in the pipeline.';
  const [activity] = (await describeWorkflow(workflows, turnId))?.pending.activities ?? [];
  if (activity === undefined || isModelCall(activity)) return advice;
  // An activity that was lost with its worker looks like a slow one until its own timeout.
  return `It was waiting for the activity ${activity.activityType?.name}, which Temporal only retries after the activity's own timeout. ${advice}`;
}

/** Returns what keeps a turn's workflow or one of its sub-agents from continuing. */
async function findStall(workflows: WorkflowClient, turnId: string): Promise<FoundStall | undefined> {
  const ids = [turnId];
  for (const id of ids) {
    const workflow = await describeWorkflow(workflows, id);
    if (workflow === undefined || !isWorkflowOpen(workflow.status.name)) continue;
    const stall =
      (await findFailure(workflows, workflow)) ??
      (await findMissingWorker(workflows, workflow)) ??
      (await findModelFailure(workflows, workflow));
    if (stall !== undefined) return stall;
    for (const { workflowId, workflowTypeName } of workflow.pending.children)
      if (workflowId && workflowTypeName !== EVENT_WORKFLOW && ids.length < MAX_WORKFLOWS) ids.push(workflowId);
  }
  return undefined;
}

async function findFailure(workflows: WorkflowClient, workflow: DescribedWorkflow): Promise<Stall | undefined> {
  const { workflowId, runId, type, taskAttempt, pending } = workflow;
  if (taskAttempt > 1) {
    const { history } = await workflows.workflowService.getWorkflowExecutionHistoryReverse({
      namespace: workflows.options.namespace,
      execution: { workflowId, runId },
      maximumPageSize: 20,
    });
    const lastTask = history?.events?.find(
      (event) => event.workflowTaskFailedEventAttributes ?? event.workflowTaskCompletedEventAttributes,
    );
    const { failure, cause, identity } = lastTask?.workflowTaskFailedEventAttributes ?? {};
    if (failure && lacksKey(failure)) {
      const worker = { identity: identity ?? '', taskQueue: workflow.taskQueue };
      findGuard(workflows)?.onKeylessWorker(worker);
      const message = `The worker ${toSafeText(worker.identity, 200)} can't decrypt the workflow ${type}. Give it Mandate's codec and the keys from: mandate payload-keys`;
      return { code: 'task_failing', message };
    }
    if (failure) {
      const message = `The workflow ${type} is failing: ${await quote(workflows, failure)}`;
      const advice =
        Number(cause) === NONDETERMINISM
          ? '\nIf its code has changed, revert the change, guard it with patched(), or end the run.'
          : '';
      return { code: 'task_failing', message: message + advice };
    }
  }
  const { activityType, lastFailure } =
    pending.activities.find((activity) => activity.lastFailure && !isModelCall(activity)) ?? {};
  if (!lastFailure) return undefined;
  // MandatePlugin waits by failing an activity, and its message is meant for a model.
  if (lastFailure.applicationFailureInfo?.type === 'Mandate.waiting') {
    const message = `The activity ${activityType?.name} is waiting in MandatePlugin, which counts toward agent.timeoutSeconds.`;
    return { code: 'plugin_waiting', message };
  }
  const message = `The activity ${activityType?.name} failed and is being retried: ${await quote(workflows, lastFailure)}`;
  return { code: 'activity_failing', message };
}

async function findModelFailure(
  workflows: WorkflowClient,
  { pending }: DescribedWorkflow,
): Promise<FoundStall | undefined> {
  // After the timeout of a worker that has died, the next attempt is an ordinary call.
  const call = pending.activities
    .filter(isModelCall)
    .find(
      ({ lastFailure }) =>
        lastFailure?.applicationFailureInfo && lastFailure.applicationFailureInfo.type !== MODEL_CALL_HELD,
    );
  const { lastFailure: failure, state, lastStartedTime } = call ?? {};
  if (!failure) return undefined;
  const message = `The agent is waiting for its model, and Mandate keeps trying. ${await quote(workflows, failure)}`;
  const startedAt = Number(state) === SCHEDULED ? undefined : lastStartedTime;
  return { code: 'model_failing', message, ...(startedAt && { retriedAtMs: toDate(startedAt).getTime() }) };
}

function isModelCall({ activityOptions }: DescribedWorkflow['pending']['activities'][number]): boolean {
  return activityOptions?.taskQueue?.name === TASK_QUEUES.models;
}

async function findMissingWorker(
  workflows: WorkflowClient,
  { taskQueue, pending }: DescribedWorkflow,
): Promise<Stall | undefined> {
  const activity = pending.activities.find(({ state }) => Number(state) === SCHEDULED);
  const task = pending.task?.startedTime ? undefined : pending.task;
  const scheduledTime = (task ?? activity)?.scheduledTime;
  if (!scheduledTime) return undefined;
  const queue = (task ? undefined : activity?.activityOptions?.taskQueue?.name) ?? taskQueue;
  const isRecent = Date.now() - toDate(scheduledTime).getTime() < PICKED_UP_WITHIN_MS;
  const { namespace } = workflows.options;
  if (isRecent && (await countQueuePollers(workflows, namespace, queue, task ? 'workflow' : 'activity')) > 0)
    return undefined;
  if (queue === TASK_QUEUES.models) {
    const message = `No worker has picked up the agent's call to its model on the task queue ${queue}. Start one with: mandate worker --roles models`;
    return { code: 'no_models_worker', message };
  }
  const message = `No worker has picked up the agent's work on the task queue ${queue}. Check that your worker is running, and that it polls this queue.`;
  return { code: 'no_worker', message };
}

/** Each SDK has its own words for an unknown encoding, but they all name it. Mandate's codec names its setting. */
function lacksKey({ message, cause }: ProtoFailure): boolean {
  const namesIt = [ENCRYPTED, 'MANDATE_PAYLOAD_KEYS'].some((name) => message?.includes(name));
  return namesIt || (cause !== undefined && cause !== null && lacksKey(cause));
}

/** With encryption, a failure's message is in a payload. */
async function quote(workflows: WorkflowClient, { message, encodedAttributes }: ProtoFailure): Promise<string> {
  const decoded = (await readPayload(workflows, encodedAttributes).catch(() => UNREADABLE)) as ProtoFailure | undefined;
  return toSafeText(redactSecrets(decoded?.message ?? message ?? ''), 1_000);
}
