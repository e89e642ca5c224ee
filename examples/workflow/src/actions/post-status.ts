import { appendFile } from 'node:fs/promises';
import { defineKind } from 'mandate/kinds';
import { z } from 'zod';

export const kind = defineKind({
  description: 'Posts an update on our internal status board.',
  target: z.strictObject({ service: z.string() }),
  payload: z.strictObject({ text: z.string().min(1).max(500) }),
  undo: 'yes',
  summarize: ({ service }, { text }) => `Post a status for ${service}: ${text}`,
  async execute({ target, payload }) {
    await appendFile(process.env.CLOUD_LOG ?? 'cloud.log', `${target.service}: posted "${payload.text}"\n`);
    return { happened: { posted: true } };
  },
});
