import os from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { ActivityNotFoundError, type Client } from '@temporalio/client';
import { ApplicationFailure, type Payload } from '@temporalio/common';
import { NOT_REPEATABLE } from '../activities/agent/end-agent.ts';
import type { UnstartedAgent } from '../activities/agent/unstarted-agents.ts';
import { TASK_QUEUES } from '../contract/ids.ts';
import { readPayload } from '../lib/read-payload.ts';
import { listWorkflows, toDate } from '../lib/read-workflows.ts';
import { needsAgentsRole } from '../policy/agent/workflow-turn.ts';
import type { Store } from '../store/open.ts';

// Running agents send a heartbeat every second.
const SILENT_MS = 5_000;
const AT_WORK = 'WorkflowType = "agentRun" AND ExecutionStatus = "Running"';
// PENDING_ACTIVITY_STATE_SCHEDULED
const SCHEDULED = 1;
// PENDING_ACTIVITY_STATE_STARTED and _CANCEL_REQUESTED
const STARTED: readonly number[] = [2, 3];
/** How often workers look at the heartbeats of agents within `heartbeatSeconds`. */
export const LOOKS = 4;

type Execution = Pick<AgentActivity['activity'], 'workflowId' | 'runId'>;

interface AgentActivity {
  readonly activity: { readonly workflowId: string; readonly runId: string; readonly activityId: string };
  readonly worker: string;
  /** Changes with each heartbeat. */
  readonly lastBeat: string;
  readonly details: Payload | undefined;
}

/**
 * Returns a check that fails the activities of agents whose machine has sent no heartbeat since {@link LOOKS} checks.
 * It counts checks instead of seconds, so that time in which this machine slept or the server was away does not count.
 * Each check gives `onUnstarted` the agents whose activity no worker has taken.
 */
export function createSilenceWatch(
  client: Client,
  { agents }: Pick<Store, 'agents'>,
  onUnstarted?: (unstarted: readonly UnstartedAgent[]) => Promise<void>,
): () => Promise<void> {
  let silentLooks = new Map<string, number>();
  // A workflow agent without checks sends no heartbeats, and can wait for weeks. Its record is only read once.
  let beatsByRun = new Map<string, boolean | undefined>();

  async function listBeating(): Promise<Execution[]> {
    const [executions, known] = [await listRunningAgents(client), beatsByRun];
    beatsByRun = new Map();
    for (const { workflowId, runId } of executions)
      beatsByRun.set(runId, known.get(runId) ?? (await sendsHeartbeats(workflowId, agents)));
    return executions.filter(({ runId }) => beatsByRun.get(runId) !== false);
  }

  return async () => {
    const before = silentLooks;
    silentLooks = new Map();
    const { started: working, unstarted } = await listAgentActivities(client, await listBeating());
    silentLooks = new Map(working.map(({ lastBeat }) => [lastBeat, (before.get(lastBeat) ?? -1) + 1]));
    for (const { activity, lastBeat, details } of working) {
      if ((silentLooks.get(lastBeat) ?? 0) < LOOKS) continue;
      const last = await readPayload(client, details);
      const message = "Mandate's worker stopped responding. Check that Mandate is running.";
      await failActivity(client, activity, ApplicationFailure.retryable(message, 'AgentFailed', last ?? {}));
    }
    await onUnstarted?.(unstarted);
  };
}

/** Returns undefined if the agent's record can't be read. */
async function sendsHeartbeats(id: string, agents: Store['agents']): Promise<boolean | undefined> {
  const agent = await agents.get(id).catch(() => undefined);
  return agent && needsAgentsRole(agent.spec.stage);
}

/**
 * Fails the activities of killed processes on this machine, so that workers do not wait a minute for their heartbeats.
 * Ignores other machines, because their processes may be alive.
 */
export async function failOrphanedActivities(client: Client, signal: AbortSignal): Promise<void> {
  const listLocal = async (): Promise<AgentActivity[]> =>
    (await listAgentActivities(client, await listRunningAgents(client))).started.filter(({ worker }) =>
      isFormerProcess(worker),
    );
  const silent = new Set((await listLocal()).map(({ lastBeat }) => lastBeat));
  if (silent.size === 0) return;
  await sleep(SILENT_MS, undefined, { signal });
  for (const { activity, lastBeat } of await listLocal()) {
    if (!silent.has(lastBeat)) continue;
    const lost = ApplicationFailure.retryable(`The agents' worker was killed. ${NOT_REPEATABLE}`, 'AgentFailed');
    await failActivity(client, activity, lost);
  }
}

/** The server retries a repeatable activity. Otherwise the stage ends. */
async function failActivity(client: Client, activity: AgentActivity['activity'], failure: Error): Promise<void> {
  try {
    await client.activity.fail(activity, failure);
  } catch (error) {
    // Another worker was faster.
    if (!(error instanceof ActivityNotFoundError)) throw error;
  }
}

async function listRunningAgents({ workflow }: Client): Promise<Execution[]> {
  const executions: Execution[] = [];
  for await (const { workflowId, runId } of listWorkflows(workflow, AT_WORK)) executions.push({ workflowId, runId });
  return executions;
}

/** Returns the pending activities of the role `agents`. */
async function listAgentActivities(
  { workflow }: Client,
  executions: readonly Execution[],
): Promise<{ started: AgentActivity[]; unstarted: UnstartedAgent[] }> {
  const started: AgentActivity[] = [];
  const unstarted: UnstartedAgent[] = [];
  const { namespace } = workflow.options;
  for (const execution of executions) {
    const { pendingActivities } = await workflow.workflowService.describeWorkflowExecution({ namespace, execution });
    for (const pending of pendingActivities) {
      const { activityId, activityOptions, attempt, state, lastWorkerIdentity, lastHeartbeatTime } = pending;
      if (activityOptions?.taskQueue?.name !== TASK_QUEUES.agents) continue;
      if (Number(state) === SCHEDULED && pending.scheduledTime)
        unstarted.push({ id: execution.workflowId, sinceMs: toDate(pending.scheduledTime).getTime() });
      if (!STARTED.includes(Number(state))) continue;
      started.push({
        activity: { ...execution, activityId: activityId ?? '' },
        worker: lastWorkerIdentity ?? '',
        lastBeat: JSON.stringify([execution.runId, activityId, attempt, lastHeartbeatTime]),
        details: pending.heartbeatDetails?.payloads?.[0],
      });
    }
  }
  return { started, unstarted };
}

/** Returns whether a worker's process on this machine has ended. This process may have received its ID. */
function isFormerProcess(identity: string): boolean {
  const [, pid, host] = /^(\d+)@(.*)$/.exec(identity) ?? [];
  if (host !== os.hostname()) return false;
  if (Number(pid) === process.pid) return true;
  try {
    return !process.kill(Number(pid), 0);
  } catch (error) {
    return error instanceof Error && 'code' in error && error.code === 'ESRCH';
  }
}
