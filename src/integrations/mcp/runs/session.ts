import { isDeepStrictEqual } from 'node:util';
import type { Tool } from '@modelcontextprotocol/server';
import { sha256Hex } from '../../../contract/canonical.ts';
import { listServerCredentials, type RunServer } from '../../../contract/dispatch/mcp-server.ts';
import type { JsonObject } from '../../../contract/json.ts';
import type { SessionMode, ToolChange, ToolObstacle } from '../../../kinds/tool-servers.ts';
import { explainLostSession } from '../../../policy/agent/session-text.ts';
import { omitUndefined } from '../../../values/omit-undefined.ts';
import { readToolPages } from '../catalog.ts';
import { createFetchRequest } from '../fetch.ts';
import { readPinnedTool } from '../kinds/pins.ts';
import { describeHttpStatus, type NoAnswer } from '../link.ts';
import { answerWith, createOwnRequest, isRequest, RPC_CODES, type Packet } from '../message.ts';
import { readError } from '../error.ts';
import { interpretAnswer } from '../meaning.ts';
import { decodeTextBlobs } from '../text-blobs.ts';
import { Upstream } from '../upstream.ts';
import { explainPinMismatch, explainRemovedTool } from './compare-pin.ts';
import { shakeHands, type Introduction } from './handshake.ts';
import { describeLaunch, findCredentialProblem } from './launch.ts';
import { renewInTime } from './login.ts';

// A remote server may be redeployed without telling its clients.
const LIST_VALID_MS = 60_000;
const TOO_MANY_REQUESTS = 429;
// Servers that have restarted refuse an unknown session with one of these, each in its own words.
const MAYBE_UNKNOWN_SESSION: readonly unknown[] = [400, 404, 410];
// These come from a gateway or a limiter, so the session behind it may be fine.
const PASSING: readonly unknown[] = [401, TOO_MANY_REQUESTS, 502, 503, 504];

/** A call that the server may have run, without an answer. */
export interface LostAnswer {
  readonly cause: 'unanswered';
  readonly reason: string;
  readonly retryAfterSeconds?: number | undefined;
}

export interface SessionHost {
  /** May have other servers' credentials too. */
  readonly credentials: Readonly<Record<string, string>>;
  readonly env: NodeJS.ProcessEnv;
  /** Has the servers' logins. */
  readonly dataFolder: string;
  /** Called for each check that a changed tool passes. */
  readonly onChange?: (change: ToolChange) => void;
}

interface Listing {
  readonly tools: Promise<readonly Tool[] | ToolObstacle>;
  /** Infinite while it's being read. */
  validUntilMs: number;
  isOutdated: boolean;
}

/**
 * A session with one of a run's servers, which never sends a call twice. It connects again after its connection has
 * ended, except that a private session is lost for good if that connection has had a call.
 */
export class ServerSession {
  readonly server: RunServer;
  /** How many connections have ended. */
  generation = 0;
  private readonly upstream: Upstream;
  private readonly credentials: Readonly<Record<string, string>>;
  private readonly isPrivate: boolean;
  private readonly onChange: SessionHost['onChange'];
  private introduction: Introduction | undefined;
  /** Set if a call has had no answer, so that the connection may hang. */
  private isSuspect = false;
  private listing: Listing | undefined;
  /** The tools as they last passed `verifyTool`. They say which arguments go into headers too. */
  private readonly verified = new Map<string, Tool>();
  /** In a private session: the generation of each call that may have reached the server. */
  private readonly sent = new Map<Packet, number>();

  constructor(server: RunServer, { credentials: all, env, dataFolder, onChange }: SessionHost, isPrivate = false) {
    const names = listServerCredentials(server);
    const credentials = Object.fromEntries(names.map((name) => [name, all[name] ?? '']));
    this.server = server;
    this.credentials = credentials;
    this.isPrivate = isPrivate;
    this.onChange = onChange;
    this.upstream = new Upstream({
      server: describeLaunch(server, credentials, env),
      folder: server.folder,
      dataFolder,
      renewLogin: renewInTime,
      credentials,
      onPacket: (packet) => this.receive(packet),
      onReset: () => {
        this.generation += 1;
        this.forgetTools();
      },
    });
  }

  get isUsed(): boolean {
    return this.sent.size > 0;
  }

  get isLost(): boolean {
    return [...this.sent.values()].some((generation) => generation !== this.generation);
  }

  get mode(): SessionMode {
    if (this.server.stateless) return 'stateless';
    // A local server is a process, which may remember things.
    if (this.introduction === undefined || this.server.url === undefined) return 'stateful';
    return this.introduction.envelope !== undefined || this.upstream.isSessionless ? 'sessionless' : 'stateful';
  }

  /** What the server says about using its tools. It's known once they have been listed. */
  get instructions(): string | undefined {
    return this.introduction?.instructions;
  }

  /** Starts the server if it isn't running. Never rejects. */
  listTools(): Promise<readonly Tool[] | ToolObstacle> {
    if (this.listing !== undefined && Date.now() < this.listing.validUntilMs) return this.listing.tools;
    const listing: Listing = { tools: this.readTools(), validUntilMs: Infinity, isOutdated: false };
    void listing.tools.then((tools) => (listing.validUntilMs = Date.now() + getValidMs(tools, listing)));
    this.listing = listing;
    return listing.tools;
  }

  /** A listing that is under way finishes, so that a server which announces its tools at its start isn't opened twice. */
  forgetTools(): void {
    if (this.listing?.validUntilMs === Infinity) this.listing.isOutdated = true;
    else this.listing = undefined;
  }

  /** Checks that a call still means what it did under its tool's pin. */
  async verifyTool(name: string, input: JsonObject): Promise<ToolObstacle | undefined> {
    const tools = this.isLost ? [] : await this.listTools();
    if (this.isLost) return this.explainLoss();
    if ('reason' in tools) return tools;
    const live = tools.find((tool) => tool.name === name);
    if (live === undefined) return { cause: 'refused', reason: explainRemovedTool(this.server, name) };
    const reason = explainPinMismatch(this.server, live, input);
    if (reason !== undefined) return { cause: 'refused', reason };
    this.verified.set(name, live);
    this.reportChange(live);
    return undefined;
  }

  /** Sends one call, after `verifyTool`. The answer has none of the server's credentials. Never rejects. */
  async call(
    name: string,
    input: JsonObject,
    timeoutSeconds: number,
    beginByMs?: number,
  ): Promise<Packet | ToolObstacle | LostAnswer> {
    const isAction = !this.server.read.includes(name);
    const placeholder = isAction ? this.upstream.redact.findPlaceholder(JSON.stringify(input)) : undefined;
    if (placeholder !== undefined) {
      const reason = `${placeholder} stands for a secret that Mandate hides, and would be stored in its place.`;
      return { cause: 'refused', reason };
    }
    const request = createOwnRequest('tools/call', { name, arguments: input, ...this.introduction?.envelope });
    return this.send(request, name, timeoutSeconds, beginByMs);
  }

  /** Like {@link call}, for arguments that the rules have built. */
  fetch(name: string, input: JsonObject, timeoutSeconds: number): Promise<Packet | ToolObstacle | LostAnswer> {
    const schema = readPinnedTool(this.server, name).inputSchema;
    return this.send(createFetchRequest(name, input, schema, this.introduction?.envelope), name, timeoutSeconds);
  }

  close(): Promise<void> {
    return this.upstream.close();
  }

  private reportChange({ name, description, inputSchema }: Tool): void {
    const { description: pinnedText = '', inputSchema: pinnedSchema } = readPinnedTool(this.server, name);
    const [pinned, live] = [
      [pinnedText, pinnedSchema],
      [description ?? '', inputSchema],
    ];
    if (isDeepStrictEqual(pinned, live)) return;
    const tool = `${this.server.name}/${name}`;
    this.onChange?.({ tool, digest: sha256Hex(JSON.stringify([tool, pinned, live])) });
  }

  private async send(
    request: Packet,
    name: string,
    timeoutSeconds: number,
    beginByMs?: number,
  ): Promise<Packet | ToolObstacle | LostAnswer> {
    // Nothing may be awaited between this check and the request, which takes the current connection at once.
    if (this.isLost) return this.explainLoss();
    const { generation } = this;
    const { inputSchema: schema } = this.verified.get(name) ?? readPinnedTool(this.server, name);
    if (this.isPrivate) this.sent.set(request, generation);
    const answer = await this.upstream.request(request, { timeoutSeconds, beginByMs, schema, isBoundToSession: true });

    const refusal = 'why' in answer ? answer : readHttpRefusal(answer);
    if (refusal === undefined) return decodeTextBlobs(answer as Packet, this.upstream.redact);
    if (refusal.isSent) {
      this.isSuspect = true;
      this.forgetTools();
      return {
        cause: 'unanswered',
        reason: this.upstream.explain(refusal),
        ...omitUndefined({ retryAfterSeconds: refusal.retryAfterSeconds }),
      };
    }
    this.sent.delete(request);
    const obstacle = await this.explainUnsent(refusal, generation);
    return obstacle.cause === 'refused' && 'rpc' in answer ? answer : obstacle;
  }

  /** Only a connection or a login that has failed, or the status 429, lets a call be sent again. */
  private async explainUnsent(failure: NoAnswer, generation: number): Promise<ToolObstacle> {
    const { status, isForbidden, retryAfterSeconds } = failure;
    const reason = this.upstream.explain({ ...failure, why: failure.refusal ?? failure.why });
    if (status === TOO_MANY_REQUESTS) return { cause: 'busy', reason, retryAfterSeconds, isRateLimit: true };
    this.forgetTools();
    // A 404 may mean the session or a customer, and only a request that works shows that the session is fine.
    const isInDoubt = MAYBE_UNKNOWN_SESSION.includes(status) && 'reason' in (await this.listTools());
    if (this.isLost) return this.explainLoss();
    if (failure.needsLogin && isForbidden !== true) return { cause: 'down', reason };
    const isRefused = isForbidden === true || (status !== undefined && !isInDoubt && generation === this.generation);
    return { cause: isRefused ? 'refused' : 'busy', reason };
  }

  private async readTools(): Promise<readonly Tool[] | ToolObstacle> {
    const problem = findCredentialProblem(this.server, this.credentials);
    if (problem !== undefined) return { cause: 'refused', reason: problem };
    const wasConnected = this.upstream.isConnected;
    let tools = await this.askForTools();
    if ('why' in tools && wasConnected && isBroken(tools, this.isUsed) && !this.isLost)
      tools = await this.askForTools();
    if (!('why' in tools)) return tools;
    const isBusy = tools.isFinal !== true || tools.isTemporary === true;
    const { retryAfterSeconds, needsLogin } = tools;
    const limit = tools.status === TOO_MANY_REQUESTS ? { isRateLimit: true as const } : {};
    const reason = this.upstream.explain(tools);
    return { cause: isBusy ? 'busy' : 'down', reason, retryAfterSeconds, needsLogin, ...limit };
  }

  /** This also tests the connection, and discards it if it's broken. */
  private async askForTools(): Promise<readonly Tool[] | NoAnswer> {
    const { upstream, isSuspect, generation } = this;
    const { startSeconds } = upstream;
    const seconds = isSuspect && upstream.isConnected ? (this.server.timeoutSeconds ?? startSeconds) : startSeconds;
    this.isSuspect = false;
    const failure = this.introduction ? undefined : await this.open();
    const sending = { timeoutSeconds: Math.min(seconds, startSeconds), isBoundToSession: true };
    const tools = failure ?? (await readToolPages(upstream, this.introduction?.envelope ?? {}, sending));
    if ('why' in tools && isBroken(tools, this.isUsed) && generation === this.generation) this.disconnect(tools);
    return tools;
  }

  /** `Upstream` repeats the handshake by itself for each later process or session. */
  private async open(): Promise<NoAnswer | undefined> {
    const answer = await shakeHands(this.upstream);
    if ('why' in answer) return answer;
    this.introduction = answer;
    return undefined;
  }

  private disconnect({ isWrongVersion }: NoAnswer): void {
    this.upstream.disconnect();
    // The server may have been redeployed with the other protocol.
    if (!isWrongVersion && this.introduction?.envelope === undefined) return;
    this.introduction = undefined;
    this.upstream.forgetSetUp();
  }

  private receive(packet: Packet): void {
    const { method } = packet.rpc;
    if (method === 'notifications/tools/list_changed') this.forgetTools();
    if (!isRequest(packet)) return;
    const error = { code: RPC_CODES.method, message: 'Mandate only calls tools, and gives no input.' };
    this.upstream.notify(answerWith(packet, method === 'ping' ? { result: {} } : { error }));
  }

  private explainLoss(): ToolObstacle {
    return { cause: 'lost', reason: explainLostSession(this.server.name) };
  }
}

function getValidMs(tools: readonly Tool[] | ToolObstacle, { isOutdated }: Listing): number {
  if ('reason' in tools) return (tools.retryAfterSeconds ?? 0) * 1_000;
  return isOutdated ? 0 : LIST_VALID_MS;
}

/** A server can put a JSON-RPC error into the body of a refusal, which then arrives like an answer. */
function readHttpRefusal(answer: Packet): NoAnswer | undefined {
  const { status, rpc } = answer;
  const mayBeExpired = MAYBE_UNKNOWN_SESSION.includes(status) && interpretAnswer(answer, { kind: '' }).is === 'failed';
  if (status !== TOO_MANY_REQUESTS && !mayBeExpired) return undefined;
  return {
    why: `has answered with HTTP status ${status}: ${readError(rpc)}`,
    isSent: false,
    ...describeHttpStatus(answer),
  };
}

/** A session may outlast an outage or a login, but not a server that hangs or refuses to list its tools. */
function isBroken({ status, isFinal, needsLogin }: NoAnswer, hasState: boolean): boolean {
  if (needsLogin) return false;
  if (status === undefined) return isFinal === true;
  // A new session is worth a try after a 500, unless this one has something to lose.
  return !PASSING.includes(status) && !(hasState && status >= 500);
}
