import { Context } from '@temporalio/activity';
import { mapOrders, type OrderName } from '../../contract/orders.ts';
import { applyOrder, type OrderDeps } from './apply-order.ts';

/** One activity for each order. Anyone may start them, because each order proves its author. */
export type OrderActivities = Readonly<Record<OrderName, (given: unknown) => Promise<object>>>;

export function createOrderActivities(deps: OrderDeps): OrderActivities {
  return mapOrders((name) => async (given: unknown) => {
    // The order may have waited for a worker, so the time at which it was scheduled counts.
    const arrivedAtMs = Context.current().info.scheduledTimestampMs;
    return applyOrder(name, given, deps, { arrivedAtMs, localMs: await toLocalClock(arrivedAtMs) });
  });
}

const CLOCK_TOLERANCE_MS = 5_000;

/**
 * Converts the time of an order if the clocks of Temporal and this machine differ. Otherwise, an order to resume would
 * seem older than a stop that this machine recorded before it.
 */
async function toLocalClock(arrivedAtMs: number): Promise<number> {
  if (Math.abs(Date.now() - arrivedAtMs) < CLOCK_TOLERANCE_MS) return arrivedAtMs;
  // The order has waited for a worker, or the clocks differ.
  const { client, info } = Context.current();
  const { lastStartedTime } = await client.activity.getHandle(info.activityId).describe();
  const differenceMs = lastStartedTime === undefined ? 0 : Date.now() - lastStartedTime.getTime();
  return Math.abs(differenceMs) < CLOCK_TOLERANCE_MS ? arrivedAtMs : arrivedAtMs + differenceMs;
}
