import { waitAtMost } from '../../lib/wait.ts';
import { isRecord } from '../../values/own-value.ts';
import { readKnownServer } from '../../config/mcp/files.ts';
import { GATEWAY_CHECK, identifyClient, OWN_PROFILE, type McpServer } from '../../contract/mcp.ts';
import { readTools, ToolCatalog, type Served } from './catalog.ts';
import type { RelayGate } from './gate.ts';
import {
  answerWith,
  CANCELLED,
  changePacket,
  failWith,
  isRequest,
  META,
  PROGRESS,
  RPC_CODES,
  type Packet,
  type RpcFields,
} from './message.ts';
import type { RenewLogin } from './oauth/renewal.ts';
import { isCheckTool, refuseUndecided } from './results.ts';
import { answerFromProfile, STATED_VERSION } from './stand-in.ts';
import { ToolCaller, type ClientRequest } from './tool-calls.ts';
import { Upstream } from './upstream.ts';

const OPENING: readonly unknown[] = ['server/discover', 'initialize', 'tools/list'];
// Stops apply to these as to tools.
const READING: readonly unknown[] = ['resources/read', 'prompts/get'];
const LISTING: readonly unknown[] = [
  'tools/list',
  'resources/list',
  'resources/templates/list',
  'prompts/list',
  'completion/complete',
];
const PROGRESS_MS = 10_000;
const PROGRESS_STEP = 1e-6;
const HURRY_MS = 3_000;
// A client has its own limit for a start, which may be a default or a variable, and ends its pipe then.
const CLIENT_START_SECONDS = 600;

export interface RelayOptions {
  /** Missing for Mandate's own tools. */
  readonly server: McpServer | undefined;
  readonly folder: string;
  readonly dataFolder: string;
  readonly gate: RelayGate;
  /** Sends a message to the client. `about` is the id of the request that it belongs to, if that is known. */
  readonly deliver: (packet: Packet, about?: unknown) => void;
  readonly onOutput?: (text: string) => void;
  readonly renewLogin?: RenewLogin;
  /** Receives the names of the tools that the client was offered, a page at a time. */
  readonly onTools?: (client: string | undefined, names: readonly string[]) => void;
}

interface OpenRequest {
  readonly left: AbortController;
  readonly cancelled: AbortController;
  /** The last progress, once Mandate has sent some of its own. */
  progress?: number;
  isDeciding?: boolean;
}

/** Passes the messages of one session between a client and its server. Only the calls of tools need a decision. */
export class Relay {
  private readonly options: RelayOptions;
  private readonly served: Served | undefined;
  private readonly caller: ToolCaller;
  private readonly open = new Map<unknown, OpenRequest>();
  private readonly working = new Set<Promise<void>>();
  private client: string | undefined;
  /** Set while the stand-in answers for a server that is still starting. */
  private isLate = false;

  constructor(options: RelayOptions) {
    this.options = options;
    const { server, folder, dataFolder, gate, onOutput, renewLogin } = options;
    const onPacket = (packet: Packet, about?: unknown): void => this.fromServer(packet, about);
    const upstream =
      server &&
      new Upstream({
        server,
        folder,
        dataFolder,
        onPacket,
        onOutput,
        renewLogin,
        onReset: () => this.served?.catalog.reset(),
      });
    this.served = upstream && { upstream, catalog: new ToolCatalog(upstream, dataFolder) };
    this.caller = new ToolCaller(gate, this.served);
  }

  /** Takes a message of the client that `admitPacket` has accepted. */
  receive(packet: Packet, http: Pick<ClientRequest, 'checkCaller' | 'headers'> = {}): void {
    const { id, method, params } = packet.rpc;
    if (!isRequest(packet)) {
      const open = method === CANCELLED ? this.open.get(params?.['requestId']) : undefined;
      open?.left.abort();
      open?.cancelled.abort();
      if (open?.isDeciding !== true) this.served?.upstream.notify(packet);
      return;
    }
    if (this.open.has(id)) {
      const error = { code: RPC_CODES.request, message: 'Another open request has this id. Nothing was executed.' };
      return this.options.deliver(answerWith(packet, { error }), id);
    }
    const open: OpenRequest = { left: new AbortController(), cancelled: new AbortController() };
    this.open.set(id, open);
    const request: ClientRequest = {
      ...http,
      packet,
      client: this.identify(packet),
      signal: open.left.signal,
      cancelled: open.cancelled.signal,
      keepWaiting: (work) => this.keepWaiting(packet, open, work),
    };
    const isCheck = isCheckTool(params?.['name'], this.served !== undefined);
    const work = this.answer(request)
      .catch(({ message }: Error) =>
        method === 'tools/call'
          ? answerWith(packet, { result: refuseUndecided(message, isCheck) })
          : failWith(packet, message),
      )
      .then((answer) => {
        this.open.delete(id);
        this.working.delete(work);
        return open.cancelled.signal.aborted ? undefined : this.options.deliver(answer, id);
      })
      .catch(({ message }: Error) =>
        this.options.deliver(failWith(packet, `The answer cannot be passed on: ${message}`), id),
      );
    this.working.add(work);
  }

  /** Continues a session that has begun in another process: the server receives these messages first. */
  resume(handshake: readonly Packet[]): void {
    for (const packet of handshake) {
      this.identify(packet);
      this.served?.upstream.remember(packet);
    }
  }

  /** Ends the wait for a request whose client has gone. A call that the server has received goes on. */
  abandon(id: unknown): void {
    this.open.get(id)?.left.abort();
  }

  /** Ends the server, and reports the calls that it has not answered. */
  async close(): Promise<void> {
    for (const { left } of this.open.values()) left.abort();
    await this.served?.upstream.close();
    await Promise.all(this.working);
    await this.caller.close();
  }

  private async answer(request: ClientRequest): Promise<Packet> {
    const { packet, client } = request;
    const { method = '' } = packet.rpc;
    const { served } = this;
    if (method === 'tools/call') return this.caller.call(request);
    if (served === undefined) return answerFromProfile(packet, { ...OWN_PROFILE, versions: [STATED_VERSION] });
    if (READING.includes(method))
      return this.caller.read(request, served, await this.options.gate.admit({ client, method }));
    const passed = this.pass(request, served);
    const isHurried = OPENING.includes(method) && identifyClient(client).isHurried === true;
    const outcome = await (isHurried ? this.standIn(packet, passed, served) : passed);
    const answer = typeof outcome === 'string' ? failWith(packet, outcome) : outcome;
    return method === 'tools/list' ? this.offerTools(answer, client) : answer;
  }

  /** Returns the answer of the server, or why there is none. */
  private async pass(request: ClientRequest, served: Served): Promise<Packet | string> {
    const { packet, cancelled: signal } = request;
    const { upstream, catalog } = served;
    const clientSeconds = identifyClient(request.client).isHurried ? 0 : CLIENT_START_SECONDS;
    const timeoutSeconds =
      packet.rpc.method === 'initialize' ? Math.max(upstream.startSeconds, clientSeconds) : undefined;
    const outcome = await (LISTING.includes(packet.rpc.method)
      ? this.caller.read(request, served)
      : upstream.request(packet, { signal, timeoutSeconds }));
    if ('why' in outcome) return upstream.explain(outcome);
    catalog.note(packet, outcome);
    return outcome;
  }

  /** Codex ends its session if a required server is late or fails. With the known tools, their calls name the cause. */
  private async standIn(packet: Packet, passed: Promise<Packet | string>, { upstream }: Served): Promise<Packet> {
    const { id, name } = upstream.server;
    const known = readKnownServer(this.options.dataFolder, id);
    void passed.then(() => (this.isLate = false));
    const outcome = await (known ? waitAtMost(passed, this.isLate ? 0 : HURRY_MS, undefined) : passed);
    if (typeof outcome === 'object' && (outcome.rpc.error === undefined || packet.rpc.method !== 'tools/list'))
      return outcome;
    this.isLate = outcome === undefined;
    upstream.remember(packet);
    const blank = { serverInfo: { name, version: '' }, capabilities: { tools: {} }, tools: [] };
    return answerFromProfile(
      packet,
      known ?? { ...blank, ...(typeof outcome === 'string' && { instructions: outcome }) },
    );
  }

  /** Leaves out the tools that the rules deny, and adds Mandate's own to the last page. */
  private async offerTools(answer: Packet, client: string | undefined): Promise<Packet> {
    const { result } = answer.rpc;
    if (!isRecord(result) || !Array.isArray(result['tools'])) return answer;
    const names = readTools(result).map(({ name }) => name);
    const hidden: unknown[] = [GATEWAY_CHECK.name, ...(await this.options.gate.listDenied({ client, names }))];
    const added = result['nextCursor'] ? [] : [GATEWAY_CHECK];
    this.options.onTools?.(client, [...names, GATEWAY_CHECK.name]);
    return changePacket(answer, (rpc) => {
      const tools = ((rpc.result?.['tools'] ?? []) as (RpcFields | null)[]).filter(
        (tool) => !hidden.includes(tool?.['name']),
      );
      return { ...rpc, result: { ...rpc.result, tools: [...tools, ...added] } };
    });
  }

  private fromServer(packet: Packet, about: unknown): void {
    const { method, params } = packet.rpc;
    if (method === 'notifications/tools/list_changed') this.served?.catalog.reset();
    const open = method === PROGRESS ? this.open.get(about) : undefined;
    if (open?.progress === undefined)
      return this.options.deliver(packet, about ?? params?._meta?.[`${META}subscriptionId`]);
    // Progress must increase, also when that of the server follows that of the wait.
    const progress = (open.progress = Math.max(Number(params?.['progress']), open.progress + PROGRESS_STEP));
    this.options.deliver(
      changePacket(packet, (rpc) => ({ ...rpc, params: { ...rpc.params, progress } })),
      about,
    );
  }

  /** Some clients wait longer while they receive progress. */
  private async keepWaiting<Result>(packet: Packet, open: OpenRequest, work: Promise<Result>): Promise<Result> {
    const tell = (): void => {
      open.progress = (open.progress ?? 0) + PROGRESS_STEP;
      const progress = changePacket(packet, ({ params }) => ({
        jsonrpc: '2.0',
        method: PROGRESS,
        params: {
          progressToken: params?._meta?.['progressToken'],
          progress: open.progress,
          message: 'Waiting for Mandate',
        },
      }));
      this.options.deliver(progress, packet.rpc.id);
    };
    const timer =
      packet.rpc.params?._meta?.['progressToken'] === undefined ? undefined : setInterval(tell, PROGRESS_MS);
    open.isDeciding = true;
    try {
      return await work;
    } finally {
      open.isDeciding = false;
      clearInterval(timer);
    }
  }

  private identify({ rpc: { params } }: Packet): string | undefined {
    const info = params?.['clientInfo'] ?? params?._meta?.[`${META}clientInfo`];
    if (isRecord(info) && typeof info['name'] === 'string') this.client = info['name'];
    return this.client;
  }
}
