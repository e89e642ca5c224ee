import { rm } from 'node:fs/promises';
import path from 'node:path';
import { removePersonalToken, type Config } from '../config/config.ts';
import { prepareDataFolder } from '../config/data-folder.ts';
import { SEARCH_ATTRIBUTES } from '../contract/ids.ts';
import { omitUndefined } from '../values/omit-undefined.ts';
import { replaceFile } from '../files/replace-file.ts';
import { requireChannelSettings, ROLES } from '../worker/required-settings.ts';
import {
  getDevServerFilePath,
  findEnvironment,
  findPreparedEnvironment,
  getTemporalDatabasePath,
  type DevServer,
  type TemporalEnvironment,
} from './environment.ts';
import { reserveStablePorts } from './stable-ports.ts';
import { withFileLock } from './lock.ts';
import { getCacheFolder } from '../config/cache-folder.ts';
import { restartWhenEnded } from './restart-temporal.ts';
import { ensureTemporal } from './temporal-binary.ts';
import { spawnTemporalServer } from './temporal-server.ts';

interface EnvironmentOptions {
  readonly config: Config;
  readonly env: NodeJS.ProcessEnv;
  /** Receives one line at a time, for standard error. */
  readonly onProgress: (line: string) => void;
}

/**
 * Connects to the server that {@link findEnvironment} finds. Without one, starts an embedded server with
 * its store and the workers of all roles, which end with this process.
 * @throws NoServer if the configured server cannot be reached.
 */
export async function openEnvironment(options: EnvironmentOptions): Promise<TemporalEnvironment> {
  const { config, env, onProgress } = options;
  const found = await findPreparedEnvironment(config, env);
  if (found !== undefined) return found;
  requireChannelSettings(ROLES, config);
  await prepareDataFolder(config.dataFolder, onProgress);
  const reportWaitForServer = (seconds: number): void => {
    if (seconds > 0) onProgress(`Waiting for another process that is starting the Temporal server: ${seconds} s`);
  };
  return withFileLock(
    path.join(config.dataFolder, 'dev.lock'),
    { onWait: reportWaitForServer },
    // Another process may have started a server while this process waited for the lock.
    async () => (await findEnvironment(config, env)) ?? startEmbedded(options),
  );
}

async function startEmbedded({ config: given, env, onProgress }: EnvironmentOptions): Promise<TemporalEnvironment> {
  // The embedded server accepts connections only from this machine.
  const config = { ...given, trustNamespace: given.trustNamespace ?? true };
  const serverEnv = { ...env };
  removePersonalToken(serverEnv);
  const binary = await ensureTemporal({ env, cacheFolder: getCacheFolder(env), onProgress });
  const { temporal: port, pages: uiPort } = await reserveStablePorts(config.dataFolder, ['temporal', 'pages']);
  const server = await spawnTemporalServer({
    binary: binary.path,
    port,
    uiPort,
    dataFile: getTemporalDatabasePath(config),
    searchAttributes: SEARCH_ATTRIBUTES,
    // Temporal refuses to start with values that other programs accept, such as OTEL_TRACES_EXPORTER=console.
    env: Object.fromEntries(Object.entries(serverEnv).filter(([name]) => !name.startsWith('OTEL_'))),
  });
  const { address, uiAddress } = server;
  let closeWorkers = (): Promise<void> => Promise.resolve();
  try {
    // Imported here, so that the modules load while the server starts.
    const { startEmbeddedWorkers } = await import('./embedded-workers.ts');
    const workers = await startEmbeddedWorkers(server, config);
    closeWorkers = () => workers.close();
    const { serverVersion } = await workers.connection.workflowService.getSystemInfo({});
    onProgress(
      `Temporal ${serverVersion} (${binary.source}) runs at ${address}, with its data in ${config.dataFolder}`,
    );
    onProgress(
      config.trustNamespace
        ? 'Decisions on this server need no proof of identity, so every program on this machine can decide under any name. To require proofs, set MANDATE_TRUST_NAMESPACE=no.'
        : 'Decisions on this server need a proof of identity, such as a personal token, because MANDATE_TRUST_NAMESPACE=no is set. Create a token with: mandate tokens create PERSON',
    );
    const serverInfo = omitUndefined({ address, uiAddress, pid: process.pid });
    saveDevServer(config, {
      ...serverInfo,
      variables: Object.keys(serverEnv).filter((name) => serverEnv[name] !== ''),
      searchPath: serverEnv['PATH'] ?? '',
    });
    return {
      ...workers,
      ...serverInfo,
      source: 'embedded',
      keepRunning: () => restartWhenEnded(server, { check: () => checkServer(address), onProgress }),
      async close() {
        await rm(getDevServerFilePath(config), { force: true });
        await workers.close();
        await server.stop();
      },
    };
  } catch (error) {
    // Running workers or a running server would keep this process alive.
    await closeWorkers().catch(() => undefined);
    await server.stop();
    throw error;
  }
}

/** Uses a new connection, because the workers' connection retries a failed call for a long time. */
async function checkServer(address: string): Promise<void> {
  const { NativeConnection } = await import('@temporalio/worker');
  await (await NativeConnection.connect({ address })).close();
}

function saveDevServer(config: Config, server: DevServer): void {
  replaceFile(getDevServerFilePath(config), JSON.stringify(server));
}
