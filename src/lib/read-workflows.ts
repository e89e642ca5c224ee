import {
  isGrpcServiceError,
  ServiceError,
  type DescribeWorkflowExecutionResponse,
  type WorkflowClient,
  type WorkflowExecutionInfo,
} from '@temporalio/client';

// Temporal's client decodes the memo of each workflow that it lists or describes. One memo in a foreign encoding would
// then fail the whole list, so these functions read no payloads.

/** What the server knows about a workflow. */
export interface WorkflowInfo extends Pick<
  WorkflowExecutionInfo,
  'workflowId' | 'runId' | 'type' | 'taskQueue' | 'startTime' | 'closeTime'
> {
  readonly status: { readonly name: string };
}

export interface DescribedWorkflow extends WorkflowInfo {
  /** Whether it waits for no workflow task and no activity. */
  readonly isIdle: boolean;
  /** The attempt of its pending workflow task, or 0. */
  readonly taskAttempt: number;
  /** The run id of its first execution, which a reset or a continue-as-new keeps. */
  readonly firstRunId: string | undefined;
  readonly isCancelRequested: boolean;
  /** The ID of its latest event. */
  readonly historyLength: number;
  readonly pending: {
    readonly task: DescribeWorkflowExecutionResponse['pendingWorkflowTask'];
    readonly activities: NonNullable<DescribeWorkflowExecutionResponse['pendingActivities']>;
    readonly children: NonNullable<DescribeWorkflowExecutionResponse['pendingChildren']>;
  };
}

/** How an execution came about. */
export interface StartedEvent {
  readonly parent: Execution | undefined;
  /** The event in the parent's history that asked for this workflow. */
  readonly parentEventId: number;
  /** Differs from its own run ID if the execution is the result of a reset. */
  readonly originalRunId: string;
  /** The run that continued as this one. A retry or a reset has none. */
  readonly continuedRunId: string | undefined;
}

type Execution = Pick<WorkflowInfo, 'workflowId' | 'runId'>;
type RawInfo = WorkflowExecutionInfo['raw'];

// By their numbers in temporal.api.enums.v1.WorkflowExecutionStatus.
const STATUSES = [
  'UNSPECIFIED',
  'RUNNING',
  'COMPLETED',
  'FAILED',
  'CANCELLED',
  'TERMINATED',
  'CONTINUED_AS_NEW',
  'TIMED_OUT',
  'PAUSED',
];

// CONTINUE_AS_NEW_INITIATOR_RETRY and _CRON_SCHEDULE
const RESTARTS: readonly number[] = [2, 3];

const PAGE = 1_000;
// The gRPC status code.
const NOT_FOUND = 5;

/** Yields the workflows that match a query, the newest first. */
export async function* listWorkflows(workflows: WorkflowClient, query: string): AsyncGenerator<WorkflowInfo, void> {
  const { namespace } = workflows.options;
  let nextPageToken: Uint8Array = new Uint8Array();
  do {
    const page = await workflows.workflowService
      .listWorkflowExecutions({ namespace, query, pageSize: PAGE, nextPageToken })
      .catch((cause: unknown) => {
        throw new ServiceError('Failed to list workflows', { cause: cause as Error });
      });
    yield* page.executions.map(toWorkflowInfo);
    nextPageToken = page.nextPageToken;
  } while (nextPageToken.length > 0);
}

/** Returns the latest execution of a workflow, or the one in `runId`. Undefined if the server does not know it. */
export async function describeWorkflow(
  workflows: WorkflowClient,
  workflowId: string,
  runId = '',
): Promise<DescribedWorkflow | undefined> {
  try {
    const request = { namespace: workflows.options.namespace, execution: { workflowId, runId } };
    const described = await workflows.workflowService.describeWorkflowExecution(request);
    const isIdle = !described.pendingWorkflowTask && described.pendingActivities.length === 0;
    const taskAttempt = described.pendingWorkflowTask?.attempt ?? 0;
    const info = described.workflowExecutionInfo ?? {};
    const isCancelRequested = described.workflowExtendedInfo?.cancelRequested === true;
    return {
      ...toWorkflowInfo(info),
      isIdle,
      taskAttempt,
      firstRunId: info.firstRunId || undefined,
      isCancelRequested,
      historyLength: Number(info.historyLength ?? 0),
      pending: {
        task: described.pendingWorkflowTask,
        activities: described.pendingActivities,
        children: described.pendingChildren,
      },
    };
  } catch (cause) {
    if (isWorkflowMissing(cause)) return undefined;
    throw new ServiceError('Failed to describe workflow', { cause: cause as Error });
  }
}

/** Returns undefined if the server doesn't know the execution. */
export async function readStartedEvent(
  workflows: WorkflowClient,
  execution: Execution,
): Promise<StartedEvent | undefined> {
  try {
    const request = { namespace: workflows.options.namespace, execution, maximumPageSize: 1 };
    const { history } = await workflows.workflowService.getWorkflowExecutionHistory(request);
    const started = history?.events?.[0]?.workflowExecutionStartedEventAttributes ?? {};
    const { workflowId, runId } = started.parentWorkflowExecution ?? {};
    const originalRunId = started.originalExecutionRunId || execution.runId;
    const isContinued = originalRunId === execution.runId && !RESTARTS.includes(Number(started.initiator));
    return {
      parent: workflowId && runId ? { workflowId, runId } : undefined,
      parentEventId: Number(started.parentInitiatedEventId),
      originalRunId,
      continuedRunId: (isContinued && started.continuedExecutionRunId) || undefined,
    };
  } catch (cause) {
    if (isWorkflowMissing(cause)) return undefined;
    throw new ServiceError('Failed to read workflow history', { cause: cause as Error });
  }
}

export function ignoreMissingWorkflow(error: unknown): undefined {
  if (!isWorkflowMissing(error)) throw error;
  return undefined;
}

function isWorkflowMissing(error: unknown): boolean {
  const code: number | undefined = isGrpcServiceError(error) ? error.code : undefined;
  // A missing namespace has the same code, and says nothing about the workflow.
  return code === NOT_FOUND && !/^\d+ NOT_FOUND: namespace /i.test((error as Error).message);
}

function toWorkflowInfo({ execution, type, taskQueue, status, startTime, closeTime }: RawInfo): WorkflowInfo {
  return {
    workflowId: execution?.workflowId ?? '',
    runId: execution?.runId ?? '',
    type: type?.name ?? '',
    taskQueue: taskQueue ?? '',
    status: { name: STATUSES[status ?? 0] ?? 'UNKNOWN' },
    startTime: toDate(startTime),
    ...(closeTime && { closeTime: toDate(closeTime) }),
  };
}

export function toDate(time: RawInfo['startTime']): Date {
  return new Date(Number(time?.seconds ?? 0) * 1_000 + Math.floor((time?.nanos ?? 0) / 1_000_000));
}
