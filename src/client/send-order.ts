import { ActivityExecutionFailedError, type Client } from '@temporalio/client';
import { TimeoutFailure } from '@temporalio/common';
import { TASK_QUEUES } from '../contract/ids.ts';
import {
  ORDERS,
  orderSchema,
  unappliedAnswer,
  type Order,
  type OrderName,
  type OrderResult,
  type OrderRow,
} from '../contract/orders.ts';
import { newId } from '../lib/new-id.ts';
import { MandateError, parseInput } from './error.ts';
import { explainMissingServer } from './unavailable.ts';
import { readWorkerAnswer } from './worker-answer.ts';

// Short, because a person is waiting.
const ANSWER_WITHIN_MS = 5_000;

/** Sends an order to a worker. Without an answer in time, returns `Recorded` if the order waits, or throws `NoWorker`. */
export async function sendOrder<Name extends OrderName>(
  client: Client,
  name: Name,
  given: Order<Name>,
): Promise<OrderResult<Name>> {
  const order = parseInput(orderSchema(name), { ...given, orderId: given.orderId ?? newId() });
  const { waits }: OrderRow = ORDERS[name];
  const handle = await client
    .withDeadline(Date.now() + ANSWER_WITHIN_MS, () =>
      client.activity.start(name, {
        id: `order/${order.orderId}`,
        args: [order],
        taskQueue: TASK_QUEUES.worker,
        // A proof is valid for 24 hours.
        scheduleToCloseTimeout: waits ? '24 hours' : ANSWER_WITHIN_MS,
        startToCloseTimeout: '30 seconds',
        retry: { initialInterval: '200 milliseconds', maximumInterval: '10 seconds' },
      }),
    )
    .catch((error: unknown) => {
      const advice = 'The command may not have arrived. Check the server, then try again.';
      throw explainMissingServer(error, advice) ?? error;
    });
  const late = AbortSignal.timeout(ANSWER_WITHIN_MS);
  try {
    return (await client.withAbortSignal(late, () => readWorkerAnswer(client, handle))) as OrderResult<Name>;
  } catch (error) {
    const expired = error instanceof ActivityExecutionFailedError && error.cause instanceof TimeoutFailure;
    if (!late.aborted && !expired) throw error;
    if (!waits) {
      const message = 'No worker answered. Start one with "mandate worker", then try again.';
      throw new MandateError('NoWorker', message, { cause: error });
    }
    const message =
      'No worker answered. The command is saved, and will be applied if a worker starts within 24 hours. Start one with: mandate worker';
    return unappliedAnswer(name, 'Recorded', message);
  }
}
