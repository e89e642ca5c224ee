import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import type { Json, JsonObject } from '../../../src/contract/json.ts';

/** The tools that a test sends, each with the JSON Schemas of its arguments. One named `read_…` claims to only read. */
export type Tools = Readonly<Record<string, Readonly<Record<string, JsonObject>>>>;

interface McpRequest {
  readonly id?: number;
  readonly method: string;
  readonly params: { readonly arguments: JsonObject };
}

/**
 * The system behind every entrance's tools. It answers a POST to `/call` with the call's result, and is an MCP server
 * at `/mcp`. A result is chosen through the argument `ticket`, because one that repeats an argument means less.
 */
export class Shop {
  /** With their input schemas, as MCP lists them. */
  readonly tools: readonly { readonly name: string; readonly description: string; readonly inputSchema: JsonObject }[];
  private readonly results = new Map<Json | undefined, Json>();
  private readonly answered = new Set<Json | undefined>();
  private readonly server = createServer((request, response) => void this.serve(request, response));

  constructor(tools: Tools) {
    this.tools = Object.entries(tools).map(([name, fields]) => ({
      name,
      description: `Calls ${name}.`,
      ...(name.startsWith('read_') && { annotations: { readOnlyHint: true } }),
      inputSchema: { type: 'object', properties: { ...fields, ticket: { type: 'string' } } },
    }));
  }

  get url(): string {
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  async listen(): Promise<void> {
    await once(this.server.listen(0, '127.0.0.1'), 'listening');
  }

  close(): void {
    this.server.close().closeAllConnections();
  }

  /** Returns the arguments of a new call that gets this result. */
  prepare(input: JsonObject, result: Json): JsonObject {
    const ticket = randomUUID();
    this.results.set(ticket, result);
    return { ...input, ticket };
  }

  answer(input: JsonObject): Json {
    const result = this.results.get(input['ticket']);
    if (result === undefined) throw new Error(`No result is prepared for ${JSON.stringify(input)}`);
    this.answered.add(input['ticket']);
    return result;
  }

  hasAnswered(input: JsonObject): boolean {
    return this.answered.has(input['ticket']);
  }

  private async serve(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    if (request.method !== 'POST') return response.writeHead(405).end();
    const body = await json(request);
    const answer = request.url === '/call' ? this.answer(body as JsonObject) : this.answerMcp(body as McpRequest);
    if (answer === undefined) return response.writeHead(202).end();
    return response.writeHead(200, { 'Content-Type': 'application/json' }).end(JSON.stringify(answer));
  }

  private answerMcp({ id, method, params }: McpRequest): object | undefined {
    if (id === undefined) return undefined;
    const methods: Record<string, () => unknown> = {
      initialize: () => ({
        protocolVersion: '2025-11-25',
        capabilities: { tools: {} },
        serverInfo: { name: 'shop', version: '1' },
      }),
      'tools/list': () => ({ tools: this.tools }),
      'tools/call': () => toMcpResult(this.answer(params.arguments)),
    };
    const result = methods[method]?.();
    const answer = result === undefined ? { error: { code: -32_601, message: 'Method not found' } } : { result };
    return { jsonrpc: '2.0', id, ...answer };
  }
}

/** Like the SDKs of MCP, turns any other value into text. */
function toMcpResult(result: Json): Json {
  if (typeof result === 'object' && result !== null && 'content' in result) return result;
  return { content: [{ type: 'text', text: typeof result === 'string' ? result : JSON.stringify(result) }] };
}
