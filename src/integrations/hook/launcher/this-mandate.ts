import { fileURLToPath } from 'node:url';
import { CODE_FOLDER } from '../../../code-folder.ts';
import { readInstalledMandate } from './find-mandate.ts';
import { compareVersions, readLauncherRecord, type InstalledMandate } from './record.ts';

export const PROGRAM = fileURLToPath(new URL('../bin/mandate.js', CODE_FOLDER));

/** Returns the Mandate from which the launcher was copied, if it is newer than this one and still installed. */
export function findNewerInCharge(hookFolder: string): InstalledMandate | undefined {
  const record = readLauncherRecord(hookFolder);
  const inCharge = record && readInstalledMandate(record.program);
  const own = readInstalledMandate(PROGRAM);
  return inCharge && own && compareVersions(inCharge.version, own.version) > 0 ? inCharge : undefined;
}
