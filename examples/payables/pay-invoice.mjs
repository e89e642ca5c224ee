import { defineKind } from 'mandate/kinds';
import { z } from 'zod';
import { findVendor, transfer } from './books.mjs';

export const kind = defineKind({
  target: z.strictObject({ vendor: z.string().toLowerCase(), invoice: z.string().trim().toUpperCase() }),
  payload: z.strictObject({ amount: z.number().positive() }),
  undo: 'no',
  summarize: ({ vendor, invoice }, { amount }) => `Pay ${amount} EUR to ${vendor} for ${invoice}`,
  context: async ({ target }) => ({ vendor: await findVendor(target.vendor) }),
  key: ({ vendor, invoice }) => `${vendor}/${invoice}`,
  execute: async ({ target, payload }) => ({ happened: await transfer(target, payload.amount) }),
});
