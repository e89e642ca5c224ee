// The kind `pay_invoice`. Its bank is a file in the soak's folder, which is the executors' home.
import { appendFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';

export const kind = {
  target: z.object({ vendor: z.string(), invoice: z.string() }),
  payload: z.object({ amount: z.number() }),
  undo: 'no',
  summarize: ({ vendor, invoice }) => `Pay invoice ${invoice} of ${vendor}`,
  context: () => ({ isKnown: true }),
  key: ({ vendor, invoice }) => `${vendor}/${invoice}`,
  async execute({ draft, target, payload }) {
    // Slow, so that executors get killed on both sides of the effect.
    await sleep(200);
    if (target.invoice === 'refused') return { failed: 'The account is closed.' };
    const payment = { actionId: draft.id, ...target, ...payload };
    appendFileSync(join(homedir(), 'invoices.jsonl'), `${JSON.stringify(payment)}\n`);
    await sleep(200);
    if (target.invoice === 'unanswered') throw new Error('The connection was closed.');
    return { happened: {} };
  },
};
