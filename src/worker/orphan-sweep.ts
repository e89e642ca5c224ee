import { WorkflowExecutionAlreadyStartedError, WorkflowNotFoundError, type WorkflowClient } from '@temporalio/client';
import { endAgent } from '../activities/agent/end-agent.ts';
import { cancelUnstartedParts, isRequestClosed } from '../activities/approval/request-change.ts';
import type { DispatchInput } from '../contract/dispatch/dispatch.ts';
import { agentWorkflowId, approvalWorkflowId, requestIdOf, runIdOf, TASK_QUEUES } from '../contract/ids.ts';
import { cancelWorkflow } from '../activities/cancel-workflow.ts';
import { describeWorkflow, listWorkflows, type WorkflowInfo } from '../lib/read-workflows.ts';
import { isWorkflowOpen } from '../lib/workflow-status.ts';
import { guardAgainstLoss, findWorkflowsLostFromStore } from '../activities/recovery/compare.ts';
import { tryRecordingWorkflowEnd } from '../activities/recovery/record-end.ts';
import type { RecoveryDeps } from '../activities/recovery/recovery-deps.ts';
import { newId } from '../lib/new-id.ts';
import { createEmptyChanges } from '../policy/approval/request-state.ts';
import { isCall } from '../policy/call/call-request.ts';
import { toActionError } from '../policy/dispatch/action-error.ts';
import { RunLifecycle } from '../policy/run/run-lifecycle.ts';
import { hasOwnWorkflow, type RunRecord } from '../policy/run/record.ts';
import { NO_ANSWER, type StoredRequest } from '../store/approval/requests.ts';
import { NO_WORKFLOW } from '../store/call/tool-calls.ts';
import type { LimitTerms } from '../store/dispatch/permits.ts';
import { readPages } from '../store/operations/pages.ts';
import { SET_BACK_BY } from '../store/recovery.ts';
import type { Store } from '../store/open.ts';
import { joinNamespace } from './own-namespace.ts';
import { runInBackground, type BackgroundTask } from './role-worker.ts';
import { readRunActions } from '../activities/run/read-actions.ts';

export interface SweepOptions {
  readonly workflows: WorkflowClient;
  readonly store: RecoveryDeps['store'] &
    Pick<
      Store,
      'gaps' | 'keptReads' | 'namespaces' | 'recovery' | 'globalStops' | 'toolCalls' | 'transcripts' | 'trust'
    >;
  /** The limits for which restored effects count. Default: none. */
  readonly limits?: LimitTerms;
  /** Default: 15 seconds. */
  readonly everyMs?: number;
  /** Receives errors. The next sweep retries the failed work. */
  readonly onTrouble: (trouble: unknown) => void;
}

const EVERY_MS = 15_000;
// Longer than the interval, so that later sweeps make up for a failed one.
const LOOK_BACK_MS = 600_000;
// Finds deleted workflows, which the server no longer lists.
const COMPARE_EVERY_MS = 600_000;
// Temporal lists a new workflow with a delay.
const LISTED_AFTER_MS = 30_000;
const PAGE = 1_000;

const OURS = 'WorkflowType IN ("action", "approval", "governedRun")';

/**
 * Ends requests and runs whose workflows were closed from outside: terminated, timed out, or lost with a restored
 * database. Starts a new execution for effects that had started, which determines their outcome. Records results that
 * the database lacks, which show that it was restored. Several processes can sweep.
 */
export function startEndingOrphanedWork({ everyMs = EVERY_MS, ...options }: SweepOptions): BackgroundTask {
  let dueAt: number | undefined;
  const sweep = async (stopping: AbortSignal): Promise<void> => {
    await guardAgainstLoss(options);
    await joinNamespace(options);
    await sweepRecentFailures(options, stopping);
    const now = performance.now();
    const isSetBack = (await options.store.globalStops.getGlobalStop())?.by === SET_BACK_BY;
    if (!isSetBack && dueAt !== undefined && now < dueAt) return;
    if (!(await sweepAll(options, stopping))) return;
    // After a restore, the youngest requests have lost their workflows too, but this comparison has left them out.
    dueAt = now + (isSetBack || dueAt === undefined ? LISTED_AFTER_MS : COMPARE_EVERY_MS);
  };
  return runInBackground(sweep, options.onTrouble, everyMs);
}

async function sweepRecentFailures(options: SweepOptions, stopping: AbortSignal): Promise<void> {
  const since = new Date(Date.now() - LOOK_BACK_MS).toISOString();
  const query = `${OURS} AND ExecutionStatus IN ("Terminated", "TimedOut", "Failed") AND CloseTime > "${since}"`;
  for await (const { workflowId } of listWorkflows(options.workflows, query)) {
    if (stopping.aborted) return;
    await sweepWorkflow(workflowId, options);
  }
}

/** Compares all open requests and runs with all running workflows. Returns false if one must be looked at again. */
async function sweepAll(options: SweepOptions, stopping: AbortSignal): Promise<boolean> {
  const { workflows, store } = options;
  const before = new Date(Date.now() - LISTED_AFTER_MS).toISOString();
  const running = new Map<string, WorkflowInfo>();
  const query = `${OURS} AND ExecutionStatus = "Running"`;
  for await (const info of listWorkflows(workflows, query)) running.set(info.workflowId, info);
  await cancelWorkflowsLostFromStore([...running.values()], before, options);
  let isComplete = true;
  let isShared = false;
  for (const table of [store.requests, store.runs]) {
    const pages = readPages<{ id: string; workflowId: string }>((last) =>
      table.listOpen({ afterId: last?.id ?? '', createdBefore: before, limit: PAGE }),
    );
    for await (const page of pages) {
      if (stopping.aborted) return isComplete;
      for (const { workflowId } of page) {
        if (running.has(workflowId)) continue;
        if (await mayBeElsewhere(workflowId, options)) isShared = true;
        else if ((await sweepWorkflow(workflowId, options)) === 'changed') isComplete = false;
      }
    }
  }
  if (isShared) options.onTrouble(new Error(SHARED));
  return isComplete;
}

const SHARED =
  "Some open requests or runs aren't in this Temporal namespace. They weren't cancelled, because workers of another namespace or server have used this database. Check DATABASE_URL, TEMPORAL_ADDRESS and TEMPORAL_NAMESPACE on all workers.";

/** Returns whether a workflow is missing here, and another namespace may have it. */
async function mayBeElsewhere(workflowId: string, options: SweepOptions): Promise<boolean> {
  if ((await joinNamespace(options)) === 'alone') return false;
  return (await readWorkflowStatus(workflowId, options.workflows)) === undefined;
}

/** Cancels workflows that the database has lost. Their next activity then reports the loss to the requester. */
async function cancelWorkflowsLostFromStore(
  running: readonly WorkflowInfo[],
  before: string,
  { workflows, store, onTrouble }: SweepOptions,
): Promise<void> {
  const settled = running.filter(({ startTime }) => startTime.toISOString() < before);
  // A workflow that cannot be read must not prevent the cleanup of the others.
  for (const { workflowId, runId } of await findWorkflowsLostFromStore(settled, { workflows, store }, onTrouble)) {
    await workflows.getHandle(workflowId, runId).cancel().catch(onTrouble);
  }
}

/** Cleans up after a workflow, if it has closed. Returns `changed` if its request has changed in the meantime. */
async function sweepWorkflow(workflowId: string, options: SweepOptions): Promise<'changed' | null | void> {
  const { workflows, store, onTrouble, limits = NO_LIMITS } = options;
  try {
    const id = requestIdOf(workflowId);
    const existing = await store.requests.get(id);
    // The run `order-17` may have the same id as the request of the workflow `action/order-17`.
    if (existing?.state.workflowId !== workflowId) return await endOrphanedRun(workflowId, options);
    if (isRequestClosed(existing.state)) return;
    const status = await readWorkflowStatus(workflowId, workflows);
    if (isWorkflowOpen(status)) return;
    if (status === 'COMPLETED' && (await tryRecordingWorkflowEnd(workflowId, { workflows, store, limits }))) return;
    await removeFromRun(id, options);
    const { draft } = existing.state;
    if (draft?.status === 'executing' || draft?.status === 'needs_reconciliation')
      await startOutcomeLookUp(workflowId, draft.request, workflows);
    else if (status !== undefined || !awaitsFirstWorkflow(existing))
      return await cancelOrphanedRequest(id, existing, status === undefined, store);
  } catch (error) {
    // An error in one workflow must not prevent the cleanup of the others.
    onTrouble(error);
  }
}

/** A call that was stored while Temporal was down hasn't lost its workflow. `attendCalls` is about to start it. */
function awaitsFirstWorkflow({ execution, state }: StoredRequest): boolean {
  return isCall(state) && execution === NO_WORKFLOW && state.draft.restoredFrom === undefined;
}

/** A terminated request can't tell its run. This comes before its cancellation, so that the next sweep retries it. */
async function removeFromRun(requestId: string, { workflows, store }: SweepOptions): Promise<void> {
  const workflowId = await store.requests.findRunWorkflowId(requestId);
  if (workflowId === undefined) return;
  try {
    await workflows.getHandle(workflowId).signal('waiting', { requestId });
  } catch (error) {
    if (!(error instanceof WorkflowNotFoundError)) throw error;
  }
}

const CLOSED =
  'The request was cancelled before its action started, because its Temporal workflow was closed. Send a new request.';
const NO_LIMITS: LimitTerms = { limits: undefined, perAgent: undefined };

/** Returns undefined if the server no longer knows the workflow. */
async function readWorkflowStatus(workflowId: string, workflows: WorkflowClient): Promise<string | undefined> {
  return (await describeWorkflow(workflows, workflowId))?.status.name;
}

async function startOutcomeLookUp(
  workflowId: string,
  request: DispatchInput,
  workflows: WorkflowClient,
): Promise<void> {
  try {
    await workflows.start('action', {
      taskQueue: TASK_QUEUES.worker,
      workflowId,
      workflowIdReusePolicy: 'ALLOW_DUPLICATE',
      args: [request],
      staticSummary: 'look up the outcome of an action whose workflow was closed',
    });
  } catch (error) {
    if (!(error instanceof WorkflowExecutionAlreadyStartedError)) throw error;
  }
}

/** Cancels a request, unless it has changed since it was read. `isMissing`: Temporal does not know its workflow. */
async function cancelOrphanedRequest(
  id: string,
  judgedRequest: StoredRequest,
  isMissing: boolean,
  store: SweepOptions['store'],
): Promise<'changed' | null> {
  const nowMs = Date.now();
  const caller = { id, call: `sweep/${judgedRequest.version}`, nowMs };
  return store.requests.updateRequest<'changed' | null>(caller, (current) => {
    if (current?.version !== judgedRequest.version) return { createCallerAnswer: () => 'changed' };
    const changes = createEmptyChanges();
    const state = cancelUnstartedParts(current.state, toActionError('other', CLOSED), changes, nowMs);
    // Otherwise a person may have ended the workflow, which must end the approval too.
    if (!isCall(state) || !isMissing || state.draft.restoredFrom === undefined) return { ...NO_ANSWER, state, changes };
    const call = { ...state.draft.call, isWithdrawn: true, isInterrupted: true } as const;
    return { ...NO_ANSWER, state: { ...state, draft: { ...state.draft, call } }, changes };
  });
}

/** Ends a run whose workflow has closed. */
async function endOrphanedRun(
  workflowId: string,
  { workflows, store, limits = NO_LIMITS }: SweepOptions,
): Promise<void> {
  const id = runIdOf(workflowId);
  const run = await store.runs.get(id);
  if (run === undefined || run.workflowId !== workflowId || run.endedAt !== undefined) return;
  const status = await readWorkflowStatus(workflowId, workflows);
  if (isWorkflowOpen(status)) return;
  if (status === 'COMPLETED') return void (await tryRecordingWorkflowEnd(workflowId, { workflows, store, limits }));
  // Child workflows outlive a terminated run. They are cancelled first, because an ended run is not checked again.
  await Promise.all(listRunningStageWorkflows(run).map((each) => endOrphanedStage(each, workflows, store)));
  const actions = await readRunActions(id, store);
  const nowMs = Date.now();
  await store.runs.upsert({ id, seen: run.version, call: 'sweep', nowMs }, (current = run) => {
    const changing = new RunLifecycle(current, nowMs, newId);
    changing.endExternallyClosedRun(actions);
    return { run: changing.run, facts: changing.facts, answer: null };
  });
}

/** Withdraws the requests and proposals of an agent whose workflow is gone. */
async function endOrphanedStage(
  workflowId: string,
  workflows: WorkflowClient,
  store: SweepOptions['store'],
): Promise<void> {
  await cancelWorkflow(workflowId, workflows);
  const agent = await store.agents.get(workflowId);
  if (agent === undefined || isWorkflowOpen(await readWorkflowStatus(workflowId, workflows))) return;
  await endAgent(
    workflowId,
    {
      error: "The agent's Temporal workflow was terminated or timed out.",
    },
    store,
    0,
    workflows,
  );
}

function listRunningStageWorkflows({ runId, stages }: RunRecord): string[] {
  const atWork = stages.filter((stage) => stage.status === 'running' && hasOwnWorkflow(stage));
  return atWork.map(({ name, requestId }) =>
    requestId === undefined ? agentWorkflowId(runId, name) : approvalWorkflowId(requestId),
  );
}
