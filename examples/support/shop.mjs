// The shop's own code, which knows nothing about Mandate.
const orders = new Map([
  ['A-1', { user: 'mia', status: 'pending', total: 40 }],
  ['A-2', { user: 'mia', status: 'shipped', total: 60 }],
  ['A-3', { user: 'mia', status: 'pending', total: 250 }],
  ['A-4', { user: 'mia', status: 'pending', total: 30, isLocked: true }],
  ['B-1', { user: 'tom', status: 'pending', total: 20 }],
]);

/** The shop throws this before it changes anything. */
export class Refusal extends Error {}

export async function findOrder(id) {
  return orders.get(id);
}

export async function cancel(input) {
  const order = orders.get(input.order);
  if (order === undefined) throw new Refusal(`There is no order ${input.order}.`);
  if (order.isLocked) throw new Refusal(`Order ${input.order} is being packed.`);
  order.status = 'cancelled';
  console.log(`  the shop cancels ${input.order} and pays ${order.total} back`);
  return `Order ${input.order} is cancelled.`;
}
