// The `refund` action kind, which tells Mandate how to pay and how to find a payment. It runs inside Mandate's worker.
import { defineKind } from 'mandate/kinds';
import { z } from 'zod';

export const kind = defineKind({
  target: z.strictObject({ order: z.string() }),
  payload: z.strictObject({ amount: z.number().positive() }),
  undo: 'no: The money has left the account.',
  credentials: ['BANK_URL'],

  summarize: ({ order }, { amount }) => `Refund ${amount} EUR for ${order}`,

  async execute({ draft, target, payload, credentials, signal }) {
    // The action's ID becomes the payment's reference, so that `lookUp` can find it.
    const payment = { reference: draft.id, order: target.order, amount: payload.amount };
    const response = await fetch(credentials.BANK_URL, { method: 'POST', body: JSON.stringify(payment), signal });
    if (!response.ok) throw new Error(`The bank answered ${response.status}.`);
    return { happened: payment };
  },

  // Mandate calls this if `execute` started but never reported an outcome.
  async lookUp({ draft, credentials, signal }) {
    const response = await fetch(credentials.BANK_URL, { signal });
    const statement = /** @type {import('./bank.mjs').Payment[]} */ (await response.json());
    const payment = statement.find(({ reference }) => reference === draft.id);
    return payment ? { happened: payment } : { unknown: 'The bank has no payment with this reference.' };
  },
});
