// The agent is a Temporal workflow. It can't pay, so it proposes refunds. Yours would ask a model what to propose.
import { propose } from 'mandate/turn';

/**
 * Mandate starts this to get a plan, and again after each plan, until it proposes nothing more.
 * @param {import('mandate/turn').Turn} turn
 * @returns {Promise<string>} The plan's explanation, or the final answer.
 */
export async function refundOrders({ inputs, earlier }) {
  const returns = /** @type {{ order: string, amount: number }[]} */ (inputs.returns);
  const refunded = listOrders(earlier.filter(({ status }) => status === 'completed'));
  const expired = listOrders(earlier.filter(({ reason }) => reason === 'card_expired'));
  const notes = [`${refunded.length} of ${returns.length} orders are refunded.`];

  for (const { order, amount } of returns) {
    if (refunded.includes(order)) continue;
    const method = expired.includes(order) ? 'transfer' : 'card';
    const { outcome } = await propose({ action: { kind: 'refund', target: { order }, payload: { amount, method } } });
    // Mandate refuses a step that an approver has unticked, so a proposal doesn't always become a step.
    if (outcome === 'planned' && method === 'transfer') notes.push(`The card for ${order} has expired.`);
  }
  return notes.join(' ');
}

/** @param {import('mandate/turn').Turn['earlier']} actions */
function listOrders(actions) {
  return actions.map(({ action }) => action.target.order);
}
