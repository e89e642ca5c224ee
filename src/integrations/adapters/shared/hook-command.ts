import { join } from 'node:path';
import type { AgentClient } from '../../../contract/coding-clients.ts';
import { HOOK_FOLDER, PROJECT_MARK, USER_HOOK } from '../../../files/hook/folder.ts';
import { formatRefusalAnswer } from '../../coding-judge/hook/message.ts';
import { quoteForShell } from '../../../values/plain-text.ts';

const NOT_SET_UP =
  'The rules of this repository need Mandate, which is not set up for this user. Tell the person who runs you to install Mandate and to run "mandate init".';
export const NO_DATA =
  'The data folder of Mandate is gone. Tell the person who runs you to run "mandate init" here, or "mandate uninstall" to remove this hook.';
const NO_SCRIPT =
  'Mandate could not judge this call, perhaps because its data folder is gone. Tell the person who runs you to run "mandate doctor", or "mandate uninstall" to remove this hook.';
export const FAILURE = 'Mandate could not judge this call. Tell the person who runs you to run "mandate doctor".';

/** `call` asks about a call of a tool, `event` reports the end of a turn or a session. */
export type HookKind = 'call' | 'event';

/** Returns the command of a hook in the user's settings. Some clients run it in the user's shell, which may be fish. */
export function createHookCommand(
  dataFolder: string,
  client: AgentClient,
  kind: HookKind,
  platform = process.platform,
): string {
  const command = createScriptCommand(dataFolder, client, kind, platform);
  if (platform === 'win32') return command;
  // At the end of a turn, a failure would make the agent continue.
  if (kind === 'event') return `${command} 2>/dev/null || true`;
  const fallback = judgeWithoutScript(quoteForShell(dataFolder), client);
  return `${command} 2>/dev/null || ${fallback} || ${printRefusal(client, NO_SCRIPT)}`;
}

/** Returns the command that only starts the script in the data folder. */
export function createScriptCommand(
  dataFolder: string,
  client: AgentClient,
  kind: HookKind,
  platform = process.platform,
): string {
  const { program, script } = getHookProgram(dataFolder, platform);
  // Double quotes and slashes work in each shell of Windows.
  const path = platform === 'win32' ? `"${script}"` : quoteForShell(script);
  return `${program} ${path} ${client}${kind === 'event' ? ' event' : ''}`;
}

/** After the data folder was deleted, the installed Mandate still applies the rules; see `bin/mandate.js`. */
function judgeWithoutScript(quotedDataFolder: string, client: AgentClient): string {
  return `mandate hook ${quotedDataFolder} ${client} 2>/dev/null`;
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
  if (kind === 'event') return `${startFirstScript(`${client} event`, owner)}; exit 0`;
  const otherwise =
    owner === undefined
      ? `{ [ -n "$named" ] && ${judgeWithoutScript('"$named"', client)}; } || ${printRefusal(client, NOT_SET_UP)}`
      : judgeForOwner(client, owner);
  return `${startFirstScript(client, owner)}; [ -S "$MANDATE_RUN_SOCKET" ] || ${otherwise}`;
}

/**
 * Returns the command of the hook in the user's settings of Claude Code, which people copy to other machines. Without
 * its script, it refuses calls only in a project with the mark of `init`.
 */
export function createClaudeUserCommand(kind: HookKind, owner: HookOwner): string {
  if (process.platform === 'win32') return `${createScriptCommand(owner.dataFolder, 'claude', kind)} ${USER_HOOK}`;
  if (kind === 'event') return `${startFirstScript(`claude event ${USER_HOOK}`, owner)}; exit 0`;
  const findMark = `at=$(pwd); while [ -n "$at" ] && [ ! -e "$at/${PROJECT_MARK}" ]; do at=\${at%/*}; done`;
  const otherwise = `[ -z "$at" ] || [ -S "$MANDATE_RUN_SOCKET" ] || ${judgeForOwner('claude', owner)}`;
  return `${startFirstScript(`claude ${USER_HOOK}`, owner)}; ${findMark}; ${otherwise}`;
}

/** Returns a loop that passes control to the script in the first data folder that has one. */
function startFirstScript(args: string, owner: HookOwner | undefined): string {
  const own = owner === undefined ? '' : `${quoteForShell(owner.dataFolder)} `;
  const folders = `${own}"$MANDATE_DATA" "$named" "\${XDG_DATA_HOME:-$HOME/.local/share}/mandate" "$HOME/Library/Application Support/mandate"`;
  // Grok Build skips a hook, and runs the call, if the command reads a variable that is neither set nor assigned in it.
  const variables = 'data=; MANDATE_DATA=${MANDATE_DATA:-}; MANDATE_RUN_SOCKET=${MANDATE_RUN_SOCKET:-};';
  const loop = `${variables} read -r named 2>/dev/null <"$HOME/${DATA_FOLDER_FILE}"; for data in ${folders}; do`;
  const run = `[ -n "$data" ] && [ -r "$data/${HOOK_FOLDER}/hook.sh" ] && exec sh "$data/${HOOK_FOLDER}/hook.sh" ${args}`;
  return `${loop} ${run}; done`;
}

function judgeForOwner(client: AgentClient, { home, dataFolder }: HookOwner): string {
  const judge = judgeWithoutScript(quoteForShell(dataFolder), client);
  return `[ "$HOME" != ${quoteForShell(home)} ] || ${judge} || ${printRefusal(client, NO_DATA)}`;
}

/** Returns a command that does nothing if the client reads another file with the hook. The shell expands `file`. */
export function yieldToHookIn(file: string, command: string): string {
  return `grep -qs /${HOOK_FOLDER}/hook "${file}" && exit 0; ${command}`;
}
