import { randomBytes } from 'node:crypto';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { CloudEvent, HTTP } from 'cloudevents';
import { Webhook } from 'standardwebhooks';

export interface Received {
  readonly deliveryId: string;
  readonly event: CloudEvent<unknown>;
}

/** How an operator's service responds to a notification: with a status, never, or by breaking the connection. */
export type Answer = number | 'hang' | 'cut';

/** A service that receives operators' notifications and verifies each with the specification's own library. */
export interface Operator {
  readonly url: string;
  readonly secret: string;
  /** The environment for a worker that notifies this service over the channel `ops`. */
  readonly env: Record<string, string>;
  /** All valid deliveries in order, whatever the response was. */
  readonly received: readonly Received[];
  /** Errors of invalid deliveries. */
  readonly refused: readonly string[];
  /** Sets all future responses. */
  answer(answer: Answer): void;
  close(): Promise<void>;
}

export async function startOperator(): Promise<Operator> {
  const secret = `whsec_${randomBytes(32).toString('base64')}`;
  const received: Received[] = [];
  const refused: string[] = [];
  let how: Answer = 204;

  const server = createServer((request, response) => void receive(request, response));
  async function receive(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const body = await bodyOf(request).catch(() => undefined);
    if (body === undefined) return;
    try {
      received.push(verify(secret, request.headers, body));
    } catch (error) {
      refused.push(String(error));
      response.writeHead(401).end();
      return;
    }
    if (how === 'cut') response.socket?.destroy();
    if (typeof how === 'number') response.writeHead(how, { location: '/elsewhere' }).end();
  }
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve);
  });
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/hook`;
  return {
    url,
    secret,
    env: { MANDATE_NOTIFY_WEBHOOKS: `ops ${url}`, MANDATE_NOTIFY_SECRET: secret },
    received,
    refused,
    answer: (answer) => (how = answer),
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

function verify(secret: string, headers: IncomingMessage['headers'], body: string): Received {
  new Webhook(secret).verify(body, headers as Record<string, string>);
  const event = HTTP.toEvent({ headers, body });
  if (!(event instanceof CloudEvent)) throw new Error('A delivery must hold one event.');
  event.validate();
  return { deliveryId: String(headers['webhook-id']), event };
}

async function bodyOf(request: IncomingMessage): Promise<string> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of request) chunks.push(chunk as Uint8Array);
  return Buffer.concat(chunks).toString();
}
