import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readOptionalText } from '../../files/read-file.ts';
import { HOOK_FOLDER } from '../../files/hook/folder.ts';

/** Has the process ID of a server that a hook has started, until something else uses that server. */
const FILE = 'on-demand';

export function markOnDemand(hookFolder: string, pid: number): void {
  writeFileSync(join(hookFolder, FILE), String(pid));
}

/** Returns whether only hooks have used the server of this process. They do not need it between their requests. */
export function isOnDemand(dataFolder: string): boolean {
  return readOptionalText(join(dataFolder, HOOK_FOLDER, FILE)) === String(process.pid);
}

/** Notes that something else than a hook relies on the running server. */
export function endOnDemand(dataFolder: string): void {
  rmSync(join(dataFolder, HOOK_FOLDER, FILE), { force: true });
}
