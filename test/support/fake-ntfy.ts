import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import type { PhoneMessage } from './ntfy.ts';
import { until } from './until.ts';

/** Starts a stand-in for ntfy in this process, with one topic for answers. `ntfy.ts` starts the real server. */
export async function startFakeNtfy() {
  const messages: (PhoneMessage & { readonly topic: string })[] = [];
  let subscriber: ServerResponse | undefined;
  const server = createServer((request, response) => {
    if (request.method === 'GET') {
      subscriber = response;
      return response.flushHeaders();
    }
    void json(request).then((message) => {
      messages.push(message as (typeof messages)[number]);
      return response.end('{}');
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    messages,
    async publishAnswer(message: string): Promise<void> {
      const stream = await until('a subscriber', () => subscriber);
      stream.write(`${JSON.stringify({ event: 'message', id: randomUUID(), time: Date.now() / 1_000, message })}\n`);
    },
    async close(): Promise<void> {
      server.closeAllConnections();
      await once(server.close(), 'close');
    },
  };
}
