import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { until } from '../../support/until.ts';
import type { ModelReply, ModelRequest, ToolCall } from './fixtures/activities.ts';

/** A request to the model, which waits until a test or a script replies. */
export interface Prompt extends ModelRequest {
  readonly workflowId: string;
  readonly runId: string;
  /** The attempt of the activity that asks. */
  readonly attempt: number;
  /** The results of the latest tool calls. */
  readonly results: unknown[];
  readonly response: ServerResponse;
  reply(reply: ModelReply): void;
  call(...calls: ToolCall[]): void;
  /** Calls tools, and returns the run's next request. */
  step(...calls: ToolCall[]): Promise<Prompt>;
  finish(result?: unknown): void;
}

export type Script = (prompt: Prompt) => void | Promise<void>;

/** The model of workflow agents in the tests, the soak test and the benchmark. It's behind a socket. */
export class Model {
  url = '';
  private readonly prompts: Prompt[] = [];
  private readonly taken = new Set<Prompt>();
  private readonly script: Script;
  private readonly server = createServer((request, response) => {
    void json(request).then(
      (body) => this.script(this.toPrompt(body as Prompt, response)),
      // The worker was killed while it was asking.
      () => void response.destroy(),
    );
  });

  /** Without a script, each request waits for a test to take it with `next`. */
  constructor(script?: Script) {
    this.script = script ?? ((prompt) => void this.prompts.push(prompt));
  }

  async listen(): Promise<void> {
    // On a busy machine, closing an idle connection can race with a worker's next request.
    this.server.keepAliveTimeout = 0;
    await once(this.server.listen(0, '127.0.0.1'), 'listening');
    this.url = `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  list(run: string): Prompt[] {
    return this.prompts.filter(({ turn }) => turn.runId === run);
  }

  async next(run: string, matches: (prompt: Prompt) => boolean = () => true): Promise<Prompt> {
    const prompt = await until('a request to the model', () =>
      this.list(run).find((each) => !this.taken.has(each) && matches(each)),
    );
    this.taken.add(prompt);
    return prompt;
  }

  close(): void {
    this.server.close().closeAllConnections();
  }

  private toPrompt(request: Prompt, response: ServerResponse): Prompt {
    const reply = (body: ModelReply) => void response.end(JSON.stringify(body));
    return {
      ...request,
      results: request.messages.at(-1)?.content.map(({ output }) => output.value) ?? [],
      response,
      reply,
      call: (...calls) => reply({ calls }),
      step: (...calls) => {
        reply({ calls });
        return this.next(request.turn.runId);
      },
      finish: (result = reword('Done')) => reply({ end: 'return', result }),
    };
  }
}

export function tool(name: string, ...input: unknown[]): ToolCall {
  return { id: randomUUID(), name, input };
}

/** Adds servers. No two calls have the same words, not even in the target. */
export function scale(service = reword('checkout')): ToolCall {
  return tool('scale', { target: { service }, payload: { add: 2, why: reword('It is slow') } });
}

export function postStatus(): ToolCall {
  return tool('post_status', { target: { service: 'checkout' }, payload: { text: reword('We are on it') } });
}

/** The same arguments under a new call ID. */
export function repeat({ name, input }: ToolCall): ToolCall {
  return tool(name, ...input);
}

/** Uses only letters, so that the words never look like an ID. */
export function reword(text: string): string {
  return `${text} ${randomUUID().replaceAll(/[\d-]/g, (character) => 'ghijklmnop'[Number(character)] ?? ' ')}`;
}
