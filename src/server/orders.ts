import { createDirectSender, isLate } from '../activities/order/direct-orders.ts';
import { createOrders, toSender, type Orders, type Signer } from '../client/orders.ts';
import type { Order, OrderName, OrderSender } from '../contract/orders.ts';
import type { ServerOptions } from './routes.ts';

/** Returns the orders of a signed-in person. Without a token, each order needs its own proof. */
export function ordersOf({ token }: Pick<Signer, 'token'>, options: ServerOptions): Orders {
  return createOrders(createSender(options, false), { token });
}

/** Gives an order that came over the API. Without a proof, which only routes for operators allow, the caller gives it. */
export function giveApiOrder(
  name: OrderName,
  order: Order<OrderName>,
  by: string,
  options: ServerOptions,
): Promise<object> {
  const isUnsigned = order.proof === undefined;
  return createSender(options, isUnsigned).send(name, isUnsigned ? { ...order, by } : order);
}

function createSender(options: ServerOptions, trustsName: boolean): OrderSender {
  const sender = toSender(options.mandate);
  return createDirectSender(
    { connect: (work) => work(sender), tellRun: ({ runId }, pause) => isLate(sender.operate(runId, pause)) },
    { ...options, store: options.store.unfiltered, trustNamespace: trustsName },
  );
}
