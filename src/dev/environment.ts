import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { isTemporalConfigured, type Config } from '../config/config.ts';
import { omitUndefined } from '../values/omit-undefined.ts';
import type { TemporalConnection } from './connect.ts';
import { isProcessAlive } from './is-alive.ts';
import { loadExtensions, type Extensions } from '../temporal/extensions.ts';
import { explainRefusal } from '../temporal/refusal.ts';

export interface TemporalEnvironment extends TemporalConnection {
  readonly address: string;
  readonly uiAddress?: string;
  /**
   * `given`: set by Temporal's settings. `dev`: run by another process on this machine. `embedded`: run by this
   * process.
   */
  readonly source: 'given' | 'dev' | 'embedded';
  /** Restarts an embedded server whenever it ends, until `close`. Rejects if the server no longer starts. */
  keepRunning?(): Promise<void>;
  /** Closes the connection. If this process started the server, waits for running work and stops the server. */
  close(): Promise<void>;
}

/** Thrown if no Temporal server is available. The message says what to do. */
export class NoServer extends Error {
  override readonly name = 'NoServer';
}

/** The address of an embedded server, for other processes on this machine. */
export interface DevServer {
  readonly address: string;
  readonly uiAddress?: string;
  readonly pid: number;
  /** The names of its environment variables, and its PATH. Older versions record neither. */
  readonly variables?: readonly string[];
  readonly searchPath?: string;
}

/**
 * Returns the running server: the one in `TEMPORAL_ADDRESS` or in a profile of Temporal's configuration, or the
 * embedded server of this data folder. Loads Temporal's client only if a server is found, because loading it is slow.
 * @throws NoServer if the configured server cannot be reached, or refuses the credentials.
 */
export async function findEnvironment(
  config: Config,
  env: NodeJS.ProcessEnv,
): Promise<TemporalEnvironment | undefined> {
  if (isTemporalConfigured(env)) return connectToConfiguredServer(env, await loadExtensions(config));
  const server = await findDevServer(config);
  return server && connectToDevServer(server, await loadExtensions(config));
}

/** Like {@link findEnvironment}, but also prepares a new namespace for its first run. */
export async function findPreparedEnvironment(
  config: Config,
  env: NodeJS.ProcessEnv,
): Promise<TemporalEnvironment | undefined> {
  const found = await findEnvironment(config, env);
  if (found?.source !== 'given') return found;
  try {
    const { prepareSearchAttributes } = await import('../temporal/registration.ts');
    await prepareSearchAttributes(found.connection, found.namespace);
    return found;
  } catch (error) {
    await found.close();
    throw error;
  }
}

async function connectToConfiguredServer(env: NodeJS.ProcessEnv, extensions: Extensions): Promise<TemporalEnvironment> {
  const { DEFAULT_ADDRESS, readTemporalSettings } = await import('../temporal/settings.ts');
  const { connectionOptions, namespace } = readTemporalSettings(env);
  const { address = DEFAULT_ADDRESS } = connectionOptions;
  const { connectToTemporal } = await import('./connect.ts');
  try {
    return { ...(await connectToTemporal(connectionOptions, namespace, extensions)), address, source: 'given' };
  } catch (cause) {
    const { explainTlsRefusal } = await import('../temporal/tls-refusal.ts');
    throw new NoServer(
      explainRefusal(cause, address) ??
        (await explainTlsRefusal(address, connectionOptions.tls)) ??
        `The Temporal server at ${address} does not answer. Check TEMPORAL_ADDRESS, or unset TEMPORAL_ADDRESS to use a server on this machine.`,
      { cause },
    );
  }
}

async function connectToDevServer(
  { address, uiAddress }: DevServer,
  extensions: Extensions,
): Promise<TemporalEnvironment | undefined> {
  const { connectToTemporal } = await import('./connect.ts');
  try {
    return {
      ...(await connectToTemporal({ address }, 'default', extensions)),
      address,
      ...omitUndefined({ uiAddress }),
      source: 'dev',
    };
  } catch {
    // The server's process was killed, and another process has received its ID.
    return undefined;
  }
}

/** Returns whether this data folder has ever had an embedded server. */
export function hasTemporalDatabase(config: Config): boolean {
  return existsSync(getTemporalDatabasePath(config));
}

export function getTemporalDatabasePath(config: Config): string {
  return path.join(config.dataFolder, 'temporal.db');
}

/** Returns the file in which a process publishes the address of its embedded server. */
export function getDevServerFilePath(config: Config): string {
  return path.join(config.dataFolder, 'dev.json');
}

/** Returns the embedded server of this data folder, or undefined if its process is not running. */
export async function findDevServer(config: Config): Promise<DevServer | undefined> {
  try {
    const server = JSON.parse(await readFile(getDevServerFilePath(config), 'utf8')) as DevServer;
    return isProcessAlive(server.pid) ? server : undefined;
  } catch {
    return undefined;
  }
}
