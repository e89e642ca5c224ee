// The `refund` action kind, which tells Mandate how to pay and how to find a payment. It runs inside Mandate's worker.
import { defineKind } from 'mandate/kinds';
import { z } from 'zod';

const METHODS = { card: 'to the card', transfer: 'by bank transfer' };

export const kind = defineKind({
  target: z.strictObject({ order: z.string() }),
  payload: z.strictObject({ amount: z.number().positive(), method: z.enum(['card', 'transfer']) }),
  undo: 'no: The money has left the account.',
  credentials: ['BANK_URL'],

  summarize: ({ order }, { amount, method }) => `Refund ${amount} EUR for ${order} ${METHODS[method]}`,

  async execute({ draft, target, payload, credentials, signal }) {
    // The action's ID becomes the payment's reference, so that `lookUp` can find it.
    const payment = { reference: draft.id, ...target, ...payload };
    const response = await fetch(credentials.BANK_URL, { method: 'POST', body: JSON.stringify(payment), signal });
    // A declined payment certainly didn't happen. The agent gets the bank's code as the `reason`.
    if (response.status === 402) return { failed: await response.text() };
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
