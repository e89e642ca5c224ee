import { createParser, type EventSourceMessage } from 'eventsource-parser';
import { MAX_MESSAGE_BYTES } from '../../contract/mcp.ts';
import type { HttpIncoming } from './exchange-http.ts';
import { TOO_LARGE, Unanswered } from './link.ts';
import { parsePacket } from './message.ts';

/** Where a stream of events continues. */
export interface Position {
  lastId?: string | undefined;
  retryMs: number;
}

export async function readText({ body }: HttpIncoming): Promise<string> {
  let text = '';
  const decoder = new TextDecoder();
  for await (const part of body as AsyncIterable<Buffer>) {
    text += decoder.decode(part, { stream: true });
    if (text.length > MAX_MESSAGE_BYTES) throw new Unanswered(TOO_LARGE);
  }
  return text;
}

/** Reads a body of JSON. Some servers stream several messages in it, one on each line, and keep it open. */
export async function readJsonMessages({ body }: HttpIncoming, take: (text: string) => void): Promise<void> {
  let text = '';
  // False once a line is no message, as the first line of indented JSON.
  let hasLines = true;
  const decoder = new TextDecoder();
  for await (const part of body as AsyncIterable<Buffer>) {
    for (const piece of decoder.decode(part, { stream: true }).split(/(?<=\n)/)) {
      text += piece;
      if (text.length > MAX_MESSAGE_BYTES) throw new Unanswered(TOO_LARGE);
      if (!hasLines || !piece.endsWith('\n') || text.trim() === '') continue;
      hasLines = parsePacket(text) !== undefined;
      if (!hasLines) continue;
      take(text);
      text = '';
    }
  }
  take(text);
}

/** Reads a stream until it ends or breaks. */
export async function readEvents(
  { body }: HttpIncoming,
  position: Position,
  take: (event: EventSourceMessage) => void,
): Promise<void> {
  let length = 0;
  const decoder = new TextDecoder();
  const parser = createParser({
    onEvent(event) {
      length = 0;
      position.lastId = event.id ?? position.lastId;
      take(event);
    },
    onComment: () => (length = 0),
    onRetry: (retryMs) => (position.retryMs = retryMs),
  });
  try {
    for await (const part of body as AsyncIterable<Buffer>) {
      length += part.length;
      if (length > MAX_MESSAGE_BYTES) throw new Unanswered(TOO_LARGE);
      parser.feed(decoder.decode(part, { stream: true }));
    }
  } catch (error) {
    if (error instanceof Unanswered) throw error;
  }
}
