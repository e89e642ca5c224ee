import { z } from 'zod';
import type { Action } from '../../src/contract/action.ts';
import { defineKind } from '../../src/kinds/define-kind.ts';
import type { LoadedKind } from '../../src/kinds/load-kind.ts';

export type Refund = { readonly order: string; readonly amount: number; readonly reason: string };

/** Pays every refund that reaches it, so only Mandate can prevent a second payment. */
export class RefundBank {
  private readonly payments: Refund[] = [];
  private readonly timeouts = new Set<string>();

  /** The action kind `refund`, for `replaceConfiguredKinds`. */
  readonly kind: LoadedKind = {
    name: 'refund',
    undo: { possible: 'yes', how: '' },
    definition: defineKind({
      target: z.strictObject({ order: z.string() }),
      payload: z.strictObject({ amount: z.number(), reason: z.string() }),
      undo: 'yes',
      summarize: ({ order }, { amount }) => `Refund ${amount} for ${order}`,
      execute: async ({ target, payload }) => ({ happened: await this.pay({ ...target, ...payload }) }),
    }),
  };

  async pay(refund: Refund): Promise<{ paid: number }> {
    this.payments.push(refund);
    if (this.timeouts.delete(refund.order)) throw new Error('The request to the bank timed out');
    return { paid: refund.amount };
  }

  /** The order's next refund is paid, but its caller gets an error. */
  timeOutOnce(order: string): void {
    this.timeouts.add(order);
  }

  listPaid(order: string): number[] {
    return this.payments.filter((each) => each.order === order).map(({ amount }) => amount);
  }
}

export function toRefundAction({ order, ...payload }: Refund): Action {
  return { kind: 'refund', target: { order }, payload };
}
