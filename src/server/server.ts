import type { AddressInfo } from 'node:net';
import { serve } from '@hono/node-server';
import type { Hono } from 'hono';
import { createAgentCallHandler } from './agent-calls.ts';
import { createApp } from './app.tsx';
import type { ServerOptions } from './routes.ts';

export interface PageServer {
  readonly port: number;
  /** The URL for programs on this machine. */
  readonly localUrl: string;
  close(): Promise<void>;
}

const ANSWERED_WITHIN_MS = 1_000;
// Clients close an idle connection first, and proxies usually after a minute. With Node's five seconds, a busy server
// closes connections on which the next request is already waiting.
const KEEP_ALIVE_MS = 120_000;

/** Starts the server. Port 0 selects a free port. */
export async function startPageServer(options: ServerOptions, host: string, port: number): Promise<PageServer> {
  const agentCalls = options.agentCalls && createAgentCallHandler({ ...options, ...options.agentCalls });
  await agentCalls?.warmUp();
  const server = await listenOnPort(createApp(options, agentCalls), host, port);
  return {
    port: server.port,
    localUrl: server.localUrl,
    async close() {
      await server.close();
      await agentCalls?.drain();
    },
  };
}

export async function listenOnPort(app: Pick<Hono, 'fetch'>, host: string, port: number): Promise<PageServer> {
  const server = await new Promise<ReturnType<typeof serve>>((resolve, reject) => {
    const serverOptions = { keepAliveTimeout: KEEP_ALIVE_MS };
    const starting = serve({ fetch: app.fetch, hostname: host, port, serverOptions }, () => resolve(starting));
    starting.once('error', reject);
  });
  const address = server.address() as AddressInfo;
  return {
    port: address.port,
    localUrl: createLocalUrl(address),
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        if (!('closeIdleConnections' in server)) return;
        server.closeIdleConnections();
        // Responses in progress get a second. Open pages would keep their connections for ever.
        setTimeout(() => server.closeAllConnections(), ANSWERED_WITHIN_MS).unref();
      }),
  };
}

/** Returns the URL at which programs on this machine reach a server that listens on this address. */
export function createLocalUrl({ address, port }: Pick<AddressInfo, 'address' | 'port'>): string {
  const listensOnAllAddresses = address === '0.0.0.0' || address === '::';
  return createHttpUrl(listensOnAllAddresses ? '127.0.0.1' : address, port);
}

/** Returns the URL of a host, which can be an IPv6 address. */
export function createHttpUrl(host: string, port: number): string {
  return `http://${host.includes(':') ? `[${host}]` : host}:${port}`;
}
