import { join } from 'node:path';
import { isSameFile } from '../../../files/same-file.ts';
import { containsMandateHook, PERSONAL_HOOK, TEAM_HOOK, USER_HOOK } from '../../../files/hook/folder.ts';
import {
  createClaudeUserCommand,
  createHookCommand,
  createProjectHookCommand,
  DATA_FOLDER_FILE,
  yieldToHookIn,
} from '../shared/hook-command.ts';
import {
  CALL,
  createJsonFile,
  createOwnFile,
  createUserFile,
  readSettings,
  type HookAdapter,
  type JsonHooks,
} from '../shared/hook.ts';

const HOOKS: JsonHooks = {
  isStrict: true,
  hooks: [
    { event: 'PreToolUse', matcher: '.*', entry: CALL },
    { event: 'Stop', entry: { timeout: 180 } },
    { event: 'SessionEnd', entry: { timeout: 10 } },
  ],
};

// These say whether a call ran after its question in the terminal. A team's settings don't need them, because the
// user's hook reports this in every project.
const USER_HOOKS: JsonHooks = {
  ...HOOKS,
  hooks: [
    ...HOOKS.hooks,
    { event: 'PostToolUse', matcher: '.*', entry: { timeout: 10 } },
    { event: 'PostToolUseFailure', matcher: '.*', entry: { timeout: 10 } },
  ],
};

export const hook: HookAdapter = {
  listFiles(folders) {
    const { project, home, dataFolder, isShared } = folders;
    const users = createUserFile('claude', USER_HOOKS, folders, (_folder, _client, kind) =>
      createClaudeUserCommand(kind, folders),
    );
    const teamFile = join(project, TEAM_HOOK);
    // In the home folder or a repository of dotfiles, the project's file is the user's.
    if (!isShared || isSameFile(teamFile, users.file)) return [users];
    const shared = createJsonFile(HOOKS, teamFile, (kind) => createProjectHookCommand('claude', kind));
    return [users, shared, createOwnFile(join(home, DATA_FOLDER_FILE), shared.command, `${dataFolder}\n`)];
  },

  listFallbackFiles: (folders) => [
    createJsonFile(HOOKS, join(folders.project, PERSONAL_HOOK), (kind) => {
      const command = createProjectHookCommand('claude', kind, folders);
      // Claude Code reads the team's settings only in their own folder, and the personal ones in subfolders too.
      if (folders.isShared) return yieldToHookIn(`$CLAUDE_PROJECT_DIR/${TEAM_HOOK}`, command);
      // Personal hooks on Windows must work without a POSIX shell.
      return process.platform === 'win32' ? createHookCommand(folders.dataFolder, 'claude', kind) : command;
    }),
  ],
};

/** Returns whether Claude Code's settings for the whole team contain the hook. In the home folder, they are the user's. */
export function hasTeamHook(project: string): boolean {
  const text = readSettings(join(project, TEAM_HOOK)) ?? '';
  return containsMandateHook(text) && !text.includes(`" claude ${USER_HOOK}`);
}
