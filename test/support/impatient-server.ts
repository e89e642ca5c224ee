import { spawnProcessEndingWithParent } from '../../src/dev/temporal-process.ts';
import { connectToServer } from './temporal-server.ts';
import { findFreePorts } from '../../src/dev/temporal-server.ts';
import { registerSearchAttributes } from '../../src/temporal/registration.ts';
import { SEARCH_ATTRIBUTES } from '../../src/contract/ids.ts';

export interface OwnServer {
  readonly address: string;
  stop(): Promise<void>;
}

/** Starts a development server that asks workflows to continue as new after `events` events instead of thousands. */
export function startImpatientServer(binary: string, events: number): Promise<OwnServer> {
  return startServerWith(binary, `limit.historyCount.suggestContinueAsNew=${events}`);
}

/** Starts a separate development server with settings of its dynamic configuration. */
export async function startServerWith(binary: string, ...settings: string[]): Promise<OwnServer> {
  const [port = 0] = await findFreePorts(1);
  const address = `127.0.0.1:${port}`;
  const args = ['server', 'start-dev', '--headless', '--ip', '127.0.0.1', '--port', String(port)];
  for (const setting of settings) args.push('--dynamic-config-value', setting);
  const server = await spawnProcessEndingWithParent(binary, args);
  const connection = await connectToServer(server, address, `The server with ${settings.join(', ')}`);
  await registerSearchAttributes(connection, 'default', SEARCH_ATTRIBUTES);
  await connection.close();
  return { address, stop: () => server.stop() };
}
