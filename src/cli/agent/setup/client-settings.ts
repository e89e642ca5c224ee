import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { readRegularFile } from '../../../files/read-file.ts';
import { CLIENTS } from '../../../judge/hook/message.ts';
import type { AgentClient } from '../../../judge/hook/message.ts';
import { getClientFolder, getUserHookFile } from '../../../files/client-places.ts';
import { containsMandateHook } from '../../../judge/hook/folder.ts';
import { createHookCommand, createProjectHookCommand, DATA_FOLDER_FILE, yieldToHookIn } from './hook-script.ts';
import type { HookKind } from './hook-script.ts';
import { addHooks, removeHooks } from './json-hooks.ts';
import type { Addition, JsonHook } from './json-hooks.ts';
import { createOpencodePlugin } from './opencode-plugin.ts';

/** A file that `init` writes for a client. */
export interface HookFile {
  readonly file: string;
  /** Whether it is in the home folder, and so serves all repositories. */
  readonly isUsers: boolean;
  /** The command that asks Mandate about a call. */
  readonly command: string;
  /** Returns the file's text with the hook. Throws an Error for a text that is not JSON. */
  readonly addHook: (text: string | undefined) => string;
  /** Returns the text without the hook, or undefined if nothing else is left. */
  readonly removeHook: (text: string, addition?: Addition) => string | undefined;
}

export interface SetupFolders {
  readonly project: string;
  readonly home: string;
  readonly dataFolder: string;
  /** Whether the hook is in the repository, for the whole team. */
  readonly isShared: boolean;
}

// Clients show this fixed text while the hook runs, which people notice only when a call waits.
const STATUS = 'Mandate: a call that stays here waits for your approval. See: mandate status';
const CALL = { timeout: 900, onFailure: 'block', statusMessage: STATUS };

/** Matches all other tools, so that new tools are judged or reported. */
const allBut = (readers: string): string => `^(?!(?:${readers})$).*`;

// The first hook judges calls. At the end of a turn, the hook waits up to 2 minutes for a decision.
const HOOKS: Readonly<Record<Exclude<AgentClient, 'opencode'>, readonly JsonHook[]>> = {
  claude: [
    { event: 'PreToolUse', matcher: allBut('Read|Glob|Grep|TodoWrite|ToolSearch|AskUserQuestion'), entry: CALL },
    { event: 'Stop', entry: { timeout: 180 } },
    { event: 'SessionEnd', entry: { timeout: 10 } },
  ],
  codex: [
    { event: 'PreToolUse', entry: CALL },
    { event: 'Stop', entry: { timeout: 180 } },
    // Codex allows no more.
    { event: 'SessionEnd', entry: { timeout: 3 } },
  ],
  gemini: [
    {
      event: 'BeforeTool',
      matcher: allBut('read_file|read_many_files|list_directory|glob|grep_search|write_todos|ask_user'),
      entry: { timeout: 3_600_000, name: STATUS },
    },
    { event: 'AfterAgent', entry: { timeout: 180_000 } },
    { event: 'SessionEnd', entry: { timeout: 10_000 } },
  ],
  copilot: [
    { event: 'PreToolUse', entry: { timeoutSec: 900 } },
    { event: 'Stop', entry: { timeoutSec: 180 } },
    { event: 'SessionEnd', entry: { timeoutSec: 10 } },
  ],
  cursor: [
    { event: 'preToolUse', entry: { timeout: 900, failClosed: true } },
    { event: 'stop', entry: { timeout: 180 } },
    { event: 'sessionEnd', entry: { timeout: 10 } },
  ],
};

/** Returns the files for a client. The first has the hook that runs wherever the client starts. */
export function listHookFiles(client: AgentClient, folders: SetupFolders): readonly [HookFile, ...HookFile[]] {
  const { project, home, dataFolder } = folders;
  if (client === 'claude') return listClaudeFiles(folders);
  const file = getUserHookFile(client, process.env, home);
  const createCommand = (kind: HookKind): string => createHookCommand(dataFolder, client, kind);
  if (client === 'opencode') return [createOwnFile(file, createCommand('call'), createOpencodePlugin(dataFolder))];
  const users = { ...createJsonFile(client, file, createCommand), isUsers: true };
  const inProject = join(project, '.gemini', 'settings.json');
  if (client !== 'gemini' || inProject === file) return [users];
  // Gemini CLI reads this file only in its own folder. Earlier versions of Mandate wrote personal hooks there.
  const text = readSettings(inProject) ?? '';
  if (!folders.isShared && !containsMandateHook(text)) return [users];
  const owner = folders.isShared || hasSharedHook(text) ? undefined : folders;
  const createFallback = (kind: HookKind): string =>
    yieldToHookIn('${GEMINI_CLI_HOME:-$HOME}/.gemini/settings.json', createProjectHookCommand(client, kind, owner));
  return [users, createJsonFile(client, inProject, createFallback)];
}

/** Claude Code reads the team's settings only in their own folder, and the personal ones in subfolders too. */
function listClaudeFiles(folders: SetupFolders): readonly [HookFile, ...HookFile[]] {
  const { project, home, dataFolder, isShared } = folders;
  const personal = createJsonFile('claude', join(project, '.claude', 'settings.local.json'), (kind) => {
    const command = createProjectHookCommand('claude', kind, folders);
    if (isShared) return yieldToHookIn('$CLAUDE_PROJECT_DIR/.claude/settings.json', command);
    // Personal hooks on Windows must work without a POSIX shell.
    return process.platform === 'win32' ? createHookCommand(dataFolder, 'claude', kind) : command;
  });
  if (!isShared) return [personal];
  const shared = createJsonFile('claude', getTeamSettingsPath(project), (kind) =>
    createProjectHookCommand('claude', kind),
  );
  return [personal, shared, createOwnFile(join(home, DATA_FOLDER_FILE), shared.command, `${dataFolder}\n`)];
}

function createJsonFile(client: keyof typeof HOOKS, file: string, createCommand: (kind: HookKind) => string): HookFile {
  const hooks = HOOKS[client].map((hook, index) => ({
    ...hook,
    entry: { type: 'command', command: createCommand(index === 0 ? 'call' : 'event'), ...hook.entry },
  }));
  return {
    file,
    isUsers: false,
    command: createCommand('call'),
    addHook: (text = '') => addHooks(text, hooks, client === 'copilot' || client === 'cursor'),
    removeHook: (text, addition) => removeHooks(text, hooks, addition),
  };
}

/** Describes a file in the home folder that has nothing but Mandate's text. */
function createOwnFile(file: string, command: string, text: string): HookFile {
  return { file, isUsers: true, command, addHook: () => text, removeHook: () => undefined };
}

/** Returns the text of a file, or undefined if it is missing. Throws for a pipe, a device or a huge file. */
export function readSettings(file: string): string | undefined {
  return existsSync(file) ? readRegularFile(file).toString() : undefined;
}

function getTeamSettingsPath(project: string): string {
  return join(project, '.claude', 'settings.json');
}

/** Returns whether Claude Code's settings for the whole team contain the hook. */
export function hasTeamHook(project: string): boolean {
  return containsMandateHook(readSettings(getTeamSettingsPath(project)) ?? '');
}

/** Returns whether settings contain the hook for the whole team. A personal hook first looks in its owner's folder. */
export function hasSharedHook(text: string): boolean {
  return text.includes(String.raw`for data in \"$MANDATE_DATA\"`);
}

/** Returns the clients that this user has started before, can start, or has personal settings for in `project`. */
export function listInstalledClients(home: string, project?: string): readonly AgentClient[] {
  const hasClaudeSettings = project !== undefined && existsSync(join(project, '.claude', 'settings.local.json'));
  return CLIENTS.filter(
    (client) =>
      (client === 'claude' && hasClaudeSettings) ||
      existsSync(getClientFolder(client, process.env, home)) ||
      findClientProgram(client) !== undefined,
  );
}

export function findClientProgram(client: AgentClient): string | undefined {
  const names = process.platform === 'win32' ? [`${client}.exe`, `${client}.cmd`] : [client];
  const folders = (process.env['PATH'] ?? '').split(delimiter).filter((folder) => folder !== '');
  return folders.flatMap((folder) => names.map((name) => join(folder, name))).find((file) => existsSync(file));
}
