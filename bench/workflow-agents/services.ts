import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import type { ActionInput } from '../../packages/tools/turn/action-tools.ts';

export interface ToolMessage {
  readonly role: 'tool';
  readonly content: unknown;
}

interface ModelRequest {
  readonly run: string;
  readonly prompt: string;
  readonly messages: readonly ToolMessage[];
}

export type ModelReply = { readonly text: string } | { readonly tool: string; readonly input: ActionInput };

export interface ModelActivities {
  askModel(request: ModelRequest): Promise<ModelReply>;
}

/** The paths of the webhooks that each run calls, in order. */
export const STEPS: readonly string[] = ['/scale', '/status'];

/** A scripted model at `/model`, and the receiver of the webhooks that it proposes. */
export class Services {
  url = '';
  /** Counts both model calls and effects. */
  requests = 0;
  retriedModelCalls = 0;
  private readonly runsByText = new Map<string, string>();
  private readonly effects = new Map<string | undefined, string[]>();
  private readonly server: Server = createServer((request, response) => {
    // Mandate uses GET to look up an unknown outcome.
    if (request.method !== 'POST') return void response.writeHead(404).end();
    void json(request).then(
      (body) => response.end(JSON.stringify(this.handle(request, body))),
      () => response.destroy(),
    );
  });

  async listen(): Promise<void> {
    // On a busy machine, closing an idle connection can race with a worker's next request.
    this.server.keepAliveTimeout = 0;
    await once(this.server.listen(0, '127.0.0.1'), 'listening');
    this.url = `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  /** Throws unless each run has had exactly these effects, however they were worded. */
  requireEffects(runs: readonly string[], expected: readonly string[]): void {
    const wrong = runs
      .map((run) => ({ run, effects: this.effects.get(run) ?? [] }))
      .filter(({ effects }) => effects.join() !== expected.join());
    if (wrong.length > 0)
      throw new Error(
        `Expected the effects ${JSON.stringify(expected)} in each run, but got ${JSON.stringify(wrong)}.`,
      );
  }

  close(): void {
    this.server.close().closeAllConnections();
  }

  private handle({ url = '', headers }: IncomingMessage, body: unknown): object {
    this.requests += 1;
    if (url === '/model') {
      if (Number(headers['attempt']) > 1) this.retriedModelCalls += 1;
      return this.reply(body as ModelRequest);
    }
    const run = this.runsByText.get((body as { text: string }).text);
    this.effects.set(run, [...(this.effects.get(run) ?? []), url]);
    return {};
  }

  private reply({ run, messages }: ModelRequest): ModelReply {
    const step = STEPS[messages.length];
    if (step === undefined) return { text: reword('Checkout is fast again') };
    const text = reword('Checkout is slow');
    this.runsByText.set(text, run);
    return { tool: 'webhook', input: { target: { url: this.url + step }, payload: { body: { text } } } };
  }
}

/** Adds only letters, so that Mandate doesn't take the new word for an invented ID. */
function reword(text: string): string {
  const letters = Array.from(randomBytes(12), (byte) => 'ghijklmnopqrstuv'[byte % 16]);
  return `${text} ${letters.join('')}`;
}
