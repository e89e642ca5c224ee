// Never reads the project's files: its configuration names code, and the folder could be anyone's.
import { existsSync } from 'node:fs';
import path from 'node:path';
import { isNoServerConfigured } from '../../config/config.ts';
import { findDataFolder } from '../../config/data-folder.ts';
import { SERVER_FILE_NAME, PROJECT_CONFIG } from '../../files/configuration.ts';
import { isSameFile } from '../../files/same-file.ts';
import { escapeControls, quoteForShell } from '../../values/plain-text.ts';
import {
  findSelectedConfig,
  isConfigSelected,
  isPipelineCommand,
  isProjectCommand,
  selectProject,
} from './select-project.ts';
import { listOverridingVariables, PROJECT_DATA, UNTRUSTED_PROJECT } from './settings.ts';
import { isTrustedProject } from './trusted-projects.ts';

// On the wrong server, these succeed without finding or stopping anything.
const FINDS_NOTHING = [
  'agents',
  'calls',
  'dev',
  'doctor',
  'inbox',
  'ledger',
  'logs',
  'open',
  'pause',
  'paused',
  'report',
  'rules',
  'runs',
  'schedule',
  'standing',
  'status',
  'stop-all',
];

// These are about the project's files, and reach no server.
const ONLY_FOR_FILES = ['check', 'mcp'];

interface EndedCommand {
  readonly words: readonly string[];
  readonly hasFailed: boolean;
}

/** Says that a command has gone to the project, if it may have been meant for the user's shared server. */
export function announceProject(words: readonly string[], env: NodeJS.ProcessEnv): string | undefined {
  if (env['MANDATE_DATA'] || isPipelineCommand(words) || ONLY_FOR_FILES.includes(words[0] ?? '')) return undefined;
  const usual = findDataFolder(env);
  if (!['mandate.db', SERVER_FILE_NAME].some((name) => existsSync(path.join(usual, name)))) return undefined;
  return "Using this folder's project. To reach your other Mandate server, run the command in another folder.";
}

/** Says that a command in a subfolder doesn't reach the project in `parent`, as it would from there. */
export function warnOfParentProject(
  words: readonly string[],
  env: NodeJS.ProcessEnv,
  parent: string,
): string | undefined {
  if (selectProject(words, env, parent) === undefined) return undefined;
  return `Not using the project in ${escapeControls(parent)}. To use it, run the command in that folder.`;
}

/** Says before a pipeline runs that the rules in `folder` won't apply to it. */
export function warnOfUnusedProject(
  words: readonly string[],
  env: NodeJS.ProcessEnv,
  folder: string,
): string | undefined {
  if (!isPipelineCommand(words) || isConfigSelected(env, folder)) return undefined;
  // Another machine's server may well have a copy of this file.
  const isRemote = findSelectedConfig(env, folder) === undefined && !isNoServerConfigured(env);
  return isRemote ? undefined : explainSelection(env, folder);
}

/** Says that the pipeline file among `words` belongs to another project than the selected one. */
export function warnOfOtherProject(words: readonly string[], folder: string): string | undefined {
  const file = isPipelineCommand(words) ? words.find((word) => /^[^=]+\.(?:ya?ml|json)$/i.test(word)) : undefined;
  if (file === undefined) return undefined;
  const other = path.resolve(folder, path.dirname(file), PROJECT_CONFIG);
  if (!existsSync(other) || isSameFile(other, path.join(folder, PROJECT_CONFIG))) return undefined;
  return `Using this folder's mandate.yaml. To use ${escapeControls(other)}, run the command in that folder.`;
}

/** Returns how to select the project in `folder`, if a command that didn't use it was probably meant for it. */
export function findSelectionHint(command: EndedCommand, env: NodeJS.ProcessEnv, folder: string): string | undefined {
  const { words, hasFailed } = command;
  const [name = ''] = words;
  const isAboutOthers = !isProjectCommand(words) || (name === 'dev' && !words.includes('--stop'));
  const findsProjectItself = ONLY_FOR_FILES.includes(name) && !env['MANDATE_CONFIG'];
  if (isAboutOthers || findsProjectItself || words.includes('--json')) return undefined;

  const selectedData = findDataFolder(env);
  // A team's server remembers its own configuration file.
  if ([selectedData, folder].some((each) => existsSync(path.join(each, SERVER_FILE_NAME)))) return undefined;

  const missesConfig = !isConfigSelected(env, folder);
  const missesData = isDataMissed(env, folder);
  const mayMislead = missesData && FINDS_NOTHING.includes(name) && isNoServerConfigured(env);
  return (hasFailed ? missesConfig || missesData : mayMislead) ? explainSelection(env, folder) : undefined;
}

function explainSelection(env: NodeJS.ProcessEnv, folder: string): string {
  const overriding = listOverridingVariables(env);
  const isTrusted = isTrustedProject(folder, env);
  const hasChosenServer = overriding.length > 0 || Boolean(env['MANDATE_DATA'] || env['MANDATE_CONFIG']);
  if (!isTrusted && !hasChosenServer) return UNTRUSTED_PROJECT;

  const dataFolder = path.join(folder, PROJECT_DATA);
  const hasOwnData = isTrusted || existsSync(dataFolder);
  const leavesServer = hasOwnData && !isSameFile(findDataFolder(env), dataFolder);
  const unset = leavesServer && overriding.length > 0 ? `unset ${overriding.join(' ')}; ` : '';
  const data = hasOwnData ? `MANDATE_DATA=${quoteForShell(dataFolder)} ` : '';
  const line = `${unset}export ${data}MANDATE_CONFIG=${quoteForShell(path.join(folder, PROJECT_CONFIG))}`;
  return `The project in this folder isn't selected. To use it, run this line and try again:\n  ${escapeControls(line)}`;
}

function isDataMissed(env: NodeJS.ProcessEnv, folder: string): boolean {
  const dataFolder = path.join(folder, PROJECT_DATA);
  return existsSync(dataFolder) && !isSameFile(findDataFolder(env), dataFolder);
}
