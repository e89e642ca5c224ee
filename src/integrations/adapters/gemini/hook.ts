import { join } from 'node:path';
import { isSameFile } from '../../../files/same-file.ts';
import { createProjectHookCommand, yieldToHookIn, type HookKind } from '../shared/hook-command.ts';
import {
  createJsonFile,
  createUserFile,
  hasSharedHook,
  readSettings,
  STATUS,
  type HookAdapter,
  type JsonHooks,
} from '../shared/hook.ts';

const HOOKS: JsonHooks = {
  hooks: [
    { event: 'BeforeTool', matcher: '.*', entry: { timeout: 3_600_000, name: STATUS } },
    { event: 'AfterAgent', entry: { timeout: 180_000 } },
    { event: 'SessionEnd', entry: { timeout: 10_000 } },
  ],
};

export const hook: HookAdapter = {
  listFiles(folders) {
    const users = createUserFile('gemini', HOOKS, folders);
    const inProject = join(folders.project, '.gemini', 'settings.json');
    if (isSameFile(inProject, users.file)) return [users];
    if (!folders.isShared && !hasSharedHook(readSettings(inProject) ?? '')) return [users];
    // Gemini CLI reads the team's file only in its own folder.
    const createFallback = (kind: HookKind): string =>
      yieldToHookIn('${GEMINI_CLI_HOME:-$HOME}/.gemini/settings.json', createProjectHookCommand('gemini', kind));
    return [users, createJsonFile(HOOKS, inProject, createFallback)];
  },
};
