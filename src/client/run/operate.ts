import {
  WorkflowNotFoundError,
  WorkflowUpdateFailedError,
  WorkflowUpdateRPCTimeoutOrCancelledError,
  type Client,
} from '@temporalio/client';
import { newId } from '../../lib/new-id.ts';
import type { RunOrderResult } from '../../contract/orders.ts';
import { parseOrder, type IncomingOrder } from '../../contract/run/order.ts';
import { signals, updates } from '../../workflows/messages.ts';
import { MandateError } from '../error.ts';
import { findRunWorkflowId } from './find-workflow.ts';
import { rejectUnknownRun, waitForRunView } from './read-run.ts';
import { quoteIdForShell } from '../../values/plain-text.ts';

// Short, because a person is waiting. After this time, the order is sent as a signal, which needs no worker.
const ANSWER_WITHIN_MS = 5_000;

/** Sends an order to a run and returns its result. Throws `UnknownRun`, and `InvalidInput` for an invalid order. */
export async function sendRunOrder(client: Client, runId: string, input: IncomingOrder): Promise<RunOrderResult> {
  const read = parseOrder(input);
  if (!read.ok) throw new MandateError('InvalidInput', read.message);
  // The same id for the update and the signal, so that the order counts once.
  const { order, ...rest } = { ...read.wire, orderId: input.orderId ?? newId() };
  const workflowId = await client.connection.withDeadline(Date.now() + ANSWER_WITHIN_MS, () =>
    findRunWorkflowId(client, runId),
  );
  const run = client.workflow.getHandle(workflowId);
  try {
    return await client.connection.withDeadline(Date.now() + ANSWER_WITHIN_MS, () =>
      run.executeUpdate<RunOrderResult, [IncomingOrder]>(updates.operate.name, {
        updateId: `operate/${rest.orderId}`,
        args: [{ order, ...rest }],
      }),
    );
  } catch (error) {
    if (error instanceof WorkflowNotFoundError || error instanceof WorkflowUpdateFailedError) {
      const { status, endedAt } = await waitForRunView(client, runId);
      const end =
        endedAt === undefined
          ? `The workflow of run ${runId} was closed in Temporal. A worker records the end of the run within a minute.`
          : `Run ${runId} ended at ${endedAt} with status ${status}.`;
      const message = `${end} Show the run with: mandate show ${quoteIdForShell(runId)}`;
      return { outcome: 'AlreadyEnded', status, message, goesOn: [] };
    }
    if (!(error instanceof WorkflowUpdateRPCTimeoutOrCancelledError)) throw error;
  }
  await rejectUnknownRun(runId, run.signal(signals[order].name, rest));
  const message = `No worker answered. The command to ${order} run ${runId} is saved, and will be applied once a worker is running. Start a worker with: mandate worker`;
  return { outcome: 'Recorded', message };
}
