import {
  ActivityFailure,
  ApplicationFailure,
  TimeoutFailure,
  WorkflowExecutionAlreadyStartedError,
} from '@temporalio/common';
import { proxyActivities, startChild, workflowInfo, type ChildWorkflowHandle } from '@temporalio/workflow';
import type { RunActivities } from '../../activities/index.ts';
import type { ApprovalRequestInput, ApprovalResult } from '../../contract/approval/request.ts';
import { approvalWorkflowId, TASK_QUEUES } from '../../contract/ids.ts';
import { validateRequestSize } from '../../contract/request-size.ts';
import type { approval } from '../approval.ts';
import { hasPatch } from '../shared/patches.ts';

// This file is for the workflows of other programs. Importing schemas would slow down the start of each of them.

export type { ApprovalRequestInput, ApprovalResult } from '../../contract/approval/request.ts';
export { approvalWorkflowId } from '../../contract/ids.ts';

// Long enough for a restart of Mandate's workers.
const WORKER_TIMEOUT_SECONDS = 600;

/** Returns an id for a request: 144 random bits. Fails with the type `NoWorker` if no worker of Mandate answers. */
export async function newRequestId(workerTimeoutSeconds = WORKER_TIMEOUT_SECONDS): Promise<string> {
  // Random numbers of a workflow can be computed from its history, so Mandate's worker generates the id.
  const { drawRequestId } = proxyActivities<Pick<RunActivities, 'drawRequestId'>>({
    taskQueue: TASK_QUEUES.worker,
    startToCloseTimeout: '10 seconds',
    scheduleToStartTimeout: workerTimeoutSeconds * 1_000,
  });
  try {
    return await drawRequestId();
  } catch (error) {
    if (!(error instanceof ActivityFailure && error.cause instanceof TimeoutFailure)) throw error;
    const problem = `No Mandate worker has served the namespace ${workflowInfo().namespace} for ${workerTimeoutSeconds} seconds.`;
    const advice = 'Start Mandate in this namespace, or use the MandatePlugin of mandate-tools/temporal.';
    throw ApplicationFailure.nonRetryable(`${problem} ${advice}`, 'NoWorker');
  }
}

export interface AskOptions {
  /** The id of the request. Default: a new one. */
  readonly requestId?: string;
  /** How long to wait for a worker of Mandate before the request starts. Default: 600. */
  readonly workerTimeoutSeconds?: number;
  /** Called with the id when the request has started. */
  readonly onAsked?: (requestId: string) => void;
}

/**
 * Asks people for a decision and waits for the result. Works in any workflow of Mandate's namespace; cancelling that
 * workflow withdraws the request.
 *
 * Throws a `ChildWorkflowFailure` for a refused request; its cause has the type `InvalidInput` or `InvalidRequest`.
 * Throws an `ApplicationFailure` of the type `InvalidInput` for a request that is too large to send, and of the type
 * `NoWorker` if Mandate does not serve the namespace.
 */
export async function askPeople(request: ApprovalRequestInput, options: AskOptions = {}): Promise<ApprovalResult> {
  const message = validateRequestSize(request);
  if (message !== undefined) throw ApplicationFailure.nonRetryable(message, 'InvalidInput');
  const [requestId, child] = await startApproval(request, options);
  options.onAsked?.(requestId);
  return child.result();
}

type Started = [requestId: string, child: ChildWorkflowHandle<typeof approval>];

async function startApproval(request: ApprovalRequestInput, options: AskOptions): Promise<Started> {
  const { requestId: givenId, workerTimeoutSeconds } = options;
  // A child that no worker takes would wait for ever, and only an activity can time out before its start.
  if (givenId !== undefined && hasPatch('findsWorker')) await newRequestId(workerTimeoutSeconds);
  const requestId = givenId ?? (await newRequestId(workerTimeoutSeconds));
  try {
    const child = await startChild<typeof approval>('approval', {
      taskQueue: TASK_QUEUES.worker,
      workflowId: approvalWorkflowId(requestId),
      args: [request],
      workflowIdReusePolicy: 'REJECT_DUPLICATE',
      parentClosePolicy: 'REQUEST_CANCEL',
    });
    return [requestId, child];
  } catch (error) {
    // A workflow that was reset gets the same id again. The answer to the earlier request does not belong to this one.
    if (!(error instanceof WorkflowExecutionAlreadyStartedError) || givenId !== undefined) throw error;
    return startApproval(request, options);
  }
}
