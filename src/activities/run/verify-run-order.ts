import { provenRunOrder, type IncomingOrder } from '../../contract/run/order.ts';
import type { Times } from '../../policy/approval/token.ts';
import type { RunRecord } from '../../policy/run/record.ts';
import type { Store } from '../../store/open.ts';
import { verifyOperator, type OperatorDeps, type OrderVerification } from './verify-order.ts';

/** Returns whether a person started this run by name, and so may cancel it without being an operator. */
export function isStarterOf(person: string, run: RunRecord | undefined): boolean {
  return run?.isNamed === true && run.request.requester === person;
}

/** Verifies the author of an order to a run: an operator, or the starter who cancels their own run. */
export async function verifyRunOrder(
  runId: string,
  wire: IncomingOrder,
  times: Times,
  deps: OperatorDeps & { readonly store: Pick<Store, 'runs'> },
): Promise<OrderVerification> {
  const { order, orderId } = wire;
  const proven = orderId === undefined ? undefined : provenRunOrder(runId, { ...wire, orderId });
  const cancelled = order === 'cancel' ? await deps.store.runs.get(runId) : undefined;
  return verifyOperator(wire, proven, times, deps, (author) => (isStarterOf(author, cancelled) ? 'decide' : 'operate'));
}
