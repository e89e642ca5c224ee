import { getStatedVersion, RPC_CODES, type Packet } from '../../integrations/mcp/message.ts';
import { STREAM_HEADERS } from '../streams.ts';

// Until then, an answer can still choose its status. Clients and proxies give up a connection that stays silent.
const KEEP_ALIVE_MS = 15_000;
// The protocol of 2026 gives these errors a status.
const STATUSES: ReadonlyMap<unknown, number> = new Map([
  [RPC_CODES.method, 404],
  ...[RPC_CODES.parse, RPC_CODES.request, -32_020, -32_021, -32_022].map((code) => [code, 400] as const),
]);

export function toJsonResponse({ text }: Packet, status: number): Response {
  return new Response(text, { status, headers: { 'Content-Type': 'application/json' } });
}

/** The response to one HTTP request: the answer alone, or a stream of events if other messages come first. */
export class ReplyStream {
  readonly response: Promise<Response>;
  /** Missing for the stream of the messages that belong to no request. */
  readonly request: Packet | undefined;
  private respond: (response: Response) => void = () => undefined;
  private events: ReadableStreamDefaultController<Uint8Array> | undefined;
  private readonly timer = setInterval(() => this.write(': keep-alive\n\n'), KEEP_ALIVE_MS).unref();
  private readonly onEnd: (isAnswered: boolean) => void;
  private isEnded = false;

  constructor(request: Packet | undefined, signal: AbortSignal, onEnd: ReplyStream['onEnd']) {
    this.request = request;
    this.onEnd = onEnd;
    this.response = new Promise((resolve) => (this.respond = resolve));
    signal.addEventListener('abort', () => this.end());
    if (request === undefined) this.write(': open\n\n');
  }

  send(packet: Packet): void {
    const isAnswer = packet.rpc.method === undefined;
    if (isAnswer && this.events === undefined)
      this.respond(toJsonResponse(packet, packet.status ?? this.findStatus(packet)));
    else this.write(`event: message\ndata: ${packet.text}\n\n`);
    if (isAnswer) this.end(true);
  }

  end(isAnswered = false): void {
    if (this.isEnded) return;
    if (!isAnswered) this.write(': end\n\n');
    this.isEnded = true;
    clearInterval(this.timer);
    this.events?.close();
    this.onEnd(isAnswered);
  }

  private findStatus({ rpc: { error } }: Packet): number {
    if (error === undefined || this.request === undefined || getStatedVersion(this.request) === undefined) return 200;
    // With this status, an older server makes its clients use `initialize`.
    return this.request.rpc.method === 'server/discover' ? 400 : (STATUSES.get(error.code) ?? 200);
  }

  private write(text: string): void {
    if (this.isEnded) return;
    if (this.events === undefined) {
      const cancel = (): void => {
        if (this.isEnded) return;
        this.isEnded = true;
        clearInterval(this.timer);
        this.onEnd(false);
      };
      const body = new ReadableStream<Uint8Array>({ start: (controller) => void (this.events = controller), cancel });
      const headers = {
        'Content-Type': 'text/event-stream',
        'Cache-Control': 'no-cache, no-transform',
        ...STREAM_HEADERS,
      };
      this.respond(new Response(body, { headers }));
    }
    this.events?.enqueue(Buffer.from(text));
  }
}
