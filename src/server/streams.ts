import { Readable } from 'node:stream';
import type { Context } from 'hono';
import { streamSSE, type SSEStreamingApi } from 'hono/streaming';

// Proxies close a connection after a minute without data.
export const SAY_EVERY_MS = 25_000;

// The lifetime of a proof. Clients of the API reconnect with a new one.
export const STREAM_MS = 15 * 60_000;

/** The headers that every streamed response needs behind nginx with its default settings. */
export const STREAM_HEADERS: Readonly<Record<string, string>> = {
  // nginx would hold events back until its buffer is full.
  'X-Accel-Buffering': 'no',
  // nginx asks with HTTP/1.0, which Node answers without chunks. A stream that breaks off would then look complete.
  'Transfer-Encoding': 'chunked',
};

/** Responds with server-sent events. `write` must send something every {@link SAY_EVERY_MS}. */
export function streamEvents(context: Context, write: (stream: SSEStreamingApi) => Promise<void>): Response {
  for (const [name, value] of Object.entries(STREAM_HEADERS)) context.header(name, value);
  return streamSSE(context, write);
}

/** Responds with a file, part by part. An error closes the connection, so that clients notice incomplete data. */
export function streamFile(context: Context, type: string, parts: AsyncIterable<Buffer>): Response {
  const body = Readable.toWeb(Readable.from(parts)) as ReadableStream;
  return context.body(body, 200, { ...STREAM_HEADERS, 'Content-Type': type });
}

/** Responds with one JSON document per line. */
export function streamJsonLines(context: Context, documents: AsyncIterable<unknown>): Response {
  return streamFile(context, 'application/jsonl; charset=utf-8', toJsonLines(documents));
}

async function* toJsonLines(documents: AsyncIterable<unknown>): AsyncGenerator<Buffer, void> {
  for await (const document of documents) yield Buffer.from(`${JSON.stringify(document)}\n`);
}
