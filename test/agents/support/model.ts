import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { PROTOCOLS, type Conversation, type Reply } from './protocols.ts';

/** An error of the provider. */
export interface Refusal {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body: object;
}

/** Returns the model's next reply, after this number of replies. `request` is the client's whole request as JSON. */
export type NextReply = (replies: number, request: string) => Reply | Refusal | Promise<Reply | Refusal>;

export interface Model {
  readonly url: string;
  /** What the model was told about its calls, in order. */
  results(): readonly string[];
  close(): void;
}

/** Starts a model on loopback that follows a script, in the protocol of the client that asks. */
export async function startModel(next: NextReply): Promise<Model> {
  let latest: Conversation = { hasTools: false, replies: 0, results: [] };
  const server = createServer((request, response) => {
    void answer().catch((error: unknown) => response.writeHead(500).end(String(error)));

    async function answer(): Promise<void> {
      const path = request.url?.split('?')[0] ?? '';
      const protocol = PROTOCOLS.find((each) => each.path.test(path));
      if (protocol === undefined || request.method !== 'POST') {
        response.writeHead(404, { 'Content-Type': 'application/json' }).end('{"error":{"message":"unknown"}}');
        return;
      }
      const body = (await json(request)) as Readonly<Record<string, unknown>>;
      const conversation = protocol.read(body);
      if (conversation.hasTools) latest = conversation;
      const reply = conversation.hasTools ? await next(conversation.replies, JSON.stringify(body)) : { text: 'fine' };
      if ('status' in reply) {
        const headers = { 'Content-Type': 'application/json', ...reply.headers };
        response.writeHead(reply.status, headers).end(JSON.stringify(reply.body));
        return;
      }
      const events = protocol.write(reply);
      const whole = body['stream'] === true ? undefined : protocol.writeWhole?.(reply);
      if (whole !== undefined || body['stream'] === false || path.endsWith(':generateContent')) {
        response.writeHead(200, { 'Content-Type': 'application/json' }).end(JSON.stringify(whole ?? events[0]));
        return;
      }
      response.writeHead(200, { 'Content-Type': 'text/event-stream' });
      for (const event of events) {
        const name = typeof event === 'object' && 'type' in event ? `event: ${String(event.type)}\n` : '';
        response.write(`${name}data: ${typeof event === 'string' ? event : JSON.stringify(event)}\n\n`);
      }
      response.end();
    }
  });
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    results: () => latest.results,
    close() {
      server.close();
      server.closeAllConnections();
    },
  };
}
