import { isGrpcServiceError, ServiceError, type WorkflowClient, type WorkflowExecutionInfo } from '@temporalio/client';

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
}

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
    };
  } catch (cause) {
    const code: number | undefined = isGrpcServiceError(cause) ? cause.code : undefined;
    // A missing namespace has the same code, and says nothing about the workflow.
    if (code === NOT_FOUND && !/^\d+ NOT_FOUND: namespace /i.test((cause as Error).message)) return undefined;
    throw new ServiceError('Failed to describe workflow', { cause: cause as Error });
  }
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

function toDate(time: RawInfo['startTime']): Date {
  return new Date(Number(time?.seconds ?? 0) * 1_000 + Math.floor((time?.nanos ?? 0) / 1_000_000));
}
