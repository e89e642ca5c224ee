import { provenRunOrder, type IncomingOrder, type RunOrder } from '../../contract/run/order.ts';
import type { Times } from '../../policy/approval/token.ts';
import type { RunRecord } from '../../policy/run/record.ts';
import type { Store } from '../../store/open.ts';
import { verifyOperator, type OperatorDeps, type OrderVerification } from './verify-order.ts';
import { isRunOwner } from '../../store/read-visibility.ts';

/** Returns whether a person started this run by name, and so may cancel it without being an operator. */
export function isStarterOf(person: string, run: RunRecord | undefined): boolean {
  return run?.isNamed === true && run.request.requester === person;
}

// Revoking and redirecting change what an agent may do, so they're left to operators.
const OWNERS_ORDERS: readonly RunOrder[] = ['pause', 'resume', 'cancel'];

/** Verifies the author of an order to a run: an operator, an owner of its pipeline, or a starter who cancels it. */
export async function verifyRunOrder(
  runId: string,
  wire: IncomingOrder,
  times: Times,
  deps: OperatorDeps & { readonly store: Pick<Store, 'accessSettings' | 'runs'> },
): Promise<OrderVerification> {
  const { order, orderId } = wire;
  const proven = orderId === undefined ? undefined : provenRunOrder(runId, { ...wire, orderId });
  return verifyOperator(wire, proven, times, deps, async (author) => {
    if (order === 'cancel' && isStarterOf(author.id, await deps.store.runs.get(runId))) return 'decide';
    return OWNERS_ORDERS.includes(order) && (await isRunOwner(author, runId, deps.store)) ? 'decide' : 'operate';
  });
}
