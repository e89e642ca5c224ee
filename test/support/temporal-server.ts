import { Connection } from '@temporalio/client';
import {
  spawnTemporalServer,
  connectWhenReady,
  type TemporalServer,
  type TemporalServerOptions,
} from '../../src/dev/temporal-server.ts';
import type { ServerProcess } from '../../src/dev/temporal-process.ts';
import { registerSearchAttributes } from '../../src/temporal/registration.ts';

const CONNECT_TIMEOUT_MS = 2_000;

/** Settings with which a server needs less processor time. */
export const THRIFTY_SETTINGS: readonly string[] = [
  // The default of development servers reads the search attributes from the database for each request.
  'system.forceSearchAttributesCacheRefreshOnRead=false',
  // Each new worker would poll four partitions of each queue.
  'matching.numTaskqueueReadPartitions=1',
  'matching.numTaskqueueWritePartitions=1',
  // Each second, the server goes through all its metrics, which it would keep for each task queue.
  'metrics.breakdownByTaskQueue=false',
];

/** Starts a development server and registers the search attributes in all its namespaces. */
export async function startTemporalServer(options: TemporalServerOptions): Promise<TemporalServer> {
  const server = await spawnTemporalServer(options);
  try {
    const connection = await server.connectWhenReady(() => connectTo(server.address));
    try {
      for (const namespace of new Set(['default', ...(options.namespaces ?? [])])) {
        await registerSearchAttributes(connection, namespace, options.searchAttributes ?? {});
      }
    } finally {
      await connection.close();
    }
    return server;
  } catch (error) {
    await server.stop();
    throw error;
  }
}

/** Connects to a server of any kind as soon as it answers. */
export function connectToServer(server: ServerProcess, address: string, subject: string): Promise<Connection> {
  return connectWhenReady(server, address, subject, () => connectTo(address));
}

function connectTo(address: string): Promise<Connection> {
  return Connection.connect({ address, connectTimeout: CONNECT_TIMEOUT_MS });
}
