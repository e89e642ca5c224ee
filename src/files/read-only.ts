import { accessSync, constants, existsSync, statSync } from 'node:fs';
import { dirname } from 'node:path';

/** Returns whether a file can be neither changed nor created. A file without write permission counts for root too. */
export function isReadOnly(file: string): boolean {
  if (!existsSync(file) && dirname(file) !== file) return isReadOnly(dirname(file));
  try {
    accessSync(file, constants.W_OK);
    return (statSync(file).mode & 0o222) === 0;
  } catch {
    return true;
  }
}
