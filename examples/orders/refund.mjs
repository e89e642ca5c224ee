// The kind of action `refund`. Mandate's executor runs it after the approval, at most once. A file stands in for the bank.
import { appendFile } from 'node:fs/promises';
import { defineKind } from 'mandate/kinds';
import { z } from 'zod';

export const kind = defineKind({
  target: z.strictObject({ order: z.string() }),
  payload: z.strictObject({ amount: z.number().positive() }),
  undo: 'no: The money has left the account.',
  credentials: ['BANK_ACCOUNT'],

  summarize: ({ order }, { amount }) => `Refund ${amount} for ${order}`,

  async execute({ target, payload, credentials }) {
    await appendFile(credentials.BANK_ACCOUNT, `Paid ${payload.amount} for ${target.order}\n`);
    return { happened: { paid: payload.amount } };
  },
});
