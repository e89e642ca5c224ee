import type { Payload, PayloadCodec } from '@temporalio/common';
import { Hono } from 'hono';
import { bodyLimit } from 'hono/body-limit';
import { cors } from 'hono/cors';
import { z } from 'zod';
import { MissingKey } from '../../packages/tools/shared/encrypted.ts';
import { removePlace } from '../../packages/tools/shared/payload-place.ts';

// Twice the base64 of Temporal's largest message.
const MAX_BYTES = 12 * 2 ** 20;

const Bytes = z.base64().transform((text) => Buffer.from(text, 'base64'));
const Body = z.object({
  payloads: z
    .array(z.object({ metadata: z.record(z.string(), Bytes).default({}), data: Bytes.prefault('') }))
    .default([]),
});

/** Returns a codec server for Temporal's web interface and command line. Of browsers, only `origins` may call it. */
export function createCodecApp(codec: PayloadCodec, origins: readonly string[]): Hono {
  const app = new Hono();
  app.use(async (context, next) => {
    const origin = context.req.header('Origin');
    if (origin === undefined || origins.includes(origin)) return next();
    return context.text('This origin is not allowed. Name it with: mandate codec --origin URL', 403);
  });
  app.use(cors({ origin: [...origins], credentials: true }));
  app.use(bodyLimit({ maxSize: MAX_BYTES }));
  for (const way of ['encode', 'decode'] as const) {
    app.post(`/${way}`, async (context) => {
      const body = Body.safeParse(await context.req.json().catch(() => undefined));
      if (!body.success) return context.text('The body must be JSON with a list "payloads", in base64.', 400);
      try {
        const payloads = await codec[way](body.data.payloads);
        // Temporal's command line shows a payload in base64 if it has unknown metadata.
        return context.json({ payloads: payloads.map(removePlace).map(toBase64) });
      } catch (error) {
        if (error instanceof MissingKey) return context.text(error.message, 400);
        throw error;
      }
    });
  }
  return app;
}

function toBase64({ metadata, data }: Payload): object {
  const format = (bytes: Uint8Array | null | undefined): string => Buffer.from(bytes ?? []).toString('base64');
  const entries = Object.entries(metadata ?? {}).map(([name, value]) => [name, format(value)]);
  return { metadata: Object.fromEntries(entries), data: format(data) };
}
