import { ActivityExecutionFailedError } from '@temporalio/client';
import type { Client } from '@temporalio/client';
import { TimeoutFailure } from '@temporalio/common';
import type { AskAgainActivities, OrderActivities } from '../activities/index.ts';
import { newId } from '../lib/new-id.ts';
import { AgentOrder } from '../contract/agent/order.ts';
import type { AgentOrderAnswer } from '../contract/agent/order.ts';
import { AskAgainOrder } from '../contract/approval/ask-again.ts';
import type { AskAgainAnswer } from '../contract/approval/ask-again.ts';
import { TASK_QUEUES } from '../contract/ids.ts';
import { GlobalStopOrder } from '../contract/global-stop.ts';
import type { GlobalStopAnswer } from '../contract/global-stop.ts';
import { parseInput } from './error.ts';
import { explainMissingServer } from './unavailable.ts';

/** An order to revoke or reinstate an agent. `by` names the operator, unless a proof does. */
export type AgentOrderRequest = Omit<AgentOrder, 'orderId'> & { readonly orderId?: string };

/** An order to stop everything, or to `start` the next step again. `by` names the operator, unless a proof does. */
export type StandstillRequest = Omit<GlobalStopOrder, 'orderId'> & { readonly orderId?: string };

/** No worker answered in time. The order is kept for 24 hours and applied when a worker runs. */
interface Recorded {
  readonly outcome: 'Recorded';
  readonly message: string;
}
export type AgentOrderOutcome = AgentOrderAnswer | (Recorded & { readonly goesOn: readonly string[] });
export type StandstillOutcome = GlobalStopAnswer | Recorded;

/** `by` names the person who rejected the action, unless a proof does. */
export type AskAgainRequest = Omit<AskAgainOrder, 'orderId' | 'requestId'> & { readonly orderId?: string };
export type AskAgainOutcome = AskAgainAnswer | Recorded;

type Orders = AskAgainActivities & OrderActivities;

export async function allowProposingAgain(
  client: Client,
  requestId: string,
  input: AskAgainRequest,
): Promise<AskAgainOutcome> {
  const order = parseInput(AskAgainOrder, { ...input, requestId, orderId: input.orderId ?? newId() });
  return sendOrderToWorker(client, 'askAgain', order);
}

export async function revokeOrReinstateAgent(
  client: Client,
  input: AgentOrderRequest,
  answerWithinMs?: number,
): Promise<AgentOrderOutcome> {
  const order = parseInput(AgentOrder, { ...input, orderId: input.orderId ?? newId() });
  return { goesOn: [], ...(await sendOrderToWorker(client, 'orderAgent', order, answerWithinMs)) };
}

export async function stopAllOrResumeNextStep(client: Client, input: StandstillRequest): Promise<StandstillOutcome> {
  return sendOrderToWorker(
    client,
    'orderAll',
    parseInput(GlobalStopOrder, { ...input, orderId: input.orderId ?? newId() }),
  );
}

// Short, because a person is waiting.
const ANSWER_WITHIN_MS = 5_000;

/**
 * Sends an order to a worker. Without an answer in time, returns `Recorded`; the order stays valid for 24 hours, like
 * its proof.
 */
async function sendOrderToWorker<Name extends keyof Orders>(
  client: Client,
  name: Name,
  order: { readonly orderId: string },
  answerWithinMs = ANSWER_WITHIN_MS,
): Promise<Awaited<ReturnType<Orders[Name]>> | Recorded> {
  const handle = await throwUnavailableWithoutServer(
    client.withDeadline(Date.now() + answerWithinMs, () =>
      client.activity.start(name, {
        id: `order/${order.orderId}`,
        args: [order],
        taskQueue: TASK_QUEUES.worker,
        scheduleToCloseTimeout: '24 hours',
        startToCloseTimeout: '30 seconds',
        retry: { initialInterval: '200 milliseconds', maximumInterval: '10 seconds' },
      }),
    ),
  );
  const late = AbortSignal.timeout(answerWithinMs);
  try {
    return (await client.withAbortSignal(late, () => handle.result())) as Awaited<ReturnType<Orders[Name]>>;
  } catch (error) {
    const expired = error instanceof ActivityExecutionFailedError && error.cause instanceof TimeoutFailure;
    if (!late.aborted && !expired) throw error;
    const message =
      'No worker answered. The order is kept for 24 hours and applied when a worker runs. Start one with: mandate worker';
    return { outcome: 'Recorded', message };
  }
}

async function throwUnavailableWithoutServer<T>(call: Promise<T>): Promise<T> {
  try {
    return await call;
  } catch (error) {
    throw (
      explainMissingServer(error, 'The order may not have arrived. Check the server, then send the order again.') ??
      error
    );
  }
}
