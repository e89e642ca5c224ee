import { existsSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { CODE_FOLDER } from '../../code-folder.ts';
import { removeCredentialsOfOtherRoles, type Config } from '../../config/config.ts';
import { takeCredentials } from '../../config/kinds.ts';
import { PROJECT_CONFIG } from '../../files/configuration.ts';
import { escapeControls, quoteForShell } from '../../values/plain-text.ts';
import { usageError } from '../errors.ts';

export const PROJECT_DATA = '.mandate-data';
export const PROJECT_CLI = `MANDATE_DATA=${PROJECT_DATA} mandate`;
export const UNTRUSTED_PROJECT =
  "This folder's mandate.yaml isn't used, because it could run code and send your keys elsewhere. If you trust it, run: mandate trust";

// These belong to another installation of Mandate, or to another Temporal server.
const OTHER_SERVER = /^(?:TEMPORAL_(?!CLI_PATH$).*|MANDATE_(?:URL|TOKEN|AGENT_KEY)(?:_FILE)?)$/;
const DATABASE = ['DATABASE_URL', 'DATABASE_URL_FILE'];
const NEEDED_BY_APPLICATION = [...DATABASE, 'MANDATE_PAYLOAD_KEYS', 'MANDATE_PAYLOAD_KEYS_FILE'];

/**
 * Points `env` at the configuration and the data in a project's folder. Returns a copy that still has `DATABASE_URL`,
 * which is probably the application's own database.
 */
export function enterProject(env: NodeJS.ProcessEnv, folder: string): NodeJS.ProcessEnv {
  const configFile = requireProjectConfig(folder);
  for (const name of Object.keys(env)) if (OTHER_SERVER.test(name)) delete env[name];
  env['MANDATE_CONFIG'] = configFile;
  env['MANDATE_DATA'] = path.join(folder, PROJECT_DATA);

  const withDatabase = { ...env };
  for (const name of DATABASE) delete env[name];
  // A person reads this terminal.
  env['MANDATE_LOG'] ||= 'text';
  return withDatabase;
}

export function requireProjectConfig(folder: string): string {
  const configFile = path.join(folder, PROJECT_CONFIG);
  if (existsSync(configFile)) return configFile;
  throw usageError("This folder isn't a project, because it has no mandate.yaml.", {
    hint: 'Create a project with: mandate new NAME --template mcp',
  });
}

export function isProjectServer({ dataFolder }: Config): boolean {
  return path.basename(dataFolder) === PROJECT_DATA;
}

/** Returns the variables in `env` that would keep a command from reaching a project's server. */
export function listOverridingVariables(env: NodeJS.ProcessEnv): string[] {
  return Object.keys(env).filter((name) => OTHER_SERVER.test(name) || DATABASE.includes(name));
}

/** Returns the line that points another terminal at a running project. */
export function formatProjectExports({ dataFolder, configFile = '' }: Config, address: string): string {
  return `export MANDATE_DATA=${quoteForShell(dataFolder)} MANDATE_CONFIG=${quoteForShell(configFile)} TEMPORAL_ADDRESS=${address}`;
}

/** A project asks for decisions in its terminal, and routine log lines such as sign-ins would land in the prompt. */
export function withQuietLog(config: Config): Config {
  return { ...config, log: { ...config.log, level: config.log.level ?? 'WARN' } };
}

/** Returns the environment of the user's worker and client. An agent must not hold the credentials for its actions. */
export function toApplicationEnv(
  projectEnv: NodeJS.ProcessEnv,
  address: string,
  credentials: readonly string[],
): NodeJS.ProcessEnv {
  const env: NodeJS.ProcessEnv = {
    ...projectEnv,
    TEMPORAL_ADDRESS: address,
    TEMPORAL_NAMESPACE: 'default',
    TEMPORAL_CONFIG_FILE: fileURLToPath(new URL('cli/project/temporal.toml', CODE_FOLDER)),
  };
  takeCredentials(env, credentials);
  removeCredentialsOfOtherRoles(env, []);
  for (const name of NEEDED_BY_APPLICATION) if (name in projectEnv) env[name] = projectEnv[name];
  return env;
}

/** Names the variables that the user has set, but that their worker and client don't get. */
export function describeWithheld(projectEnv: NodeJS.ProcessEnv, applicationEnv: NodeJS.ProcessEnv): string | undefined {
  const names = Object.keys(projectEnv).filter((name) => projectEnv[name] && !(name in applicationEnv));
  if (names.length === 0) return undefined;
  return `Withheld from your worker and client, so that agents can't act without Mandate: ${escapeControls(names.sort().join(', '))}. If your code needs a value, set it under another name.`;
}
