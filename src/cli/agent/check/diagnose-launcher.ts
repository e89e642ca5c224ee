import { join } from 'node:path';
import { HOOK_FOLDER } from '../../../files/hook/folder.ts';
import { warningWithFix, type Diagnosis } from '../../setup/diagnosis.ts';
import { readInstalledMandate } from '../../../integrations/hook/launcher/find-mandate.ts';
import { readLauncherRecord } from '../../../integrations/hook/launcher/record.ts';
import { findNewerInCharge, PROGRAM } from '../../../integrations/hook/launcher/this-mandate.ts';

/** Returns the check of `mandate doctor`, if hooks and wrapped servers run another version than this command. */
export function diagnoseLauncher(dataFolder: string): readonly Diagnosis[] {
  const folder = join(dataFolder, HOOK_FOLDER);
  const record = readLauncherRecord(folder);
  const own = readInstalledMandate(PROGRAM);
  if (record === undefined || own === undefined || record.version === own.version) return [];
  const detail = `the launcher in ${folder} is from Mandate ${record.version}, but this is ${own.version}`;
  const newer = findNewerInCharge(folder);
  const todo =
    newer === undefined ? 'to use this version, run: mandate init' : `upgrade this one, or use ${newer.program}`;
  return [{ check: 'launcher', ...warningWithFix(detail, todo) }];
}
