import { join } from 'node:path';
import { containsMandateHook } from '../../judge/hook/folder.ts';
import {
  createHookCommand,
  createProjectHookCommand,
  DATA_FOLDER_FILE,
  yieldToHookIn,
} from '../shared/hook-command.ts';
import { CALL, createJsonFile, createOwnFile, readSettings, type HookAdapter, type JsonHooks } from '../shared/hook.ts';

const HOOKS: JsonHooks = {
  hooks: [
    { event: 'PreToolUse', matcher: '.*', entry: CALL },
    { event: 'Stop', entry: { timeout: 180 } },
    { event: 'SessionEnd', entry: { timeout: 10 } },
  ],
};

export const hook: HookAdapter = {
  // Claude Code reads the team's settings only in their own folder, and the personal ones in subfolders too.
  listFiles(folders) {
    const { project, home, dataFolder, isShared } = folders;
    const personal = createJsonFile(HOOKS, join(project, '.claude', 'settings.local.json'), (kind) => {
      const command = createProjectHookCommand('claude', kind, folders);
      if (isShared) return yieldToHookIn('$CLAUDE_PROJECT_DIR/.claude/settings.json', command);
      // Personal hooks on Windows must work without a POSIX shell.
      return process.platform === 'win32' ? createHookCommand(dataFolder, 'claude', kind) : command;
    });
    if (!isShared) return [personal];
    const shared = createJsonFile(HOOKS, getTeamSettingsPath(project), (kind) =>
      createProjectHookCommand('claude', kind),
    );
    return [personal, shared, createOwnFile(join(home, DATA_FOLDER_FILE), shared.command, `${dataFolder}\n`)];
  },

  advise: ({ isShared }) =>
    process.platform === 'win32' && !isShared
      ? 'Do not commit .claude/settings.local.json: the hook runs a program in your data folder, and would block the agents of others, who do not have it. To share the rules, run: mandate init --shared'
      : undefined,
};

function getTeamSettingsPath(project: string): string {
  return join(project, '.claude', 'settings.json');
}

/** Returns whether Claude Code's settings for the whole team contain the hook. */
export function hasTeamHook(project: string): boolean {
  return containsMandateHook(readSettings(getTeamSettingsPath(project)) ?? '');
}
