import { isDeepStrictEqual } from 'node:util';
import type { Tool } from '@modelcontextprotocol/server';
import { listServerCredentials, type RunServer } from '../../../contract/dispatch/mcp-server.ts';
import type { JsonObject } from '../../../contract/json.ts';
import { readToolPages } from '../catalog.ts';
import { PIN_COMMAND, readPinnedTool } from '../kinds/pins.ts';
import type { NoAnswer } from '../link.ts';
import { answerWith, createOwnRequest, createPacket, isRequest, RPC_CODES, type Packet } from '../message.ts';
import { HANDSHAKE_VERSIONS } from '../stand-in.ts';
import { Upstream } from '../upstream.ts';
import { describeLaunch, findCredentialProblem } from './launch.ts';

// Without capabilities, a server can't ask for a model, for input or for other folders.
const HANDSHAKE = {
  protocolVersion: HANDSHAKE_VERSIONS[0],
  capabilities: {},
  clientInfo: { name: 'mandate', version: '1' },
};
// A remote server may be redeployed without telling its clients.
const LIST_VALID_MS = 60_000;

/** Why a tool can't be called now. Nothing was sent. */
export interface ToolObstacle {
  readonly reason: string;
  /** Set if a later attempt may work without anyone's help. */
  readonly isTemporary: boolean;
}

/** A call without an answer. Unless `isSent` is false, the server may have run the tool. */
export type LostCall = ToolObstacle & Pick<NoAnswer, 'isSent'>;

interface Listing {
  readonly tools: Promise<readonly Tool[] | ToolObstacle>;
  /** Infinite while it's being read. */
  validUntilMs: number;
  isOutdated: boolean;
}

/** One server of a run. It keeps running between calls, starts again after it has ended, and never gets a call twice. */
export class ServerSession {
  readonly server: RunServer;
  private readonly upstream: Upstream;
  private readonly credentials: Readonly<Record<string, string>>;
  private isOpen = false;
  private listing: Listing | undefined;

  /** `all` may have other servers' credentials too. */
  constructor(server: RunServer, all: Readonly<Record<string, string>>, env: NodeJS.ProcessEnv) {
    const names = listServerCredentials(server);
    const credentials = Object.fromEntries(names.map((name) => [name, all[name] ?? '']));
    this.server = server;
    this.credentials = credentials;
    this.upstream = new Upstream({
      server: describeLaunch(server, credentials, env),
      folder: server.folder,
      // It's only needed for OAuth.
      dataFolder: server.folder,
      credentials,
      onPacket: (packet) => this.receive(packet),
      onReset: () => this.forgetTools(),
    });
  }

  /** Starts the server if it isn't running. Never rejects. */
  listTools(): Promise<readonly Tool[] | ToolObstacle> {
    if (this.listing !== undefined && Date.now() < this.listing.validUntilMs) return this.listing.tools;
    const listing: Listing = { tools: this.readTools(), validUntilMs: Infinity, isOutdated: false };
    void listing.tools.then(
      (tools) => (listing.validUntilMs = 'reason' in tools || listing.isOutdated ? 0 : Date.now() + LIST_VALID_MS),
    );
    this.listing = listing;
    return listing.tools;
  }

  /** Compares a tool with its pin. A new description doesn't count, because models only see the pinned one. */
  async verifyTool(name: string): Promise<ToolObstacle | undefined> {
    const tools = await this.listTools();
    if ('reason' in tools) return tools;
    const live = tools.find((tool) => tool.name === name);
    if (isDeepStrictEqual(live?.inputSchema, readPinnedTool(this.server, name).inputSchema)) return undefined;
    const change = live === undefined ? 'no longer has the tool' : 'has changed the arguments of';
    const advice = `An operator has to run "${PIN_COMMAND}", review the change and restart Mandate.`;
    return { reason: `The MCP server ${this.server.name} ${change} ${name}. ${advice}`, isTemporary: false };
  }

  /** Sends one call, after `verifyTool`. The answer has none of the server's credentials. Never rejects. */
  async call(name: string, input: JsonObject, timeoutSeconds: number): Promise<Packet | LostCall> {
    const isAction = !this.server.read.includes(name);
    const placeholder = isAction ? this.upstream.redact.findPlaceholder(JSON.stringify(input)) : undefined;
    if (placeholder !== undefined) {
      const reason = `${placeholder} stands for a secret that Mandate hides, and would be stored in its place.`;
      return { reason, isTemporary: false, isSent: false };
    }
    const request = createOwnRequest('tools/call', { name, arguments: input });
    const schema = readPinnedTool(this.server, name).inputSchema;
    const answer = await this.upstream.request(request, { timeoutSeconds, schema, isBoundToSession: isAction });
    return 'why' in answer ? { ...this.explain(answer), isSent: answer.isSent } : answer;
  }

  close(): Promise<void> {
    return this.upstream.close();
  }

  private async readTools(): Promise<readonly Tool[] | ToolObstacle> {
    const problem = findCredentialProblem(this.server, this.credentials);
    if (problem !== undefined) return { reason: problem, isTemporary: false };
    const failure = this.isOpen ? undefined : await this.open();
    const tools = failure ?? (await readToolPages(this.upstream));
    return 'why' in tools ? this.explain(tools) : tools;
  }

  /** `Upstream` repeats the handshake by itself for each later process or session. */
  private async open(): Promise<NoAnswer | undefined> {
    const answer = await this.upstream.ask('initialize', HANDSHAKE);
    if ('why' in answer) return answer;
    const { error } = answer.rpc;
    if (error !== undefined) return { why: `refuses a session: ${error.message}`, isSent: false, isFinal: true };
    this.upstream.notify(createPacket({ method: 'notifications/initialized' }));
    this.isOpen = true;
    return undefined;
  }

  private receive(packet: Packet): void {
    const { method } = packet.rpc;
    if (method === 'notifications/tools/list_changed') this.forgetTools();
    if (!isRequest(packet)) return;
    const error = { code: RPC_CODES.method, message: 'Mandate only calls tools, and gives no input.' };
    this.upstream.notify(answerWith(packet, method === 'ping' ? { result: {} } : { error }));
  }

  /** A listing that is under way finishes, so that a server which announces its tools at its start isn't opened twice. */
  private forgetTools(): void {
    if (this.listing?.validUntilMs === Infinity) this.listing.isOutdated = true;
    else this.listing = undefined;
  }

  private explain(failure: NoAnswer): ToolObstacle {
    const isTemporary = failure.isFinal !== true || failure.isTemporary === true;
    return { reason: this.upstream.explain(failure), isTemporary };
  }
}
