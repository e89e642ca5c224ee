import { isTemporalConfigured, readConfig, type Config } from '../../config/config.ts';
import { readUsableConfig } from '../../config/usable-config.ts';
import { describeDatabase } from '../../store/database/postgresql-url.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { printToStderr } from '../output.ts';
import { hasAccessToWorkersStore } from './store.ts';

/**
 * Reads the configuration for a command that stops, pauses, cancels or revokes, and only warns about invalid settings.
 * The command must pass the result to everything that would otherwise read the configuration again.
 */
export async function readConfigToStop(
  describeTarget: (config: Config) => string | Promise<string> = describeInstallation,
): Promise<Config> {
  const { config, problems } = readUsableConfig(process.env);
  if (problems.length === 0) return config;
  const lines = [
    'Warning: ignoring invalid settings. Other commands will fail until you fix them.',
    ...problems.flatMap((problem) => problem.split('\n')).map((line) => `  ${line}`),
    `This command applies to ${await describeTarget(config)}`,
  ];
  printToStderr(lines.map(escapeControls).join('\n'));
  return config;
}

const STOPPING_ORDERS: ReadonlySet<string> = new Set(['pause', 'revoke', 'delete']);

/** For commands that share their code with their opposite, such as `pause` and `resume`. */
export async function readConfigForOrder(order: string): Promise<Config> {
  return STOPPING_ORDERS.has(order) ? readConfigToStop() : readConfig(process.env);
}

export function describeDataFolder({ dataFolder }: Config): string {
  return `the data folder ${dataFolder}`;
}

/** For commands that change the database itself, even if a Temporal server is configured. */
export function describeStore(config: Config): string {
  if (config.url !== undefined) {
    // The rest of the URL may contain a password.
    const { origin, pathname } = new URL(config.url);
    return `the server at ${origin}${pathname}`;
  }
  return config.databaseUrl === undefined ? describeDataFolder(config) : describeDatabase(config.databaseUrl);
}

async function describeInstallation(config: Config): Promise<string> {
  if (config.url !== undefined || !isTemporalConfigured(process.env)) return describeStore(config);
  const temporal = await describeTemporal();
  return hasAccessToWorkersStore(config) ? `${describeStore(config)} and ${temporal}` : temporal;
}

async function describeTemporal(): Promise<string> {
  const { DEFAULT_ADDRESS, readTemporalSettings } = await import('../../temporal/settings.ts');
  try {
    const { connectionOptions, namespace = 'default' } = readTemporalSettings(process.env);
    return `the Temporal namespace ${namespace} at ${connectionOptions.address ?? DEFAULT_ADDRESS}`;
  } catch {
    // A stop in the database works without Temporal.
    return 'a Temporal server whose settings are invalid';
  }
}
