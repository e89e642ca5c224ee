import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  createServer,
  request,
  type IncomingHttpHeaders,
  type IncomingMessage,
  type Server,
  type ServerResponse,
} from 'node:http';
import type { AddressInfo } from 'node:net';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { onTestFinished } from 'vitest';

/** Starts the server for the conformance suite until the test ends, and returns its address. */
export async function startConformant(): Promise<string> {
  const script = fileURLToPath(new URL('../fixtures/conformant.mjs', import.meta.url));
  const server = spawn(process.execPath, [script], { stdio: ['ignore', 'pipe', 'inherit'] });
  onTestFinished(() => void server.kill());
  return ((await once(createInterface(server.stdout), 'line')) as [string])[0];
}

/** Serves HTTP until the test ends. */
export async function listenForTest(
  handle: (request: IncomingMessage, response: ServerResponse) => unknown,
): Promise<{ url: string; server: Server }> {
  const server = createServer(handle).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, server };
}

export function forwardRequest(
  incoming: IncomingMessage,
  response: ServerResponse,
  url: string,
  headers: IncomingHttpHeaders,
): void {
  const sent = request(url, { method: incoming.method, headers, agent: false }, (answer) => {
    response.writeHead(answer.statusCode ?? 502, answer.headers).flushHeaders();
    answer.on('error', () => response.destroy()).pipe(response);
  });
  incoming.pipe(sent.on('error', () => response.destroy()));
  response.on('close', () => sent.destroy());
}
