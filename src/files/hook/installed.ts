import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { HOOK_FOLDER } from './folder.ts';

/** Returns whether `mandate init` has set up a coding agent with this data folder. */
export function hasInstalledHooks(dataFolder: string): boolean {
  return existsSync(join(dataFolder, HOOK_FOLDER, 'hook.cjs'));
}
