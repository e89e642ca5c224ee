import { appendFile } from 'node:fs/promises';
import { defineKind } from 'mandate/kinds';
import { z } from 'zod';

export const kind = defineKind({
  description: 'Adds servers to a cluster, and estimates how soon they will be ready.',
  target: z.strictObject({ cluster: z.string().regex(/^web-[0-9]+$/, 'must be a cluster from read_metrics') }),
  payload: z.strictObject({ count: z.int().min(1) }),
  undo: 'yes',
  summarize: ({ cluster }, { count }) => `Add ${count} ${count === 1 ? 'server' : 'servers'} to ${cluster}`,
  // Mandate calls this at most once, after approval. The file stands in for your cloud's API.
  async execute({ target, payload }) {
    await appendFile(process.env.CLOUD_LOG ?? 'cloud.log', `${target.cluster}: added ${payload.count}\n`);
    return { happened: { added: payload.count, readyInMinutes: 3 } };
  },
});
