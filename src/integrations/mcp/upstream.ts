import type { Launch, McpServer } from '../../contract/mcp.ts';
import { createRedactor, LONG_SECRET, RUN_SECRET, type Redact } from './credentials.ts';
import { describeHttpStatus, type LinkEvents, type NoAnswer, type ServerLink } from './link.ts';
import { startLocal } from './local.ts';
import {
  CANCELLED,
  changePacket,
  createOwnId,
  createOwnRequest,
  failWith,
  isRequest,
  PROGRESS,
  type Packet,
  type Rpc,
} from './message.ts';
import type { RenewLogin } from './oauth/renewal.ts';
import { createStoredAuth } from './oauth/stored-auth.ts';
import { RemoteLink } from './remote.ts';

/** A server may first have to be downloaded. */
const START_SECONDS = 45;
// A timer cannot be much longer.
const LONGEST_START_SECONDS = 86_400;
// A late answer settles an unknown outcome, but a stream that never brings one mustn't be read for ever.
const LATE_ANSWER_MS = 3_600_000;

// A new process or session must learn these again.
const SETTING_UP: readonly unknown[] = [
  'initialize',
  'notifications/initialized',
  'logging/setLevel',
  'resources/subscribe',
  'resources/unsubscribe',
];
const LEFT: NoAnswer = { why: 'was not asked, because the client has left', isSent: false, isFinal: true };
// An answer may quote the token of its request, which a later request has renewed since.
const HIDDEN_TOKENS = 10;
const LOG = 'notifications/message';
const ASKING_FOR_INPUT: readonly unknown[] = ['elicitation/create', 'sampling/createMessage'];
const NEEDS_INPUT: NoAnswer = { why: 'has asked for input', isSent: true, isFinal: true, needsInput: true };

export interface UpstreamOptions {
  readonly server: McpServer;
  readonly folder: string;
  readonly dataFolder: string;
  /** Receives all messages but answers. `about` is the id of the request that one belongs to, if that is known. */
  readonly onPacket: (packet: Packet, about?: unknown) => void;
  readonly onOutput?: ((text: string) => void) | undefined;
  /** Called when a process or session has ended, whose successor may have other tools. */
  readonly onReset?: () => void;
  readonly renewLogin?: RenewLogin | undefined;
  /** The variables that a run's configuration declares as the server's credentials. */
  readonly credentials?: Readonly<Record<string, string>>;
}

export interface Sending {
  /** Ends the wait. The sender cancels the request at the server. */
  readonly signal?: AbortSignal;
  /** Cancels the request after this time without an answer or progress. */
  readonly timeoutSeconds?: number | undefined;
  /** A request that a remote server's login delays beyond this time isn't sent. */
  readonly beginByMs?: number | undefined;
  /** The input schema of the called tool. */
  readonly schema?: unknown;
  /** Receives an answer that arrives after the wait. */
  readonly onLate?: (answer: Packet) => void;
  /** Set if the client must neither see the request nor give it input. */
  readonly isHidden?: true;
  /** Set if no other session may get the request. The sender then also decides whether this one has expired. */
  readonly isBoundToSession?: boolean;
}

interface Connection {
  readonly link: ServerLink;
  readonly waiting: Map<unknown, Waiting>;
  /** Resolves when the session is set up, or with the reason why it is not. */
  ready: Promise<NoAnswer | undefined>;
  isRetired?: true;
}

interface Waiting {
  readonly progressToken?: unknown;
  readonly isHidden?: true | undefined;
  readonly timer?: NodeJS.Timeout | undefined;
  readonly end: (outcome: Packet | NoAnswer) => void;
}

/** The server of one session. It starts with the first request, and again after it has ended. */
export class Upstream {
  readonly server: McpServer;
  /** How long the server may take for its start. */
  readonly startSeconds: number;
  redact: Redact;
  private readonly options: UpstreamOptions;
  private readonly setUp = new Map<string, Packet>();
  private readonly all = new Set<Connection>();
  /** The latest values of `Authorization` from a login, the newest first. */
  private authorizations: readonly string[] = [];
  private current: Connection | undefined;
  private isClosed = false;
  /** What the latest handshake has shown. */
  isSessionless = false;

  constructor(options: UpstreamOptions) {
    this.options = options;
    this.server = options.server;
    this.startSeconds = Math.min(Math.max(START_SECONDS, this.server.launch.startSeconds ?? 0), LONGEST_START_SECONDS);
    this.redact = this.createRedactor(this.server.launch);
  }

  get isConnected(): boolean {
    return this.current !== undefined;
  }

  /** Sends a request at most once, unless the server refuses it for its expired session. Never rejects. */
  async request(packet: Packet, sending: Sending = {}): Promise<Packet | NoAnswer> {
    let outcome = await this.attempt(packet, sending);
    if ('why' in outcome && outcome.isExpired === true && !outcome.isSent && sending.isBoundToSession !== true)
      outcome = await this.attempt(packet, sending);
    if ('why' in outcome) return outcome;
    if (outcome.rpc.error === undefined) this.remember(packet);
    return outcome;
  }

  /** Sends a request of Mandate's own. */
  ask(
    method: string,
    params: NonNullable<Rpc['params']>,
    timeoutSeconds = this.startSeconds,
  ): Promise<Packet | NoAnswer> {
    return this.request(createOwnRequest(method, params), { timeoutSeconds });
  }

  /** Sends a notification, or the answer to a request of the server. Neither starts the server. */
  notify(packet: Packet): void {
    this.remember(packet);
    const { current } = this;
    void current?.ready.then((failure) => failure === undefined && current.link.send(packet));
  }

  /** Notes a message that the next process or session must receive before any other. */
  remember(packet: Packet): void {
    const { method, params } = packet.rpc;
    if (SETTING_UP.includes(method)) this.setUp.set(JSON.stringify(params?.['uri'] ?? method), packet);
  }

  /** Lets the next process or session begin with another protocol. */
  forgetSetUp(): void {
    this.setUp.clear();
  }

  explain({ why }: NoAnswer): string {
    return `The MCP server ${this.server.name} ${this.redact(why).replace(/\.$/, '')}.`;
  }

  /** Makes the next request start a new process or session. Requests that are under way may still be answered. */
  disconnect(): void {
    if (this.current !== undefined) this.retire(this.current);
  }

  async close(): Promise<void> {
    this.isClosed = true;
    await Promise.all([...this.all].map(({ link }) => link.close()));
  }

  private async attempt(packet: Packet, sending: Sending): Promise<Packet | NoAnswer> {
    if (this.isClosed) return LEFT;
    const isFirst = packet.rpc.method === 'initialize';
    let connection: Connection;
    try {
      connection = this.current ??= this.connect(isFirst);
    } catch (error) {
      return { why: `cannot be started: ${(error as Error).message}`, isSent: false, isFinal: true };
    }
    const outcome = (await connection.ready) ?? (await this.exchange(connection, packet, sending));
    if ('why' in outcome && ((outcome.isExpired === true && sending.isBoundToSession !== true) || isFirst))
      this.retire(connection);
    if ('rpc' in outcome && connection === this.current) this.isSessionless = connection.link.isSessionless === true;
    return outcome;
  }

  private connect(isFirst: boolean): Connection {
    const { server, folder, onOutput } = this.options;
    const waiting = new Map<unknown, Waiting>();
    const events: LinkEvents = {
      onPacket: (packet, about) => {
        try {
          this.receive(connection, packet, about);
        } catch (error) {
          // JSON can be nested too deeply for the stack.
          const why = `has sent a message that cannot be passed on: ${(error as Error).message}`;
          if (packet.rpc.method === undefined) waiting.get(packet.rpc.id)?.end({ why, isSent: true, isFinal: true });
        }
      },
      onOutput: (text) => onOutput?.(text),
      onFailure(failure, id) {
        for (const [key, { end }] of waiting) if (id === undefined || key === id) end(failure);
      },
      onEnd: (failure) => {
        this.all.delete(connection);
        this.forget(connection);
        events.onFailure(failure);
      },
    };
    const { launch } = server;
    const link =
      'url' in launch
        ? new RemoteLink(
            launch,
            events,
            createStoredAuth(server, this.options, (header) => this.hide(launch, header)),
            (text) => this.redact(text),
          )
        : startLocal({ ...server, launch }, folder, this.redact, events);
    const connection: Connection = { link, waiting, ready: Promise.resolve(undefined) };
    this.all.add(connection);
    if (!isFirst && this.setUp.has('"initialize"')) connection.ready = this.restore(connection);
    return connection;
  }

  private hide(launch: Extract<Launch, { url: string }>, Authorization: string): void {
    const earlier = this.authorizations.filter((each) => each !== Authorization).slice(0, HIDDEN_TOKENS);
    this.authorizations = [Authorization, ...earlier];
    const replaced = Object.fromEntries(earlier.map((each, index) => [`earlier token ${index + 1}`, each]));
    const headers = { ...launch.headers, ...replaced, Authorization };
    this.redact = this.createRedactor({ ...launch, headers });
  }

  private createRedactor(launch: Launch): Redact {
    const { credentials } = this.options;
    return createRedactor(launch, this.server.baseEnv, credentials ? RUN_SECRET : LONG_SECRET, credentials);
  }

  private async restore(connection: Connection): Promise<NoAnswer | undefined> {
    const messages = [...this.setUp.values()];
    const isFirst = ({ rpc }: Packet): number => Number(rpc.method === 'initialize');
    for (const packet of messages.sort((a, b) => isFirst(b) - isFirst(a))) {
      if (!isRequest(packet)) {
        connection.link.send(packet);
        continue;
      }
      const again = changePacket(packet, (rpc) => ({ ...rpc, id: createOwnId() }));
      const outcome = await this.exchange(connection, again, { timeoutSeconds: this.startSeconds });
      const refusal = 'rpc' in outcome && isFirst(packet) ? outcome.rpc.error : undefined;
      if (!('why' in outcome) && refusal === undefined) continue;
      this.retire(connection);
      return 'why' in outcome
        ? { ...outcome, isSent: false }
        : { ...LEFT, why: `refuses a session: ${refusal?.message}`, ...describeHttpStatus(outcome) };
    }
    return undefined;
  }

  private exchange(connection: Connection, packet: Packet, sending: Sending): Promise<Packet | NoAnswer> {
    const { link, waiting } = connection;
    const { signal, timeoutSeconds, schema, beginByMs, onLate, isHidden } = sending;
    const { id, params } = packet.rpc;
    if (signal?.aborted === true || this.isClosed) return Promise.resolve(LEFT);
    if (!this.all.has(connection) || connection.isRetired) return Promise.resolve({ why: 'has ended', isSent: false });
    return new Promise((resolve) => {
      const end = (outcome: Packet | NoAnswer): void => {
        stopWaiting(outcome);
        link.release?.(id);
      };
      const stopWaiting = (outcome: Packet | NoAnswer): void => {
        waiting.delete(id);
        clearTimeout(timer);
        signal?.removeEventListener('abort', onAbort);
        resolve(outcome);
        // `giveUp` may keep waiting for a late answer.
        if (connection.isRetired) queueMicrotask(() => this.closeIfIdle(connection));
      };
      const giveUp = (why: string): void => {
        const failure: NoAnswer = { why, isSent: true, isFinal: true, isTemporary: true };
        if (onLate === undefined) return end(failure);
        stopWaiting(failure);
        const endLate = (late: Packet | NoAnswer): void => {
          clearTimeout(lateTimer);
          // The client may have given the id to another request.
          if (waiting.get(id)?.end !== endLate) return;
          end(late);
          if ('rpc' in late) onLate(late);
        };
        const lateTimer = setTimeout(endLate, LATE_ANSWER_MS, failure).unref();
        waiting.set(id, { end: endLate });
      };
      const onAbort = (): void => giveUp('had not answered when the client cancelled the call');
      const onTimeout = (): void => {
        giveUp(`has not answered within ${timeoutSeconds} s`);
        link.send(
          changePacket(packet, (rpc) => ({ jsonrpc: '2.0', method: CANCELLED, params: { requestId: rpc.id } })),
        );
      };
      const timer = timeoutSeconds === undefined ? undefined : setTimeout(onTimeout, timeoutSeconds * 1_000);
      signal?.addEventListener('abort', onAbort);
      waiting.set(id, { end, timer, isHidden, progressToken: params?._meta?.['progressToken'] });
      link.send(packet, schema, beginByMs);
    });
  }

  private receive(connection: Connection, received: Packet, about: unknown): void {
    const { waiting } = connection;
    const isClean = this.redact(received.rpc) === received.rpc;
    const packet = isClean
      ? received
      : { ...received, ...changePacket(received, (rpc) => ({ ...this.redact(rpc), id: rpc.id })) };
    const { id, method, params } = packet.rpc;
    if (method === undefined && id !== null && id !== undefined) return waiting.get(id)?.end(packet);
    if (ASKING_FOR_INPUT.includes(method) && refuseHiddenInput(connection, packet, about)) return;
    if (method === LOG && isAboutHidden(waiting, about)) return;
    const token = method === PROGRESS ? params?.['progressToken'] : undefined;
    const owner = token === undefined ? undefined : [...waiting].find(([, each]) => each.progressToken === token);
    owner?.[1].timer?.refresh();
    this.options.onPacket(packet, about ?? owner?.[0]);
  }

  /** Takes no more requests on a connection. Those that are under way may still be answered. */
  private retire(connection: Connection): void {
    connection.isRetired = true;
    this.forget(connection);
    this.closeIfIdle(connection);
  }

  private closeIfIdle(connection: Connection): void {
    if (connection.waiting.size === 0 && this.all.has(connection)) void connection.link.close();
  }

  private forget(connection: Connection): void {
    if (this.current !== connection) return;
    this.current = undefined;
    this.options.onReset?.();
  }
}

/** Returns the requests to which a message may belong. A local server does not say which one it is. */
function listOwners(waiting: Connection['waiting'], about: unknown): Waiting[] {
  return [...waiting].flatMap(([id, each]) => ((about ?? id) === id ? each : []));
}

function isAboutHidden(waiting: Connection['waiting'], about: unknown): boolean {
  const owners = listOwners(waiting, about);
  return owners.length > 0 && owners.every(({ isHidden }) => isHidden);
}

/** Ends the hidden requests that may have asked for input. Returns true if no other can have, and the server is refused. */
function refuseHiddenInput({ waiting, link }: Connection, request: Packet, about: unknown): boolean {
  const isRefused = isAboutHidden(waiting, about);
  for (const { isHidden, end } of listOwners(waiting, about)) if (isHidden) end(NEEDS_INPUT);
  if (isRefused) link.send(failWith(request, 'Mandate has made this call for its rules, and cannot give input.'));
  return isRefused;
}
