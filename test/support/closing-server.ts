import { once } from 'node:events';
import { createServer } from 'node:net';

export interface ClosingServer {
  readonly address: string;
  close(): Promise<void>;
}

/** Starts a server that closes each connection at once, like a server that does not answer. */
export async function startClosingServer(): Promise<ClosingServer> {
  const server = createServer((client) => client.destroy());
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const own = server.address();
  return {
    address: `127.0.0.1:${typeof own === 'object' && own !== null ? own.port : 0}`,
    async close() {
      server.close();
      await once(server, 'close');
    },
  };
}

/** Returns a local port that was free a moment ago, and refuses connections. */
export async function findClosedPort(): Promise<number> {
  const server = await startClosingServer();
  await server.close();
  return Number(server.address.split(':')[1]);
}
