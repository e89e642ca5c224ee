import { once } from 'node:events';
import type { Socket } from 'node:net';
import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { MAX_MESSAGE_BYTES } from '../../contract/mcp.ts';
import type { Greeting } from '../../contract/mcp.ts';
import { MandateUnavailable, reachMandate } from './reach.ts';
import type { ReachOptions } from './reach.ts';
import { StandIn } from './stand-in.ts';
import type { RpcMessage } from './stand-in.ts';

// Requests whose effect on the session a restarted Mandate must learn again.
const SETTING_UP = [
  'initialize',
  'notifications/initialized',
  'logging/setLevel',
  'resources/subscribe',
  'resources/unsubscribe',
];
const LISTEN = 'subscriptions/listen';
const ACKNOWLEDGED = 'notifications/subscriptions/acknowledged';
const SUBSCRIPTION = 'io.modelcontextprotocol/subscriptionId';
// A request that ends Mandate would otherwise do so for ever.
const MAX_SENDS = 5;
const PATIENCE_MS = { hurried: 200, others: 3_000 };

interface Unanswered {
  readonly message: RpcMessage;
  readonly line: string;
  sends: number;
  /** Set if the client already has an answer: that of the stand-in. */
  answer?: object | undefined;
  isAcknowledged?: boolean;
}

/**
 * Connects standard input and output to Mandate. After a restart of Mandate, it sets the session up again and repeats
 * the unanswered requests under their ids, by which Mandate recognises them.
 */
export class Pipe {
  private readonly greeting: Greeting;
  private readonly options: ReachOptions;
  private readonly standIn: StandIn;
  private readonly unanswered = new Map<unknown, Unanswered>();
  private readonly setUp = new Map<string, RpcMessage>();
  private socket: Socket | undefined;
  private isConnecting = false;
  private wasConnected = false;

  constructor(greeting: Greeting, options: ReachOptions) {
    this.greeting = greeting;
    this.options = options;
    this.standIn = new StandIn(greeting, options.dataFolder);
  }

  /** Resolves when the client closes standard input. */
  async run(): Promise<void> {
    readLines(process.stdin, (line) => this.fromClient(line));
    void this.connect();
    await once(process.stdin, 'end');
  }

  private fromClient(line: string | undefined): void {
    const message = parseMessage(line);
    if (line === undefined || message === undefined) {
      const why = line === undefined ? 'is larger than 64 MB' : 'is not a JSON object';
      return print({ id: null, error: { code: -32_700, message: `The message ${why}. Nothing was executed.` } });
    }
    const { id, method = '', params } = message;
    if (method === 'ping') return print({ id, result: {} });
    this.standIn.noteRequest(message);
    if (method === 'notifications/cancelled') this.unanswered.delete(params?.['requestId']);
    if (SETTING_UP.includes(method)) this.setUp.set(JSON.stringify(params?.['uri'] ?? method), message);
    const request =
      id === undefined || method === '' ? undefined : { message, line, sends: this.socket === undefined ? 0 : 1 };
    this.socket?.write(`${line}\n`);
    if (request === undefined) return;
    this.unanswered.set(id, request);
    if (method === LISTEN || this.standIn.mayAnswer(message)) void this.awaitStart(request);
    void this.connect();
  }

  /** Passes requests to the stand-in if Mandate or the server takes too long to start. */
  private async awaitStart(request: Unanswered): Promise<void> {
    await sleep(PATIENCE_MS.hurried);
    if (this.socket !== undefined && !this.standIn.isHurried()) await sleep(PATIENCE_MS.others);
    this.answerEarly(request);
  }

  private answerEarly(request: Unanswered): void {
    const { id } = request.message;
    if (this.unanswered.get(id) !== request || request.answer !== undefined) return;
    // Claude Code offers no tools until its subscription is acknowledged.
    if (request.message.method === LISTEN) return this.acknowledge(request);
    request.answer = this.standIn.answer(request.message);
    if (request.answer !== undefined) print({ id, ...request.answer });
  }

  /** Acknowledges a subscription once, although each restarted Mandate does. Default: all that it asks for. */
  private acknowledge(request: Unanswered | undefined, granted = request?.message.params?.['notifications']): void {
    if (request === undefined || request.isAcknowledged === true) return;
    request.isAcknowledged = true;
    print({ method: ACKNOWLEDGED, params: { notifications: granted, _meta: { [SUBSCRIPTION]: request.message.id } } });
  }

  private announceNewTools(): void {
    const listening = [...this.unanswered.values()].find(({ message }) => message.method === LISTEN);
    const params = listening && { _meta: { [SUBSCRIPTION]: listening.message.id } };
    print({ method: 'notifications/tools/list_changed', params });
  }

  private fromMandate(line: string): void {
    const message = JSON.parse(line) as RpcMessage;
    if (message.method === ACKNOWLEDGED) {
      const { _meta, notifications } = message.params as { _meta: Record<string, unknown>; notifications: unknown };
      return this.acknowledge(this.unanswered.get(_meta[SUBSCRIPTION]), notifications);
    }
    if (message.method === undefined) {
      const request = this.unanswered.get(message.id);
      // Codex ends its session if a required server fails at the start. With the known tools, their calls tell the cause.
      if (request && message.result === undefined && this.standIn.isHurried()) this.answerEarly(request);
      this.unanswered.delete(message.id);
      if (request === undefined) return;
      const isNew = this.standIn.noteAnswer(request.message, message);
      if (request.answer !== undefined) return isNew ? this.announceNewTools() : undefined;
    }
    process.stdout.write(`${line}\n`);
  }

  private async connect(): Promise<void> {
    if (this.socket !== undefined || this.isConnecting) return;
    this.isConnecting = true;
    try {
      const socket = await reachMandate(this.options, this.wasConnected);
      this.wasConnected = true;
      this.resume(socket);
    } catch (error) {
      if (!(error instanceof MandateUnavailable)) throw error;
      this.wasConnected = false;
      for (const request of this.unanswered.values()) this.giveUp(request, error.message);
    } finally {
      this.isConnecting = false;
    }
  }

  private resume(socket: Socket): void {
    this.socket = socket;
    readLines(socket, (line) => line !== undefined && this.fromMandate(line), Infinity);
    socket.on('error', () => socket.destroy());
    socket.on('close', () => {
      this.socket = undefined;
      // Without a request, people may have stopped Mandate on purpose.
      if ([...this.unanswered.values()].some(({ message }) => message.method !== LISTEN)) void this.connect();
    });
    socket.write(`${JSON.stringify(this.greeting)}\n`);
    const setUp = [...this.setUp.values()];
    for (const message of setUp) socket.write(`${JSON.stringify(message)}\n`);
    for (const request of this.unanswered.values()) {
      if (request.message.method === 'server/discover' && request.answer !== undefined)
        this.unanswered.delete(request.message.id);
      else if (request.sends >= MAX_SENDS) this.giveUp(request, 'Mandate has ended several times during this request.');
      else if (!setUp.includes(request.message)) socket.write(`${request.line}\n`);
      request.sends += 1;
    }
  }

  private giveUp(request: Unanswered, why: string): void {
    const { id, method } = request.message;
    this.answerEarly(request);
    this.unanswered.delete(id);
    if (request.answer !== undefined) return;
    if (method !== 'tools/call') return print({ id, error: { code: -32_603, message: why } });
    const state =
      request.sends === 0
        ? 'This call was not executed.'
        : 'It is not known whether this call took effect. Do not do the same in another way. Exactly the same call tells you later, and is not executed twice.';
    print({
      id,
      result: { content: [{ type: 'text', text: `${why} ${state}` }], isError: true, resultType: 'complete' },
    });
  }
}

function print(message: object): void {
  process.stdout.write(`${JSON.stringify({ jsonrpc: '2.0', ...message })}\n`);
}

function parseMessage(line = ''): RpcMessage | undefined {
  try {
    const value: unknown = JSON.parse(line);
    return typeof value === 'object' && value !== null && !Array.isArray(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

/** Passes on each complete line that is not empty, and undefined for one that is too long. */
function readLines(stream: Readable, onLine: (line: string | undefined) => void, maxLength = MAX_MESSAGE_BYTES): void {
  let rest: string | undefined = '';
  stream.setEncoding('utf8').on('data', (text: string) => {
    for (const [index, part] of text.split('\n').entries()) {
      if (index > 0) {
        if (rest?.trim() !== '') onLine(rest);
        rest = '';
      }
      rest = rest === undefined || rest.length + part.length > maxLength ? undefined : rest + part;
    }
  });
}
