import { existsSync } from 'node:fs';
import path from 'node:path';
import { getDraftKeyPath } from '../../activities/dispatch/draft-key-file.ts';
import { HOOK_FOLDER } from '../../files/hook/folder.ts';
import { parseAddress, type Address } from '../../config/address.ts';
import { isTemporalConfigured, readConfig, type Config } from '../../config/config.ts';
import { BadConfiguration } from '../../config/configuration-errors.ts';
import { findDataFolder } from '../../config/data-folder.ts';
import { PageSettings } from '../../config/page.ts';
import { PAYLOAD_KEY_FILE } from '../../config/payload-key-file.ts';
import {
  findServerConfig,
  getServerConfigPath,
  readServerFile,
  requireServerUser,
  type ServerFile,
} from '../../config/server-file.ts';
import { KnownId } from '../../contract/approval/principal.ts';
import { findDevServer } from '../../dev/environment.ts';
import { expandHome } from '../../files/home.ts';
import { isSameFile } from '../../files/same-file.ts';
import { quoteInvalidValue } from '../../values/plain-text.ts';
import { listOwnRoles, requireChannelSettings } from '../../worker/required-settings.ts';
import { parseOptionValue } from '../approval/people.ts';
import { CommandError, usageError } from '../errors.ts';
import { DATABASE, TEMPORAL_DATABASE } from '../operations/manifest.ts';
import { UNTRUSTED_PROJECT } from '../project/settings.ts';
import { PROJECT_CONFIG } from '../../files/configuration.ts';
import { isTrustedProject } from '../project/trusted-projects.ts';
import { findRunningPageServer } from '../setup/running-server.ts';
import { parseListenOption } from '../setup/serve.ts';

export interface ServerStartOptions {
  readonly url?: string;
  readonly operator?: string;
  readonly listen?: string;
  readonly temporalPort?: string;
  readonly adopt?: boolean;
  readonly backup: boolean;
  readonly json?: boolean;
}

export interface StartPlan {
  readonly options: ServerStartOptions;
  readonly config: Config;
  /** What the folder has remembered, with the changes of this start. */
  readonly server: ServerFile;
  readonly address: Address;
  readonly temporalPort: number | undefined;
}

const EXAMPLE_URL = 'https://mandate.example.org';
const OTHER_TEMPORAL =
  'This server uses its embedded Temporal, and switching to another one would cancel its open requests. Unset TEMPORAL_ADDRESS, or move the server with "mandate backup" and "mandate restore", as docs/operations/deploy.md describes.';
const SIGNS_OF_USE = [DATABASE, TEMPORAL_DATABASE, path.join(HOOK_FOLDER, 'hook.cjs')];

/** Checks the options, the settings and the data folder, without changing anything. */
export async function planStart(options: ServerStartOptions, env: NodeJS.ProcessEnv): Promise<StartPlan> {
  const address = chooseAddress(options.listen, env['PORT']);
  const temporalPort =
    options.temporalPort === undefined ? undefined : parseTemporalPort(options.temporalPort, address);
  const givenUrl = options.url === undefined ? undefined : parseUrl(options.url);
  if (options.operator !== undefined) parseOptionValue(KnownId, '--operator', options.operator);

  const dataFolder = findDataFolder(env);
  requireServerUser(dataFolder);
  const saved = readServerFile(dataFolder);
  const named = env['MANDATE_CONFIG'] || (saved === undefined ? findProjectFile(dataFolder, env) : saved.configFile);
  const configFile = chooseConfigFile(dataFolder, named);
  const defaultUrl =
    givenUrl ??
    saved?.url ??
    readConfig({ ...env, MANDATE_PAYLOAD_KEYS: '', MANDATE_CONFIG: findServerConfig(dataFolder, { configFile }) }).page
      .url;
  if (defaultUrl === undefined) {
    throw usageError('The first start needs the URL at which your team will reach the server.', {
      field: 'url',
      hint: `For example: mandate start --url ${EXAMPLE_URL} --operator ada. For a server of your own, run: mandate dev`,
    });
  }
  const config = readConfig(env, undefined, { ...saved, url: defaultUrl, configFile });
  const { url = defaultUrl } = config.page;
  if (givenUrl !== undefined && givenUrl !== url)
    throw usageError(`--url is ${givenUrl}, but page.url in ${config.configFile} is ${url}. Remove one of them.`);

  requireChannelSettings(listOwnRoles(config), config);
  requireLastingKey(config);
  if (saved?.temporal === 'embedded' && isTemporalConfigured(env)) throw new BadConfiguration(OTHER_TEMPORAL);
  if (saved === undefined) await requireAdoptable(config, options);
  // A server that has lost its server file must keep encrypting, whereas an upgrade may wait for the user's workers.
  const known = saved ?? (existsSync(path.join(dataFolder, PAYLOAD_KEY_FILE)) ? { hasPayloadKeyFile: true } : {});
  return { options, config, address, temporalPort, server: { ...known, url, configFile } };
}

function chooseAddress(listen: string | undefined, port: string | undefined): Address {
  if (listen !== undefined || !port) return parseListenOption(listen ?? '127.0.0.1:8320');
  const address = parseAddress(`0.0.0.0:${port}`);
  if (address !== undefined) return address;
  throw new BadConfiguration(`PORT ${quoteInvalidValue(port)} is invalid: use a port number, such as 8320.`);
}

function parseTemporalPort(given: string, webAddress: Address): number {
  const port = parseAddress(`127.0.0.1:${given}`)?.port ?? 0;
  if (port >= 1024 && port !== webAddress.port) return port;
  const message = `--temporal-port ${quoteInvalidValue(given)} is invalid: use a port from 1024 to 65535, other than the web UI's.`;
  throw usageError(message, { field: 'temporalPort', given });
}

function parseUrl(given: string): string {
  const url = PageSettings.safeParse({ url: URL.canParse(given) ? new URL(given).href : given }).data?.url;
  if (url !== undefined) return url;
  const message = `--url ${quoteInvalidValue(given)} is invalid: use a full URL without a path, such as ${EXAMPLE_URL}.`;
  throw usageError(message, { field: 'url', given });
}

/** A server keeps the file of its first start, so it must not begin without the one that its operator expects. */
function findProjectFile(dataFolder: string, env: NodeJS.ProcessEnv): string | undefined {
  const file = path.resolve(PROJECT_CONFIG);
  if (!existsSync(file) || isSameFile(getServerConfigPath(dataFolder), file)) return undefined;
  if (isTrustedProject(path.dirname(file), env)) return file;
  throw usageError(UNTRUSTED_PROJECT, { hint: 'To start a server without it, run this command in another folder.' });
}

/** Returns undefined for the file in the data folder. Throws if a file there would silently be ignored. */
function chooseConfigFile(dataFolder: string, named: string | undefined): string | undefined {
  const own = getServerConfigPath(dataFolder);
  const chosen = named === undefined ? own : path.resolve(expandHome(named));
  const ignored = [own, own.replace(/yaml$/, 'yml')].find((file) => file !== chosen && existsSync(file));
  if (ignored !== undefined) {
    throw new BadConfiguration(
      `${ignored} would be ignored, because this server reads ${chosen}. Move the settings there, or set MANDATE_CONFIG to the file that you mean.`,
    );
  }
  return named === undefined || (chosen === own && existsSync(own)) ? undefined : chosen;
}

/** In a container without a volume, a generated key would be lost at each start, along with the actions it signed. */
function requireLastingKey({ databaseUrl, draftKeys, dataFolder }: Config): void {
  if (databaseUrl === undefined || draftKeys !== undefined || existsSync(getDraftKeyPath(dataFolder))) return;
  throw new BadConfiguration(
    'With DATABASE_URL, the server needs MANDATE_DRAFT_KEYS, which signs approved actions and must last as long as the database. Create a value with: echo first:$(openssl rand -hex 32)',
  );
}

async function requireAdoptable(config: Config, { adopt = false }: ServerStartOptions): Promise<void> {
  const { dataFolder } = config;
  if (!adopt && SIGNS_OF_USE.some((name) => existsSync(path.join(dataFolder, name)))) {
    throw usageError(`${dataFolder} has data from another Mandate installation, so nothing was started.`, {
      hint: 'Set MANDATE_DATA to a new folder, or add --adopt to turn this one into a team server. Its operators would keep their rights, and local hooks, tasks and "mandate dev" could no longer use it.',
    });
  }
  if (((await findDevServer(config)) ?? (await findRunningPageServer(dataFolder))) === undefined) return;
  throw new CommandError('AlreadyRunning', `A local server is running in ${dataFolder}, so nothing was started.`, {
    hint: 'Stop it with: mandate dev --stop',
  });
}
