// The kind `pay_wage`, which has no key. Its bank is a file in the soak's folder, which is the executors' home.
import { appendFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';

export const kind = {
  target: z.object({ employee: z.string() }),
  payload: z.object({ month: z.number() }),
  undo: 'no',
  summarize: ({ employee }, { month }) => `Pay ${employee} for month ${month}`,
  async execute({ draft, target, payload }) {
    // Slow, so that executors get killed on both sides of the effect.
    await sleep(200);
    const payment = { actionId: draft.id, run: draft.run, wage: `${target.employee}/${payload.month}` };
    appendFileSync(join(homedir(), 'wages.jsonl'), `${JSON.stringify(payment)}\n`);
    await sleep(200);
    return { happened: {} };
  },
};
