import { statSync } from 'node:fs';
import { join } from 'node:path';
import { findDataFolder } from '../../../config/data-folder.ts';
import { HOOK_FOLDER } from '../../../files/hook/folder.ts';
import { hasInstalledHooks } from '../../../files/hook/installed.ts';
import { isSameBuild, readInstalledMandate } from './find-mandate.ts';
import { compareVersions, JUDGE_COPY, readLauncherRecord, stampFile } from './record.ts';
import { PROGRAM } from './this-mandate.ts';

/** Replaces the launcher and the files of the hooks after an upgrade or a move. Changes no settings, and never fails. */
export async function renewLauncher(): Promise<void> {
  try {
    const dataFolder = findDataFolder(process.env);
    const hookFolder = join(dataFolder, HOOK_FOLDER);
    if (!needsRenewal(hookFolder)) return;
    const { fillCodeCache, writeLauncher } = await import('./install.ts');
    const withHooks = hasInstalledHooks(dataFolder);
    writeLauncher(hookFolder, { withHooks });
    if (withHooks) fillCodeCache(hookFolder);
  } catch {
    // The folder may be read-only, as in a task. `mandate doctor` reports hooks of another version.
  }
}

function needsRenewal(hookFolder: string): boolean {
  const record = readLauncherRecord(hookFolder);
  const copy = stampFile(join(hookFolder, JUDGE_COPY));
  if (record === undefined && copy === undefined) return false;
  // Under sudo, the new files would be unreadable for the user.
  if (process.getuid !== undefined && process.getuid() !== statSync(hookFolder).uid) return false;
  const own = readInstalledMandate(PROGRAM);
  if (own === undefined) return false;
  if (record === undefined) return true;
  const order = compareVersions(own.version, record.version);
  if (order !== 0) return order > 0;
  if (copy !== record.copy) return true;
  // A second package of the same version, such as a project's own, leaves the first in charge.
  const isInCharge = own.program === record.program || readInstalledMandate(record.program)?.version !== record.version;
  return isInCharge && !isSameBuild(own, record);
}
