// The project's configuration and its data folder are only ever selected together. Otherwise, a command could start the
// user's shared server with one project's rules, or a project's server without them.
import { existsSync } from 'node:fs';
import path from 'node:path';
import { isNoServerConfigured } from '../../config/config.ts';
import { findDataFolder } from '../../config/data-folder.ts';
import { findHookedProject } from '../../config/hooked-projects.ts';
import { findServerConfig, readServerFile } from '../../config/server-file.ts';
import { SERVER_FILE_NAME, PROJECT_CONFIG } from '../../files/configuration.ts';
import { expandHome } from '../../files/home.ts';
import { HOOK_FOLDER } from '../../files/hook/folder.ts';
import { isSameFile } from '../../files/same-file.ts';
import { listParents } from '../../judge/project.ts';
import { readInstallation } from '../agent/setup/installation.ts';
import { PROJECT_DATA } from './settings.ts';
import { isTrustedProject } from './trusted-projects.ts';

// These serve coding agents and applications, or are a deployment's processes. `start` looks for the file itself.
const NOT_FOR_PROJECTS = new Set(
  'completion do health help hook init judge keys mcp migrate new serve start trust uninstall worker'.split(' '),
);

/** Returns whether a command can only be about a pipeline, and never about coding agents. */
export function isPipelineCommand([name = '']: readonly string[]): boolean {
  return ['plan', 'run', 'schedule'].includes(name);
}

export function isProjectCommand([name = '', second]: readonly string[]): boolean {
  return !NOT_FOR_PROJECTS.has(name) || (name === 'mcp' && second === 'pin');
}

/** Returns the variables that point a command at the project in `folder`, or undefined if it must not use it. */
export function selectProject(
  words: readonly string[],
  env: NodeJS.ProcessEnv,
  folder: string,
): { readonly MANDATE_CONFIG: string; readonly MANDATE_DATA: string } | undefined {
  if (!isProjectCommand(words) || !isTrustedProject(folder, env)) return undefined;
  const own = { MANDATE_CONFIG: path.join(folder, PROJECT_CONFIG), MANDATE_DATA: path.join(folder, PROJECT_DATA) };
  const dataFolder = findDataFolder(env);
  if (env['MANDATE_CONFIG'] || env['DATABASE_URL'] || env['DATABASE_URL_FILE'] || !isNoServerConfigured(env))
    return undefined;
  if (env['MANDATE_DATA']) return dataFolder === own.MANDATE_DATA ? own : undefined;
  // After `mandate start`, the project is the team's server.
  if (isConfigSelected(env, folder)) return undefined;
  // Where coding agents work, `approve` and `stop-all` must reach them, and their own commands must load no code.
  return isPipelineCommand(words) || !hasCodingAgents(folder, dataFolder) ? own : undefined;
}

function hasCodingAgents(folder: string, dataFolder: string): boolean {
  if (findHookedProject(folder, path.join(dataFolder, HOOK_FOLDER)) !== undefined) return true;
  const { projects } = readInstallation(dataFolder);
  return [...listParents(folder)].some((each) => projects.includes(each));
}

export function isConfigSelected(env: NodeJS.ProcessEnv, folder: string): boolean {
  const selected = findSelectedConfig(env, folder);
  return selected !== undefined && isSameFile(selected, path.join(folder, PROJECT_CONFIG));
}

/** Returns the configuration file that `env` selects. A team's server remembers its own. */
export function findSelectedConfig(env: NodeJS.ProcessEnv, folder: string): string | undefined {
  const dataFolder = findDataFolder(env);
  if (!existsSync(path.join(dataFolder, SERVER_FILE_NAME)))
    return env['MANDATE_CONFIG'] ? path.resolve(folder, expandHome(env['MANDATE_CONFIG'])) : undefined;
  try {
    return findServerConfig(dataFolder, readServerFile(dataFolder) ?? {});
  } catch {
    // A command that uses this server reports its damaged file.
    return undefined;
  }
}
