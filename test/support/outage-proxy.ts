import { once } from 'node:events';
import { createServer, request as sendRequest, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';

export interface Passing {
  readonly path: string;
  readonly body: string;
}

/** `block`, `404` and `413` keep the request from the server. After the others, the server has handled it. */
export type Fault = 'block' | '404' | '413' | 'drop' | 'hang' | '504';

/** An HTTP proxy that fails as load balancers and networks do. */
export class OutageProxy {
  /** Chooses what happens to a request. Awaiting something here delays it. */
  pick: (request: Passing) => Fault | undefined | Promise<Fault | undefined> = () => undefined;
  readonly requests: Passing[] = [];
  private readonly target: string;
  private readonly server = createServer((request, response) => {
    this.pass(request, response).catch(() => response.destroy());
  });
  private port = 0;

  private constructor(target: string) {
    this.target = target;
  }

  static async start(target: string): Promise<OutageProxy> {
    const proxy = new OutageProxy(target);
    await proxy.mend();
    return proxy;
  }

  get url(): string {
    return `http://127.0.0.1:${this.port}`;
  }

  /** Refuses connections until `mend`. */
  async close(): Promise<void> {
    if (!this.server.listening) return;
    this.server.close().closeAllConnections();
    await once(this.server, 'close');
  }

  /** Ends all faults. */
  async mend(): Promise<void> {
    this.pick = () => undefined;
    if (this.server.listening) return;
    await once(this.server.listen(this.port, '127.0.0.1'), 'listening');
    this.port = (this.server.address() as AddressInfo).port;
  }

  private async pass(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const body = await buffer(request);
    const passing = { path: request.url ?? '', body: body.toString() };
    this.requests.push(passing);
    const fault = await this.pick(passing);
    if (fault === 'block') return void response.destroy();
    if (fault === '404' || fault === '413') return void response.writeHead(Number(fault)).end(`<h1>${fault}</h1>`);

    const headers = { ...request.headers, host: new URL(this.target).host, connection: 'close' };
    const sent = sendRequest(`${this.target}${passing.path}`, { method: request.method, headers });
    sent.on('error', () => response.destroy());
    // With a fault, the server must not learn that its answer was lost.
    if (fault === undefined) response.once('close', () => sent.destroy());
    const [answer] = (await once(sent.end(body), 'response')) as [IncomingMessage];
    answer.on('error', () => response.destroy());
    if (fault === undefined) return void answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers));

    await buffer(answer);
    if (fault === 'drop') response.destroy();
    if (fault === '504') response.writeHead(504, { connection: 'close' }).end('<h1>504 Gateway Time-out</h1>');
  }
}
