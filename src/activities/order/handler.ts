import type { OrderAnswer, OrderFields, OrderName } from '../../contract/orders.ts';
import type { Store } from '../../store/open.ts';

/** An order with its verified author, and its time in ISO 8601. */
export type Verified<Name extends OrderName> = OrderFields<Name> & {
  readonly orderId: string;
  readonly by: string;
  readonly time: string;
};

export interface OrderHandler<Name extends OrderName> {
  /** Must be safe to repeat, because Temporal repeats an activity whose answer was lost. */
  apply(order: Verified<Name>, store: Store): Promise<OrderAnswer<Name>>;
  /** The author need not be an operator, and `apply` checks the permission. */
  readonly forApprovers?: true;
  /** Returns whether `apply` needs only the database, so that a process with the database needs no worker. */
  isDirect?(order: OrderFields<Name>): boolean;
}
