import type { AddressInfo } from 'node:net';
import { serve } from '@hono/node-server';
import { Hono } from 'hono';
import { getRememberLimit } from '../config/page.ts';
import { AGENT_CALLS_PATH, createAgentCallHandler } from './agent-calls.ts';
import { createApp } from './app.tsx';
import type { ServerOptions } from './routes.ts';

export interface Listener {
  readonly port: number;
  /** The URL for programs on this machine. */
  readonly localUrl: string;
  close(): Promise<void>;
}

export interface PageServer extends Listener {
  /** Also serves the page and the API at an address for other machines. */
  share(host: string, port: number): Promise<Listener>;
}

const ANSWERED_WITHIN_MS = 1_000;
// Clients close an idle connection first, and proxies usually after a minute. With Node's five seconds, a busy server
// closes connections on which the next request is already waiting.
const KEEP_ALIVE_MS = 120_000;

/** Starts the server. Port 0 selects a free port. */
export async function startPageServer(options: ServerOptions, host: string, port: number): Promise<PageServer> {
  const agentCalls = options.agentCalls && createAgentCallHandler({ ...options, ...options.agentCalls });
  await agentCalls?.warmUp();
  await options.store.sessions.limitRemembered(getRememberLimit(options.page));
  const app = createApp(options, agentCalls);
  const server = await listenOnPort(app, host, port);
  return {
    port: server.port,
    localUrl: server.localUrl,
    share: (outerHost, outerPort) => listenOnPort(omitLocalRoutes(app), outerHost, outerPort),
    async close() {
      await server.close();
      await agentCalls?.drain();
    },
  };
}

/** Leaves out the routes that judge or start programs on this machine. */
function omitLocalRoutes(app: Pick<Hono, 'fetch'>): Hono {
  const outer = new Hono();
  for (const path of [AGENT_CALLS_PATH, '/mcp']) outer.all(`${path}/*`, (context) => context.notFound());
  return outer.all('*', ({ req, env }) => app.fetch(req.raw, env));
}

export async function listenOnPort(app: Pick<Hono, 'fetch'>, host: string, port: number): Promise<Listener> {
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
