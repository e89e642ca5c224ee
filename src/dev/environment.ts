import { existsSync } from 'node:fs';
import { readFile, rm } from 'node:fs/promises';
import path from 'node:path';
import { isTemporalConfigured, type Config } from '../config/config.ts';
import { omitUndefined } from '../values/omit-undefined.ts';
import type { TemporalConnection } from './connect.ts';
import { isProcessAlive, readPidNamespace } from './is-alive.ts';
import type { FileLock } from './lock.ts';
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
  /** Set if workers run in this process. They have installed Temporal's runtime. */
  readonly hasWorkers?: true;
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
  readonly pidNamespace?: string;
  /** Says that the folder's lock, and not the process ID, tells whether the server still runs. */
  readonly holdsLock: boolean;
  /** The names of its environment variables. */
  readonly variables: readonly string[];
}

/**
 * Returns the running server: the one in `TEMPORAL_ADDRESS` or in a profile of Temporal's configuration, or the
 * embedded server of this data folder. Loads Temporal's client only if a server is found, because loading it is slow.
 * @throws NoServer if the configured server or that of `mandate start` cannot be reached, or refuses the credentials.
 */
export async function findEnvironment(
  config: Config,
  env: NodeJS.ProcessEnv,
): Promise<TemporalEnvironment | undefined> {
  if (isTemporalConfigured(env)) return connectToConfiguredServer(config, env);
  const server = await findDevServer(config);
  const found = server && (await connectToDevServer(server, await loadExtensions(config)));
  if (found !== undefined || config.mode.startsOnDemand) return found;
  throw new NoServer(
    (await isFolderClaimed(config))
      ? `The server in ${config.dataFolder} isn't responding. If it's starting, try again. If it runs in a container, run this command in that container.`
      : `The server in ${config.dataFolder} isn't running. Start its service, or run: ${config.mode.startCommand}`,
  );
}

/** Like {@link findEnvironment}, but also prepares a new namespace for its first run. */
export async function findPreparedEnvironment(
  config: Config,
  env: NodeJS.ProcessEnv,
): Promise<TemporalEnvironment | undefined> {
  return isTemporalConfigured(env) ? connectPrepared(config, env) : findEnvironment(config, env);
}

/** Connects to the configured server, and prepares its namespace. */
export async function connectPrepared(config: Config, env: NodeJS.ProcessEnv): Promise<TemporalEnvironment> {
  const found = await connectToConfiguredServer(config, env);
  try {
    const { prepareSearchAttributes } = await import('../temporal/registration.ts');
    await prepareSearchAttributes(found.connection, found.namespace);
    return found;
  } catch (error) {
    await found.close();
    throw error;
  }
}

async function connectToConfiguredServer(config: Config, env: NodeJS.ProcessEnv): Promise<TemporalEnvironment> {
  const extensions = await loadExtensions(config);
  const { DEFAULT_ADDRESS, readTemporalSettings } = await import('../temporal/settings.ts');
  const { connectionOptions, namespace } = readTemporalSettings(env);
  const { address = DEFAULT_ADDRESS } = connectionOptions;
  const { connectToTemporal } = await import('./connect.ts');
  try {
    return { ...(await connectToTemporal(connectionOptions, namespace, extensions)), address, source: 'given' };
  } catch (cause) {
    const { explainTlsRefusal } = await import('../temporal/tls-refusal.ts');
    const orLocal = config.mode.startsOnDemand ? ', or unset TEMPORAL_ADDRESS to use a server on this machine' : '';
    throw new NoServer(
      explainRefusal(cause, address) ??
        (await explainTlsRefusal(address, connectionOptions.tls)) ??
        `The Temporal server at ${address} isn't responding. Check TEMPORAL_ADDRESS${orLocal}.`,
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
    // The server runs in another container, or is restarting Temporal.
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
  const server = await readDevServer(config);
  if (server === undefined) return undefined;
  // The lock and Temporal outlive a killed process for a moment, which is long enough to connect.
  if (server.pidNamespace === readPidNamespace() && !isProcessAlive(server.pid)) return undefined;
  return (await isFolderClaimed(config)) ? server : undefined;
}

/**
 * Makes this process the only one that may run a server on the data folder. Returns undefined if another one is.
 * @throws NoServer if a server runs there without the lock.
 */
export async function claimFolder(config: Config): Promise<FileLock | undefined> {
  const file = getDevServerFilePath(config);
  const server = await readDevServer(config);
  if (server !== undefined && !server.holdsLock && isProcessAlive(server.pid))
    throw new NoServer(
      `Process ${server.pid} is using ${config.dataFolder}. Stop it, or delete ${file} if that process isn't Mandate.`,
    );
  const lock = await (await import('./lock.ts')).tryFileLock(getLockPath(config));
  // A killed server leaves its address behind, and would now seem to be running.
  if (lock !== undefined) await rm(file, { force: true });
  return lock;
}

export async function isFolderClaimed(config: Config): Promise<boolean> {
  return (await import('./lock.ts')).isFileLocked(getLockPath(config));
}

/** Returns whether the data folder's server should always be running, but isn't. */
export async function isServiceStopped(config: Config): Promise<boolean> {
  return config.url === undefined && !config.mode.startsOnDemand && !(await isFolderClaimed(config));
}

function getLockPath({ dataFolder }: Config): string {
  return path.join(dataFolder, 'dev.lock');
}

async function readDevServer(config: Config): Promise<DevServer | undefined> {
  try {
    return JSON.parse(await readFile(getDevServerFilePath(config), 'utf8')) as DevServer;
  } catch {
    return undefined;
  }
}
