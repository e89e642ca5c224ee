import { join } from 'node:path';
import { ADAPTERS } from '../../../adapters/adapters.ts';
import type { AgentClient } from '../../../contract/coding-clients.ts';
import { errorMessage } from '../../../contract/text.ts';
import { getClientFolder } from '../../../files/client-places.ts';
import { listHookFiles, readSettings, type SetupFolders } from '../setup/client-settings.ts';

/** Why a client has no rules. `isMissing` is true if `mandate init` is all that it needs. */
export interface HookFault {
  readonly detail: string;
  readonly todo: string;
  readonly isMissing?: true;
}

/** Reads the files of a client, and starts nothing. Returns undefined if they have the current hook, turned on. */
export function findHookFault(client: AgentClient, folders: SetupFolders): HookFault | undefined {
  for (const { file, addHook } of listHookFiles(client, folders)) {
    try {
      const text = readSettings(file);
      if (addHook(text) !== text)
        return { detail: `the hook in ${file} is missing or outdated`, todo: 'run: mandate init', isMissing: true };
    } catch (error) {
      return { detail: `${file} cannot be used: ${errorMessage(error)}`, todo: 'correct the file' };
    }
  }
  const file = findSwitchedOff(client, folders);
  return file === undefined ? undefined : { detail: `${file} turns hooks off`, todo: 'remove that setting' };
}

function findSwitchedOff(client: AgentClient, { project, home }: SetupFolders): string | undefined {
  const { inProject = [], ofUser = [], pattern, off } = ADAPTERS[client].check?.offSwitch ?? {};
  const folder = getClientFolder(client, process.env, home);
  for (const file of [...inProject.map((name) => join(project, name)), ...ofUser.map((name) => join(folder, name))]) {
    const [, value] = pattern?.exec(readSettings(file) ?? '') ?? [];
    if (value !== undefined) return value === off ? file : undefined;
  }
  return undefined;
}
