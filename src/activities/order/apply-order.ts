import { summarizeIssues } from '../../contract/issues.ts';
import { orderSchema, provenFields, unappliedAnswer, type OrderAnswer, type OrderName } from '../../contract/orders.ts';
import type { Store } from '../../store/open.ts';
import { createRefusedOrderFact } from '../run/refused-order.ts';
import { verifyOperator, type OperatorDeps, type OrderRefusal } from '../run/verify-order.ts';
import type { Verified } from './handler.ts';
import { HANDLERS } from './handlers.ts';
import { omitNullFields } from '../../values/omit-null-fields.ts';

export interface OrderDeps extends OperatorDeps {
  readonly store: Store;
  /** Replaces the ledger entry of a refused order. */
  readonly onRefusal?: (refusal: OrderRefusal) => Promise<void>;
}

/** When an order arrived, by the clock that its proof is compared with, and by that of this machine. */
interface Arrival {
  readonly arrivedAtMs: number;
  readonly localMs?: number;
}

/** Applies an order if its author has the permission. Its proof is used up in any case. */
export async function applyOrder<Name extends OrderName>(
  name: Name,
  sent: unknown,
  deps: OrderDeps,
  { arrivedAtMs, localMs = arrivedAtMs }: Arrival = { arrivedAtMs: Date.now() },
): Promise<OrderAnswer<Name>> {
  const given = omitNullFields(sent);
  const { data, error } = orderSchema(name).safeParse(given);
  if (error !== undefined) return unappliedAnswer(name, 'Invalid', summarizeIssues(error, given));
  const { store } = deps;
  const handler = HANDLERS[name];
  const proven = provenFields(name, data);
  const author = await verifyOperator(data, proven, { createdAtMs: 0, arrivedAtMs }, deps, () =>
    handler.forApprovers ? 'decide' : 'operate',
  );
  // The answer can quote the request, so retention must erase both together.
  const subject = 'requestId' in data ? String(data.requestId) : data.orderId;
  return store.proofs.answerOnce(author.genuine, subject, async () => {
    if (author.ok) {
      const { proof: _proof, ...order } = { ...data, by: author.by, time: new Date(localMs).toISOString() };
      return handler.apply(order as Verified<Name>, store);
    }
    const { outcome, message, by } = author;
    if (handler.forApprovers) return unappliedAnswer(name, outcome === 'Invalid' ? outcome : 'NotAnApprover', message);
    const refused = { id: data.orderId, order: proven.order, outcome, message, by };
    await (deps.onRefusal?.(author) ?? store.ledger.append([createRefusedOrderFact(refused)]));
    return unappliedAnswer(name, outcome, message);
  });
}
