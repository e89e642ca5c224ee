import type { LedgerFact } from '../../contract/ledger.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';

interface RefusedOrder {
  /** The same if the refusal is repeated after a lost answer. */
  readonly id: string;
  readonly order: string;
  readonly outcome: string;
  readonly message: string;
  /** The authenticated author. */
  readonly by?: string | undefined;
  /** The ledger section for orders that are not about a run. */
  readonly run?: string;
}

/** Records a refused order, which also notifies operators. */
export function createRefusedOrderFact({
  id,
  order,
  outcome,
  message,
  by,
  run = 'operators',
}: RefusedOrder): LedgerFact {
  return {
    entryId: `${run}/${id}/refused`,
    run,
    agent: null,
    type: 'message.refused',
    time: new Date().toISOString(),
    body: { message: order, outcome, reason: message, ...omitUndefined({ by }) },
  };
}
