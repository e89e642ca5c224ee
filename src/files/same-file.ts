import { existsSync, realpathSync } from 'node:fs';

/** Returns whether two paths lead to one file, also through a symbolic link. */
export function isSameFile(a: string, b: string): boolean {
  if (a === b) return true;
  return existsSync(a) && existsSync(b) && realpathSync.native(a) === realpathSync.native(b);
}
