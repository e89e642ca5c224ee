import { CLIENT_IDS } from '../../contract/coding-clients.ts';
import { containsMandateHook } from '../../files/hook/folder.ts';
import { listAllHookFiles, readSettings, type HookFile, type SetupFolders } from '../agent/setup/client-settings.ts';

/** Returns the settings of coding agents that have Mandate's hook, in these projects and in the home folder. */
export function listFilesWithHooks(projects: readonly SetupFolders[]): HookFile[] {
  const files = projects.flatMap((folders) => CLIENT_IDS.flatMap((client) => listAllHookFiles(client, folders)));
  return files.filter(({ file }, index) => files.findIndex((each) => each.file === file) === index && hasHook(file));
}

function hasHook(file: string): boolean {
  try {
    return containsMandateHook(readSettings(file) ?? '');
  } catch {
    // Undoing reports a file that cannot be read.
    return false;
  }
}
