import { z } from 'zod';
import { defineKind } from '../../src/kinds/define-kind.ts';

/** Agents write euros, while the rules and the bank get cents. */
export const kind = defineKind({
  target: z.object({ vendor: z.string().toLowerCase() }),
  payload: z.object({
    invoice: z.string(),
    amount: z.number().transform((euros) => Math.round(euros * 100)),
    currency: z.string().default('EUR'),
  }),
  undo: 'yes',
  summarize: (_target, { invoice }) => `Settle invoice ${invoice}`,
  risk: () => 'Money leaves the company.',
  confirmation: ({ vendor }) => vendor,
  context: () => ({ vendor: { iban: 'DE02 1203' } }),
  execute: async ({ payload }) => ({ happened: { cents: payload.amount } }),
});
