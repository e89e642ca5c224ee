import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { until } from '../../support/until.ts';

export interface ChatRequest {
  readonly body: string;
  readonly authorization: string | undefined;
  /** A string is sent as it is. */
  call(name: string, input: object | string): void;
  say(text: string): void;
  fail(status: number, message: string): void;
}

/** A server with OpenAI's chat completions. Each request waits until a test replies. */
export class ChatServer {
  url = '';
  private readonly requests: ChatRequest[] = [];
  private readonly taken = new Set<ChatRequest>();
  private readonly server = createServer((request, response) => void this.receive(request, response));

  async listen(): Promise<void> {
    this.server.keepAliveTimeout = 0;
    await once(this.server.listen(0, '127.0.0.1'), 'listening');
    this.url = `http://127.0.0.1:${(this.server.address() as AddressInfo).port}/v1`;
  }

  /** Returns the requests that contain this text. */
  list(mark: string): ChatRequest[] {
    return this.requests.filter(({ body }) => body.includes(mark));
  }

  async next(mark: string): Promise<ChatRequest> {
    const request = await until('a request to the model', () => this.list(mark).find((each) => !this.taken.has(each)));
    this.taken.add(request);
    return request;
  }

  close(): void {
    this.server.close().closeAllConnections();
  }

  private async receive(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const body = await text(request);
    const send = (status: number, answer: object) =>
      void response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(answer));
    const reply = (message: object, reason: string) =>
      send(200, {
        model: 'small',
        choices: [{ index: 0, message: { role: 'assistant', ...message }, finish_reason: reason }],
        usage: { prompt_tokens: Math.ceil(body.length / 4), completion_tokens: 10 },
      });
    this.requests.push({
      body,
      authorization: request.headers.authorization,
      call(name, input) {
        const json = typeof input === 'string' ? input : JSON.stringify(input);
        const call = { id: randomUUID(), type: 'function', function: { name, arguments: json } };
        reply({ content: null, tool_calls: [call] }, 'tool_calls');
      },
      say: (content) => reply({ content }, 'stop'),
      fail: (status, message) => send(status, { error: { message } }),
    });
  }
}
