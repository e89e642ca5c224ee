import assert from 'node:assert/strict';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text as readText } from 'node:stream/consumers';
import { vi } from 'vitest';
import { isRecord } from '../../../src/values/own-value.ts';
import type { Refusal } from '../../agents/support/model.ts';
import { APIS, type End, type ProviderName, type Sent, type Thought } from './provider-apis.ts';

const KEY = 'made-up-key';
const TOOL_NAME = /^[\w-]{1,64}$/;

/** What the model says next, or the whole HTTP response. `'hang'` never answers. */
export type Answer = { text?: string; calls?: [name: string, input: unknown][]; end?: End } | Refusal | 'hang';

/** A model provider on loopback that follows a script, and answers 400 to a request that breaks its API's rules. */
export class StrictProvider {
  script: Answer[] = [];
  received: (Sent & { readonly atMs: number; readonly body: string })[] = [];
  /** The requests that haven't been answered or aborted. */
  pending = 0;
  private name: ProviderName = 'compatible';
  private replies = 0;
  /** By the ID of the reply's first call, or else by its text. */
  private readonly thoughts = new Map<string, Thought>();
  private readonly server = createServer((request, response) => void this.respond(request, response));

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

  /** Starts over as this provider. Sets the variables that select it, and points every other one here too. */
  use(name: ProviderName): void {
    this.name = name;
    this.script = [];
    this.received = [];
    this.thoughts.clear();
    const url = `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
    const all = Object.values(APIS).map((api) => api.env(url, KEY));
    const env: Record<string, string> = Object.assign(
      {},
      ...all,
      { MODEL: '', MODEL_URL: '' },
      APIS[name].env(url, KEY),
    );
    for (const [variable, value] of Object.entries(env)) vi.stubEnv(variable, value);
  }

  fail(status: number, message = 'No.', details = {}, headers = {}): Refusal {
    return { status, headers, body: APIS[this.name].writeError(message, details) };
  }

  private async respond(request: IncomingMessage, response: ServerResponse): Promise<void> {
    this.pending++;
    response.on('close', () => this.pending--);
    const answer = await this.answer(request).catch((error: Error) => this.fail(400, error.message));
    if (answer === 'hang') return;
    response.writeHead(answer.status, { 'Content-Type': 'application/json', ...answer.headers });
    response.end(JSON.stringify(answer.body));
  }

  private async answer(request: IncomingMessage): Promise<Refusal | 'hang'> {
    const api = APIS[this.name];
    const body = await readText(request);
    if (request.url !== api.path) return this.fail(404, `There is no ${request.url}.`);
    if (!request.headers[api.keyHeader]?.includes(KEY)) return this.fail(401, 'Wrong key.');
    const sent = api.read(JSON.parse(body));
    checkTools(sent);
    this.checkMessages(sent);
    this.received.push({ ...sent, atMs: performance.now(), body });

    const answer = this.script.shift();
    assert(answer !== undefined, 'the script has ended');
    if (answer === 'hang' || 'status' in answer) return answer;
    const { text, end = 'normal' } = answer;
    const number = ++this.replies;
    const calls = (answer.calls ?? []).map(([name, input], index) => ({ id: `call_${number}_${index}`, name, input }));
    const key = calls[0]?.id ?? text;
    const thought = key === undefined ? undefined : { text: ` Thought ${number}.\n`, signature: `signed${number}+/=` };
    if (key !== undefined && thought !== undefined) this.thoughts.set(key, thought);
    return { status: 200, body: api.write({ text, thought, calls, end }) };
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
      if (role === 'assistant' && original) assert.deepEqual(thought, original, 'reasoning must come back unchanged');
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
