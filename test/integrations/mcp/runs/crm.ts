import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import { json } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';

const PROGRAM = new URL('../fixtures/crm.mjs', import.meta.url);
const { CRM_TOOLS, openCrm } = await import(PROGRAM.href);

export const CRM_COMMAND = [process.execPath, fileURLToPath(PROGRAM)];
export const CRM_SETTINGS = {
  read: ['show'],
  actions: ['open', 'close', { tool: 'select', repeatable: true }, { tool: 'reserve', key: ['name'] }],
};

export interface CrmCall {
  readonly session: string;
  readonly tool: string;
  readonly customer: string;
  readonly by: string;
}

/** Returns the content of the pins file for these servers. */
export function pinCrm(...servers: string[]): string {
  const tools = CRM_TOOLS as { name: string }[];
  const pins = servers.flatMap((server) => tools.map(({ name, ...pinned }) => [`${server}/${name}`, pinned]));
  return JSON.stringify(Object.fromEntries(pins));
}

/** Returns the calls that local servers in a folder have had. */
export function readCrmCalls(folder: string): CrmCall[] {
  const file = path.join(folder, 'crm.jsonl');
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : [];
  return lines.filter(Boolean).map((line) => JSON.parse(line));
}

interface Message {
  readonly id?: string;
  readonly method: string;
  readonly params?: { readonly name?: string; readonly arguments?: { readonly by?: string } };
}

/** A response that replaces the server's own. */
export interface Refusal {
  readonly status: number;
  readonly headers?: Record<string, string>;
  /** Makes the body a JSON-RPC error. */
  readonly error?: string;
  readonly text?: string;
}

/** The same server over HTTP. */
export class RemoteCrm {
  url = '';
  readonly calls: CrmCall[] = [];
  readonly sessions = new Map<string, Record<string, (params: unknown) => unknown>>();
  issuesSessions = true;
  unknownSession: Refusal = { status: 404 };
  refuse: (message: Message) => Refusal | undefined = () => undefined;
  private readonly server = createServer((request, response) => void this.answer(request, response));

  /** Keeps its address after `close`. */
  async listen(): Promise<this> {
    this.server.keepAliveTimeout = 0;
    await once(this.server.listen(this.url ? Number(new URL(this.url).port) : 0, '127.0.0.1'), 'listening');
    this.url = `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
    return this;
  }

  close(): void {
    this.server.close().closeAllConnections();
  }

  private async answer(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    let session = String(request.headers['mcp-session-id']);
    if (request.method === 'DELETE') this.sessions.delete(session);
    if (request.method !== 'POST') return response.writeHead(405).end();
    const message = (await json(request).catch(() => ({}))) as Message;
    const { id, method, params } = message;
    const isNew = method === 'initialize' || !this.issuesSessions;
    const refusal = this.refuse(message) ?? (isNew || this.sessions.has(session) ? undefined : this.unknownSession);
    if (refusal !== undefined) {
      const error = { code: -32_000, message: refusal.error };
      const body = refusal.error === undefined ? refusal.text : JSON.stringify({ jsonrpc: '2.0', id, error });
      return response.writeHead(refusal.status, refusal.headers).end(body);
    }
    if (id === undefined) return response.writeHead(202).end();

    if (isNew) session = randomUUID();
    const methods = this.sessions.get(session) ?? openCrm(session, (call: CrmCall) => this.calls.push(call));
    if (this.issuesSessions) this.sessions.set(session, methods);
    const result = await methods[method](params);
    const headers = { 'Content-Type': 'application/json', ...(this.issuesSessions && { 'Mcp-Session-Id': session }) };
    return response.writeHead(200, headers).end(JSON.stringify({ jsonrpc: '2.0', id, result }));
  }
}
