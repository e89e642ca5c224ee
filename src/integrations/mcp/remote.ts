import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Launch } from '../../contract/mcp.ts';
import { parseRetryAfterSeconds } from '../../lib/http/retry-after.ts';
import { findNotSentCode } from '../../lib/http/not-sent.ts';
import { discardBody, exchangeHttp, HANG_UP_MS, type HttpIncoming, type HttpOutgoing } from './exchange-http.ts';
import { mirrorHeaders } from './headers.ts';
import { reportsIdleSession } from './idle-session.ts';
import { RenewalFailed, Unanswered, type LinkEvents, type NoAnswer, type ServerLink } from './link.ts';
import { answerWith, CANCELLED, getStatedVersion, isRequest, parsePacket, type Packet } from './message.ts';
import { contradictsRefusal, isRefusingStatus } from './error.ts';
import { readEvents, readJsonMessages, readText, type Position } from './response-body.ts';

const EVENTS = 'text/event-stream';
const RETRY_MS = 1_000;
const LONGEST_RETRY_MS = 30_000;
const GOODBYE_MS = 1_000;
// Nobody waits for the answer to a notification, so it has no other timeout.
const NOTIFICATION_MS = 120_000;
const TOO_LATE: NoAnswer = { why: "wasn't ready in time", isSent: false };

/** The sign-in at a remote server. */
export interface RemoteAuth {
  /** Returns the current value of the header `Authorization`. */
  getHeader(): Promise<string | undefined>;
  /**
   * Renews the header that the server has refused with 401 and this `WWW-Authenticate`. The request is then sent once
   * more. Rejects with what the user must do.
   */
  renew(refused: string | undefined, challenge: string | undefined): Promise<void>;
  /** Returns how the login can get scopes that it lacks, or why it must not. */
  adviseOnScope(needed: string): { readonly advice: string; readonly needsLogin?: true };
}

/** The connection of a request that is under way. */
interface RequestStream {
  readonly abort: () => void;
  /** Whether its end cancels the request, so that the server needs no message. */
  readonly cancels: boolean;
  timer?: NodeJS.Timeout;
}

/** Speaks Streamable HTTP, with or without a session, or the older HTTP with SSE. */
export class RemoteLink implements ServerLink {
  private readonly launch: Extract<Launch, { url: string }>;
  private readonly events: LinkEvents;
  private readonly auth: RemoteAuth | undefined;
  private readonly redact: (text: string) => string;
  private readonly closing = new AbortController();
  private readonly streams = new Map<unknown, RequestStream>();
  private readonly session: Record<string, string> = {};
  private endpoint: string;
  private authorization: string | undefined;
  /** Later messages must not overtake those that open the session. */
  private opened: Promise<unknown> = Promise.resolve();

  constructor(
    launch: RemoteLink['launch'],
    events: LinkEvents,
    auth?: RemoteAuth,
    redact = (text: string): string => text,
  ) {
    this.launch = launch;
    this.events = events;
    this.auth = auth;
    this.redact = redact;
    this.endpoint = launch.url;
    setMaxListeners(0, this.closing.signal);
    if (launch.isSse === true) this.opened = new Promise<void>((resolve) => void this.openSse(resolve));
  }

  get isSessionless(): boolean {
    const { 'mcp-session-id': id, 'mcp-protocol-version': version } = this.session;
    return this.launch.isSse !== true && version !== undefined && id === undefined;
  }

  send(packet: Packet, schema?: unknown, beginByMs?: number): void {
    const { id, method, params } = packet.rpc;
    const cancelled = method === CANCELLED ? this.streams.get(params?.['requestId']) : undefined;
    if (cancelled?.cancels === true) return cancelled.abort();
    const stream = new AbortController();
    const abort = (): void => stream.abort();
    this.closing.signal.addEventListener('abort', abort);
    const own: RequestStream = { abort, cancels: getStatedVersion(packet) !== undefined };
    if (isRequest(packet)) this.streams.set(id, own);
    else own.timer = setTimeout(abort, NOTIFICATION_MS).unref();
    const sent = this.opened
      .then(() => this.post(packet, schema, stream.signal, beginByMs))
      .catch(
        (error: unknown) => isRequest(packet) && !stream.signal.aborted && this.events.onFailure(toFailure(error), id),
      )
      .finally(() => {
        this.closing.signal.removeEventListener('abort', abort);
        clearTimeout(own.timer);
        if (this.streams.get(id) === own) this.streams.delete(id);
      });
    if (method === 'initialize') this.opened = sent;
    if (method === 'notifications/initialized' && this.launch.isSse !== true)
      this.opened = sent.then(() => void this.listen());
  }

  release(id: unknown): void {
    const stream = this.streams.get(id);
    if (stream !== undefined) stream.timer ??= setTimeout(stream.abort, HANG_UP_MS).unref();
  }

  async close(): Promise<void> {
    this.closing.abort();
    this.events.onEnd({ why: 'was disconnected during the call', isSent: true, isFinal: true, isTemporary: true });
    if (this.session['mcp-session-id'] === undefined) return;
    await this.request({ method: 'DELETE', headers: {}, signal: AbortSignal.timeout(GOODBYE_MS) }).then(
      discardBody,
      () => undefined,
    );
  }

  private async post(packet: Packet, schema: unknown, signal: AbortSignal, beginByMs?: number): Promise<void> {
    if (this.closing.signal.aborted) return;
    const { id, method } = packet.rpc;
    const headers = {
      accept: `application/json, ${EVENTS}`,
      'content-type': 'application/json',
      ...mirrorHeaders(packet, schema),
    };
    let response = await this.request({ method: 'POST', headers, body: packet.text, signal }, beginByMs);
    if (response.status >= 300) return this.takeRefusal(packet, response);
    const sessionId = response.headers['mcp-session-id'];
    if (method === 'initialize' && typeof sessionId === 'string') this.session['mcp-session-id'] = sessionId;
    if (!isRequest(packet) || this.launch.isSse === true) return discardBody(response);

    let isAnswered = false;
    const take = (text: string): void => {
      const received = parsePacket(text);
      if (received === undefined) return;
      isAnswered ||= received.rpc.method === undefined && received.rpc.id === id;
      const version = method === 'initialize' && received.rpc.result?.['protocolVersion'];
      if (typeof version === 'string') this.session['mcp-protocol-version'] = version;
      this.events.onPacket(received, id);
      // Later messages wait for the end of this stream.
      if (isAnswered && method === 'initialize') response.body.destroy();
    };
    if (!isEventStream(response)) await readJsonMessages(response, take);
    for (const position: Position = { retryMs: RETRY_MS }; isEventStream(response);) {
      await readEvents(response, position, ({ data }) => take(data));
      if (isAnswered || position.lastId === undefined) break;
      await sleep(position.retryMs, undefined, { signal });
      // The request was sent, whatever this one proves about itself.
      response = await this.openStream(position, signal).catch(() => ({ ...response, headers: {} }));
      if (!isEventStream(response)) discardBody(response);
    }
    if (!isAnswered) throw new Unanswered({ why: 'has closed the connection without an answer', isSent: true });
  }

  /** Passes on an error of JSON-RPC, and throws for one of HTTP. */
  private async takeRefusal(packet: Packet, response: HttpIncoming): Promise<void> {
    const { status } = response;
    const text = await readText(response);
    const hasSession = this.session['mcp-session-id'] !== undefined || this.launch.isSse === true;
    // Half of a secret would no longer be recognized.
    const detail = this.redact(response.headers.location ?? text)
      .replaceAll(/\s+/g, ' ')
      .trim()
      .slice(0, 300);
    const why = `${status === 401 ? 'refuses the credentials with' : 'has answered with'} HTTP status ${status}${detail && `: ${detail}`}`;
    // Many servers answer an unknown session with 400.
    const isExpired =
      status === 404 || (status === 400 && /session/i.test(text) && parsePacket(text)?.rpc.id !== packet.rpc.id);
    const isDoubted = contradictsRefusal(detail, status) && !(isExpired && reportsIdleSession(text));
    if (hasSession && isExpired) {
      const isSent = isDoubted && packet.rpc.method === 'tools/call';
      throw new Unanswered({ why: isSent ? why : 'has ended the session', isSent, isExpired, status, refusal: why });
    }
    const challenge = response.headers['www-authenticate'] ?? '';
    if (status === 403 && `${challenge} ${text}`.includes('insufficient_scope')) throw this.refuseScope(challenge);
    const { id, error } = parsePacket(text)?.rpc ?? {};
    const isRefused = isRefusingStatus(status);
    const retryAfterSeconds = parseRetryAfterSeconds(response.headers['retry-after'], Date.now());
    const isAnswer = typeof error?.code === 'number' && status !== 401 && (isRefused || id === packet.rpc.id);
    if (isAnswer && isRequest(packet))
      return this.events.onPacket({ ...answerWith(packet, { error }), status, retryAfterSeconds }, packet.rpc.id);
    const isTemporary = status === 429;
    throw new Unanswered({
      why,
      isSent: !isRefused || isDoubted,
      status,
      retryAfterSeconds,
      ...(isRefused && { isFinal: true }),
      ...(isTemporary && { isTemporary }),
    });
  }

  private refuseScope(challenge: string): Unanswered {
    const [, quoted, bare = ''] = /\bscope=(?:"([^"]*)"|([^\s,]+))/.exec(challenge) ?? [];
    const needed = (quoted ?? bare).slice(0, 300);
    const { advice, ...remedy } = this.auth?.adviseOnScope(needed) ?? {
      advice: 'A person must put another token into its settings',
    };
    const why = `refuses this login, which lacks ${needed === '' ? 'a scope' : `the scope "${needed}"`}. ${advice}`;
    return new Unanswered({ why, isSent: false, isFinal: true, isForbidden: true, ...remedy });
  }

  /** Receives the messages that belong to no request, for as long as the server offers them. */
  private async listen(): Promise<void> {
    const { signal } = this.closing;
    const position: Position = { retryMs: RETRY_MS };
    for (let failures = 0; !signal.aborted; failures += 1) {
      try {
        const response = await this.openStream(position, signal);
        if (isEventStream(response)) {
          await readEvents(response, position, ({ data }) => this.takeEvent(data));
          failures = 0;
        } else {
          discardBody(response);
          if (response.status < 500) return;
        }
      } catch {
        // Requests report a server that cannot be reached.
      }
      const delayMs = Math.min(Math.max(position.retryMs, 100) * 2 ** failures, LONGEST_RETRY_MS);
      await sleep(delayMs, undefined, { signal }).catch(() => undefined);
    }
  }

  /** Reads the one stream of an older server, whose first event says where messages go. */
  private async openSse(onOpen: () => void): Promise<void> {
    let isOpen = false;
    let failure: NoAnswer = { why: 'has closed the connection', isSent: true };
    try {
      const position = { retryMs: RETRY_MS };
      const response = await this.openStream(position, this.closing.signal);
      if (!isEventStream(response)) throw new Error(`HTTP status ${response.status}, without a stream of events`);
      await readEvents(response, position, ({ event, data }) => {
        if (event !== 'endpoint') return this.takeEvent(data);
        const endpoint = new URL(data, this.launch.url);
        if (endpoint.origin !== new URL(this.launch.url).origin) return void response.body.destroy();
        [this.endpoint, isOpen] = [endpoint.href, true];
        onOpen();
      });
    } catch (error) {
      failure = toFailure(error);
    }
    this.closing.abort();
    this.events.onEnd({ ...failure, isSent: isOpen });
    onOpen();
  }

  private takeEvent(data: string): void {
    const packet = parsePacket(data);
    if (packet !== undefined) this.events.onPacket(packet);
  }

  private openStream({ lastId }: Position, signal: AbortSignal): Promise<HttpIncoming> {
    const headers = { accept: EVENTS, ...(lastId !== undefined && { 'last-event-id': lastId }) };
    return this.request({ method: 'GET', headers, signal });
  }

  private async request(request: HttpOutgoing, beginByMs = Infinity, isRenewed = false): Promise<HttpIncoming> {
    const refuse = (error: Error): never => {
      const why = `needs a sign-in. ${error.message}`;
      const isTemporary = error instanceof RenewalFailed;
      throw new Unanswered({
        why,
        isSent: false,
        isFinal: true,
        needsLogin: true,
        ...(isTemporary && { isTemporary }),
      });
    };
    // A client kills its pipe soon after a session, and a renewal that is cut off can end the login.
    const auth = request.method === 'DELETE' ? undefined : this.auth;
    if (auth !== undefined) this.authorization = await auth.getHeader().catch(refuse);
    // Renewing a login takes time, in which someone may have paused the action.
    if (Date.now() >= beginByMs) throw new Unanswered(TOO_LATE);
    const { authorization } = this;
    const own = Object.entries(this.launch.headers).map(([name, value]) => [name.toLowerCase(), value] as const);
    const headers = {
      'user-agent': 'mandate',
      ...Object.fromEntries(own),
      ...(authorization !== undefined && { authorization }),
      ...this.session,
      ...request.headers,
    };
    const response = await exchangeHttp(new URL(this.endpoint), { ...request, headers });
    if (response.status !== 401 || auth === undefined || isRenewed) return response;
    discardBody(response);
    await auth.renew(authorization, response.headers['www-authenticate']).catch(refuse);
    return this.request(request, beginByMs, true);
  }
}

function toFailure(error: unknown): NoAnswer {
  if (error instanceof Unanswered) return error.failure;
  const { code, message } = error as NodeJS.ErrnoException;
  // Node refuses an invalid address or header, and a proxy refuses a tunnel, before anything reaches the server.
  const isSent =
    findNotSentCode(error) === undefined && !code?.startsWith('ERR_INVALID') && !message.startsWith('Proxy response');
  return { why: `${isSent ? 'has not answered' : 'cannot be reached'}: ${message || code}`, isSent };
}

function isEventStream({ status, headers }: HttpIncoming): boolean {
  return status === 200 && headers['content-type']?.startsWith(EVENTS) === true;
}
