import { existsSync, realpathSync } from 'node:fs';
import path from 'node:path';
import { isNoServerConfigured } from '../../config/config.ts';
import { findDataFolder } from '../../config/data-folder.ts';
import { SERVER_FILE_NAME } from '../../config/server-file.ts';
import { expandHome } from '../../files/home.ts';
import { escapeControls, quoteForShell } from '../../values/plain-text.ts';
import { listOverridingVariables, PROJECT_DATA } from './settings.ts';

// On the wrong server, these succeed without finding or stopping anything in the project.
const FINDS_NOTHING = [
  'agents',
  'calls',
  'dev',
  'doctor',
  'inbox',
  'ledger',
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

interface EndedCommand {
  readonly words: readonly string[];
  readonly hasFailed: boolean;
}

/**
 * Returns how to select the project in `folder`, if the command was probably meant for it. Never reads the project's
 * files: its configuration names code, and the folder could be anyone's.
 */
export function findSelectionHint(command: EndedCommand, env: NodeJS.ProcessEnv, folder: string): string | undefined {
  const { words, hasFailed } = command;
  const [name = ''] = words;
  const createsSomething = name === 'new' || name === 'start' || (name === 'dev' && !words.includes('--stop'));
  const findsProjectItself = (name === 'check' || (name === 'mcp' && words[1] === 'pin')) && !env['MANDATE_CONFIG'];
  if (createsSomething || findsProjectItself || words.includes('--json')) return undefined;

  const selectedData = findDataFolder(env);
  // A team's server remembers its own configuration file.
  if ([selectedData, folder].some((each) => existsSync(path.join(each, SERVER_FILE_NAME)))) return undefined;

  const configFile = path.join(folder, 'mandate.yaml');
  const dataFolder = path.join(folder, PROJECT_DATA);
  const hasOwnServer = existsSync(dataFolder);
  const missesConfig = !isSameFile(path.resolve(folder, expandHome(env['MANDATE_CONFIG'] ?? '')), configFile);
  const missesData = hasOwnServer && !isSameFile(selectedData, dataFolder);
  const mayMislead = missesData && FINDS_NOTHING.includes(name) && isNoServerConfigured(env);
  if (!(hasFailed ? missesConfig || missesData : mayMislead)) return undefined;

  const overriding = missesData ? listOverridingVariables(env) : [];
  const unset = overriding.length === 0 ? '' : `unset ${overriding.join(' ')}; `;
  const data = hasOwnServer ? `MANDATE_DATA=${quoteForShell(dataFolder)} ` : '';
  const line = `${unset}export ${data}MANDATE_CONFIG=${quoteForShell(configFile)}`;
  return `The project in this folder isn't selected. To use it, run this line and try again:\n  ${escapeControls(line)}`;
}

function isSameFile(selected: string, own: string): boolean {
  return [selected, own].every((each) => existsSync(each)) && realpathSync(selected) === realpathSync(own);
}
