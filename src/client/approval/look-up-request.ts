import { setTimeout as sleep } from 'node:timers/promises';
import { WorkflowFailedError, WorkflowNotFoundError, type Client, type WorkflowHandle } from '@temporalio/client';
import { ApplicationFailure } from '@temporalio/common';
import { isWorkflowOpen } from '../../lib/workflow-status.ts';
import type { RequestView } from '../../contract/read-activities.ts';
import type { InboxItem } from '../../contract/approval/request.ts';
import { actionWorkflowId, approvalWorkflowId, TASK_QUEUES } from '../../contract/ids.ts';
import { MandateError } from '../error.ts';
import { readRecords } from '../read-from-worker.ts';
import { requireItem, unknownRequest } from '../reader.ts';

/** Returns a request. Throws `UnknownRequest`, or the reason if the request was refused. */
export async function lookUpRequest(client: Client, requestId: string): Promise<InboxItem> {
  return requireItem(requestId, await waitForRequestView(client, requestId));
}

// A busy worker may take this long to open a new request. Without a worker, the read fails earlier.
const OPENED_WITHIN_MS = 30_000;
const LOOK_AGAIN_MS = 50;

/** Returns a request with its draft. Waits for a request that was just made, and throws `NoWorker` if none opens it. */
export async function waitForRequestView(client: Client, requestId: string): Promise<RequestView> {
  let hasEnded = false;
  for (const giveUpAt = Date.now() + OPENED_WITHIN_MS; ; await sleep(LOOK_AGAIN_MS)) {
    const view = await readRecords(client, 'readRequest', { requestId });
    if (view !== null) return view;
    const handle = await findRequestWorkflow(client, requestId);
    const { status } = await handle.describe();
    // A refused request is not in the database; its workflow has the reason.
    if (status.name === 'FAILED')
      throw await handle.result().catch((error: unknown) => convertRequestWorkflowFailure(requestId, error));
    if (status.name === 'RUNNING') {
      if (Date.now() < giveUpAt) continue;
      throw new MandateError(
        'NoWorker',
        `Request ${requestId} is not open yet: no worker opened the request within ${OPENED_WITHIN_MS / 1_000} seconds. Start a worker with "mandate worker", or try again later if one is running.`,
      );
    }
    if (hasEnded) {
      throw new MandateError(
        'UnknownRequest',
        `Request ${requestId} was never opened, because its workflow is ${status.name.toLowerCase()}. Create a new request.`,
      );
    }
    // The request may have been opened and ended since it was read.
    hasEnded = true;
  }
}

/**
 * Returns the workflow that receives a request's decisions. Throws `UnknownRequest`. Other clients may start a workflow
 * under the other possible id, so an open workflow on the worker's queue is preferred.
 */
export async function findRequestWorkflow(
  { workflow }: Pick<Client, 'workflow'>,
  requestId: string,
): Promise<WorkflowHandle> {
  let ended: WorkflowHandle | undefined;
  for (const workflowId of [approvalWorkflowId(requestId), actionWorkflowId(requestId)]) {
    const handle = workflow.getHandle(workflowId);
    try {
      const { status, taskQueue } = await handle.describe();
      if (isWorkflowOpen(status.name) && taskQueue === TASK_QUEUES.worker) return handle;
      ended ??= handle;
    } catch (error) {
      if (!(error instanceof WorkflowNotFoundError)) throw error;
    }
  }
  if (ended !== undefined) return ended;
  throw unknownRequest(requestId);
}

const REFUSALS = ['InvalidRequest', 'InvalidInput', 'NotAllowed'] as const;

/** Converts the failure of a request's workflow: to its type if it was refused, otherwise to `RequestFailed`. */
export function convertRequestWorkflowFailure(requestId: string, error: unknown): unknown {
  if (!(error instanceof WorkflowFailedError)) return error;
  const { cause } = error;
  const refusal = REFUSALS.find((type) => cause instanceof ApplicationFailure && cause.type === type);
  if (refusal !== undefined) {
    return new MandateError(refusal, `Request ${requestId} was refused: ${cause?.message}`, { cause: error });
  }
  const why = cause?.message ?? error.message;
  return new MandateError(
    'RequestFailed',
    `Request ${requestId} ended without a result (${why}). Create a new request with another id.`,
    { cause: error },
  );
}
