import { existsSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { ADAPTERS } from '../../../integrations/adapters/adapters.ts';
import type { HookFile, SetupFolders } from '../../../integrations/adapters/shared/hook.ts';
import { CLIENT_IDS, type AgentClient } from '../../../contract/coding-clients.ts';
import { getClientFolder } from '../../../files/client-places.ts';

export { hasTeamHook } from '../../../integrations/adapters/claude/hook.ts';
export { hasSharedHook, readSettings } from '../../../integrations/adapters/shared/hook.ts';
export type { HookFile, SetupFolders };

// Gemini CLI creates these when it starts. Mandate itself may have written its settings.
const GEMINI_FILES = ['installation_id', 'projects.json', 'tmp'];

/** Returns the files for a client. The first has the hook that runs wherever the client starts. */
export function listHookFiles(client: AgentClient, folders: SetupFolders): readonly [HookFile, ...HookFile[]] {
  return ADAPTERS[client].hook.listFiles({ ...folders, env: process.env });
}

/** Returns every file that may have the hook of a client. */
export function listAllHookFiles(client: AgentClient, folders: SetupFolders): readonly HookFile[] {
  return [...listHookFiles(client, folders), ...listFallbackHookFiles(client, folders)];
}

export function listFallbackHookFiles(client: AgentClient, folders: SetupFolders): readonly HookFile[] {
  return ADAPTERS[client].hook.listFallbackFiles?.(folders) ?? [];
}

/** Returns the clients that this user has started before, can start, or has personal settings for in `project`. */
export function listInstalledClients(home: string, project?: string): readonly AgentClient[] {
  const hasClaudeSettings = project !== undefined && existsSync(join(project, '.claude', 'settings.local.json'));
  return CLIENT_IDS.filter(
    (client) =>
      (client === 'claude' && hasClaudeSettings) ||
      hasOwnFolder(client, home) ||
      findClientProgram(client) !== undefined,
  );
}

function hasOwnFolder(client: AgentClient, home: string): boolean {
  const folder = getClientFolder(client, process.env, home);
  const isShared = client === 'gemini' && hasAntigravity(dirname(folder));
  return isShared ? GEMINI_FILES.some((name) => existsSync(join(folder, name))) : existsSync(folder);
}

/** Antigravity keeps its files in the folder of Gemini CLI, but does not run the hooks there. */
export function hasAntigravity(home: string): boolean {
  return ['antigravity', 'antigravity-cli'].some((name) => existsSync(join(home, '.gemini', name)));
}

export function findClientProgram(client: AgentClient | 'mandate'): string | undefined {
  const names = process.platform === 'win32' ? [`${client}.exe`, `${client}.cmd`] : [client];
  const folders = (process.env['PATH'] ?? '').split(delimiter).filter((folder) => folder !== '');
  return folders.flatMap((folder) => names.map((name) => join(folder, name))).find((file) => existsSync(file));
}
