import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { ADAPTERS } from '../../../adapters/adapters.ts';
import type { HookFile, SetupFolders } from '../../../adapters/shared/hook.ts';
import { CLIENT_IDS, type AgentClient } from '../../../contract/coding-clients.ts';
import { getClientFolder } from '../../../files/client-places.ts';

export { hasTeamHook } from '../../../adapters/claude/hook.ts';
export { hasSharedHook, readSettings } from '../../../adapters/shared/hook.ts';
export type { HookFile, SetupFolders };

/** Returns the files for a client. The first has the hook that runs wherever the client starts. */
export function listHookFiles(client: AgentClient, folders: SetupFolders): readonly [HookFile, ...HookFile[]] {
  return ADAPTERS[client].hook.listFiles({ ...folders, env: process.env });
}

/** Returns the clients that this user has started before, can start, or has personal settings for in `project`. */
export function listInstalledClients(home: string, project?: string): readonly AgentClient[] {
  const hasClaudeSettings = project !== undefined && existsSync(join(project, '.claude', 'settings.local.json'));
  return CLIENT_IDS.filter(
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
