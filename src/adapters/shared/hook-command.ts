import { join } from 'node:path';
import { CODING_CLIENTS, type AgentClient } from '../../contract/coding-clients.ts';
import { HOOK_FOLDER } from '../../judge/hook/folder.ts';
import { formatRefusalAnswer } from '../../judge/hook/message.ts';
import { quoteForShell } from '../../policy/plain-text.ts';

const NOT_SET_UP =
  'The rules of this repository need Mandate, which is not set up for this user. Tell the person who runs you to install Mandate and to run "mandate init".';
const NO_DATA =
  'The data folder of Mandate is gone. Tell the person who runs you to run "mandate init" here, or "mandate uninstall" to remove this hook.';
export const FAILURE = 'Mandate could not judge this call. Tell the person who runs you to run "mandate doctor".';

/** `call` asks about a call of a tool, `event` reports the end of a turn or a session. */
export type HookKind = 'call' | 'event';

export function createHookCommand(
  dataFolder: string,
  client: AgentClient,
  kind: HookKind,
  platform = process.platform,
): string {
  const { program, script } = getHookProgram(dataFolder, platform);
  // Double quotes and slashes work in each shell of Windows.
  const path = platform === 'win32' ? `"${script}"` : quoteForShell(script);
  const command = `${program} ${path} ${client}`;
  if (kind === 'event') return `${command} event`;
  return CODING_CLIENTS[client].answers.ignoresFailure && platform !== 'win32'
    ? `${command} || ${printRefusal(client, FAILURE)}`
    : command;
}

export function printRefusal(client: AgentClient, reason: string): string {
  return `printf %s ${quoteForShell(formatRefusalAnswer(client, reason))}`;
}

/** Windows may have no POSIX shell, so its hooks run the Node program instead of the script. */
export function getHookProgram(
  dataFolder: string,
  platform: NodeJS.Platform,
): { readonly program: string; readonly script: string } {
  const folder = join(dataFolder, HOOK_FOLDER);
  return platform === 'win32'
    ? { program: 'node', script: `${folder.replaceAll('\\', '/')}/hook.cjs` }
    : { program: 'sh', script: `${folder}/hook.sh` };
}

/** The file below the home folder that names the user's data folder. Agents in a run do not get MANDATE_DATA. */
export const DATA_FOLDER_FILE = '.config/mandate/data-folder';

/** The user whose personal hook is in a file of the project. */
export interface HookOwner {
  readonly home: string;
  readonly dataFolder: string;
}

/**
 * Returns the command of a hook in the project's settings, which can be committed. It finds the data folder of the user
 * who runs it. For users without Mandate, a hook of the team refuses calls, and a personal one does nothing.
 */
export function createProjectHookCommand(client: AgentClient, kind: HookKind, owner?: HookOwner): string {
  const own = owner === undefined ? '' : `${quoteForShell(owner.dataFolder)} `;
  const folders = `${own}"$MANDATE_DATA" "$named" "\${XDG_DATA_HOME:-$HOME/.local/share}/mandate" "$HOME/Library/Application Support/mandate"`;
  const loop = `read -r named 2>/dev/null <"$HOME/${DATA_FOLDER_FILE}"; for data in ${folders}; do`;
  const run = `[ -n "$data" ] && [ -r "$data/${HOOK_FOLDER}/hook.sh" ] && exec sh "$data/${HOOK_FOLDER}/hook.sh" ${client}`;
  if (kind === 'event') return `${loop} ${run} event; done; exit 0`;
  const isOtherUser = owner === undefined ? '' : `[ "$HOME" != ${quoteForShell(owner.home)} ] || `;
  return `${loop} ${run}; done; [ -S "$MANDATE_RUN_SOCKET" ] || ${isOtherUser}${printRefusal(client, owner === undefined ? NOT_SET_UP : NO_DATA)}`;
}

/** Returns a command that does nothing if the client reads another file with the hook. The shell expands `file`. */
export function yieldToHookIn(file: string, command: string): string {
  return `grep -qs /${HOOK_FOLDER}/hook "${file}" && exit 0; ${command}`;
}
