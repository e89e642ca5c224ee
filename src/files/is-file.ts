import { statSync } from 'node:fs';

/** Returns whether a path leads to a regular file. Any text may be given. */
export function isFile(file: string): boolean {
  try {
    return statSync(file).isFile();
  } catch {
    return false;
  }
}
