import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { Model, reword, tool, type Prompt } from '../../test/workflows/workflow-agent/model.ts';

/** The paths of the webhooks that each run calls, in order. */
export const STEPS: readonly string[] = ['/scale', '/status'];

/** A scripted model, and the receiver of the webhooks that it proposes. */
export class Services {
  readonly model: Model = new Model((prompt) => this.reply(prompt));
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
      (body) => {
        this.recordEffect(request.url ?? '', body as { text: string });
        return response.end('{}');
      },
      () => response.destroy(),
    );
  });

  async listen(): Promise<void> {
    await this.model.listen();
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
    this.model.close();
    this.server.close().closeAllConnections();
  }

  private recordEffect(step: string, { text }: { readonly text: string }): void {
    this.requests += 1;
    const run = this.runsByText.get(text);
    this.effects.set(run, [...(this.effects.get(run) ?? []), step]);
  }

  private reply(prompt: Prompt): void {
    this.requests += 1;
    if (prompt.attempt > 1) this.retriedModelCalls += 1;
    const step = STEPS[prompt.messages.length];
    if (step === undefined) return prompt.finish();
    const text = reword('Checkout is slow');
    this.runsByText.set(text, prompt.turn.runId);
    prompt.call(tool('webhook', { target: { url: this.url + step }, payload: { body: { text } } }));
  }
}
