import { createServer } from 'node:http';
import { getRequestListener } from '@hono/node-server';
import { Hono } from 'hono';
import type { Address } from '../config/address.ts';
import { addHealthRoutes, type Readiness } from '../server/health.ts';
import { listenAt } from './listen.ts';
import type { BackgroundTask } from './role-worker.ts';

/** Serves `/live` and `/ready` for a process without a page. */
export async function serveHealth(address: Address, readReadiness: () => Promise<Readiness>): Promise<BackgroundTask> {
  const app = new Hono();
  addHealthRoutes(app, readReadiness);
  // Kinds of action rely on the built-in Request and Response.
  const listener = getRequestListener(app.fetch, { overrideGlobalObjects: false });
  const server = createServer((request, response) => void listener(request, response));
  await listenAt(server, address, 'MANDATE_HEALTH');
  return {
    stop: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}
