import assert from 'node:assert/strict';
import { createServer, type IncomingHttpHeaders, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text as readText } from 'node:stream/consumers';
import { isRecord } from '../../../src/values/own-value.ts';
import type { Refusal } from '../../agents/support/model.ts';
import { ClaudePrompts, countTokens, type Usage } from './claude-prompt.ts';
import { APIS, type End, type ProviderName, type Sent, type Thought } from './provider-apis.ts';

/** The environment that has the key which `settings` names. */
export const KEY_ENV = { MODEL_KEY: 'made-up/key' };
const TOOL_NAME = /^[\w-]{1,64}$/;

/** What the model says next, or the whole HTTP response. `'hang'` never answers. */
export type Answer = Reply | Refusal | 'hang';

interface Reply {
  readonly text?: string;
  readonly calls?: [name: string, input: unknown][];
  readonly end?: End;
  /** Replaces what the provider would count. */
  readonly usage?: Partial<Usage>;
}

export interface Received extends Sent {
  readonly atMs: number;
  readonly body: string;
  /** Set once the model has replied. Four characters count as a token. */
  usage?: Usage;
}

/** A model provider on loopback that follows a script, and answers 400 to a request that breaks its API's rules. */
export class StrictProvider {
  script: Answer[] = [];
  /** Answers once the script has ended. */
  respond: ((request: Received) => Answer) | undefined;
  received: Received[] = [];
  /** Why requests broke the API's rules. */
  violations: string[] = [];
  /** Those of the latest request, even if it was refused. */
  headers: IncomingHttpHeaders = {};
  /** The requests that haven't been answered or aborted. */
  pending = 0;
  private name: ProviderName = 'compatible';
  private replies = 0;
  /** By the ID of the reply's first call, or else by its text. */
  private readonly thoughts = new Map<string, Thought>();
  private claude = new ClaudePrompts();
  private readonly server = createServer((request, response) => void this.handle(request, response));

  listen(): Promise<void> {
    return new Promise((resolve) => void this.server.listen(0, '127.0.0.1', resolve));
  }

  close(): void {
    this.server.close();
    this.disconnect();
  }

  disconnect(): void {
    this.server.closeAllConnections();
  }

  get origin(): string {
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  /** Returns what a configuration writes as its `model`. */
  settings(name = this.name) {
    return { ...APIS[name].settings(this.origin), apiKey: '${MODEL_KEY}' };
  }

  /** Starts over as this provider. */
  use(name: ProviderName): void {
    this.name = name;
    this.script = [];
    this.respond = undefined;
    this.received = [];
    this.violations = [];
    this.headers = {};
    this.thoughts.clear();
    this.claude = new ClaudePrompts();
  }

  fail(status: number, message = 'No.', details = {}, headers = {}): Refusal {
    return { status, headers, body: APIS[this.name].writeError(message, details) };
  }

  private async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    this.pending++;
    response.on('close', () => this.pending--);
    const answer = await this.answer(request).catch((error: Error) => {
      this.violations.push(error.message);
      return this.fail(400, error.message);
    });
    if (answer === 'hang') return;
    response.writeHead(answer.status, { 'Content-Type': 'application/json', ...answer.headers });
    response.end(JSON.stringify(answer.body));
  }

  private async answer(request: IncomingMessage): Promise<Refusal | 'hang'> {
    const api = APIS[this.name];
    const body = await readText(request);
    const { url = '', headers } = request;
    this.headers = headers;
    if (!api.path.test(url)) return this.fail(404, `There is no ${url}.`);
    const key = headers[api.keyHeader];
    if (!key?.includes(KEY_ENV.MODEL_KEY)) return this.fail(401, `The key ${String(key)} is wrong.`);
    const sent = api.read(JSON.parse(body));
    checkTools(sent);
    this.checkMessages(sent);
    if (sent.blocks) this.claude.check(sent.blocks);
    const received: Received = { ...sent, atMs: performance.now(), body };
    this.received.push(received);

    const answer = this.script.shift() ?? this.respond?.(received);
    assert(answer !== undefined, 'the script has ended');
    if (answer === 'hang' || 'status' in answer) return answer;
    return { status: 200, body: this.reply(answer, received) };
  }

  private reply(answer: Reply, received: Received): object {
    const { blocks, body, maxOutputTokens = Infinity } = received;
    const { text } = answer;
    const number = ++this.replies;
    const calls = (answer.calls ?? []).map(([name, input], index) => ({ id: `call_${number}_${index}`, name, input }));
    const key = calls[0]?.id ?? text;
    const thought = key === undefined ? undefined : { text: ` Thought ${number}.\n`, signature: `signed${number}+/=` };
    if (key !== undefined && thought !== undefined) this.thoughts.set(key, thought);
    if (blocks && thought) this.claude.bind(thought.signature, blocks);

    const billed = blocks ? this.claude.bill(blocks) : { input: countTokens(body), cacheRead: 0, cacheWrite: 0 };
    const usage = { ...billed, output: countTokens([text, calls]), ...answer.usage };
    received.usage = usage;
    const end = answer.end ?? (usage.output > maxOutputTokens ? 'cutOff' : 'normal');
    return APIS[this.name].write({ text, thought, calls, end, usage });
  }

  private checkMessages({ messages }: Sent): void {
    assert(messages[0]?.role === 'user', 'the first message must be from the user');
    assert(messages.at(-1)?.role !== 'assistant', 'the last message must not be from the assistant');
    for (const [index, { role, text = '', thought, calls = [], results = [] }] of messages.entries()) {
      const expected = (messages[index - 1]?.calls ?? []).map(({ id }) => id);
      const answered = results.map(({ id }) => id);
      assert.deepEqual(answered, expected, 'each call needs one result, in the next message');
      for (const { name, input } of calls) {
        assert.match(name, TOOL_NAME);
        assert(isRecord(input), 'arguments must be an object');
      }
      const original = this.thoughts.get(calls[0]?.id ?? text);
      if (role !== 'assistant' || original === undefined) continue;
      if (thought === undefined && APIS[this.name].mayOmitThought) continue;
      // Gemini needs its signature back, but not the summary of its thoughts.
      const expectedThought = this.name === 'google' && thought?.text === '' ? { ...original, text: '' } : original;
      assert.deepEqual(thought, expectedThought, 'reasoning must come back unchanged');
    }
  }
}

function checkTools({ tools }: Sent): void {
  assert(new Set(tools.map(({ name }) => name)).size === tools.length, 'tool names must be unique');
  for (const { name, schema } of tools) {
    assert.match(name, TOOL_NAME);
    if (schema === undefined) continue;
    assert(schema.type === 'object' && isRecord(schema.properties), `${name} must take an object with properties`);
    for (const keyword of ['anyOf', 'oneOf', 'allOf', 'enum', 'not'])
      assert(!(keyword in schema), `${name} must not have ${keyword} at the top level`);
  }
}
