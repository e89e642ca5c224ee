import { realpathSync } from 'node:fs';
import path from 'node:path';

/** Returns whether a path is one of the folders, or lies below one. Links are not followed. */
export function isInFolders(file: string, folders: readonly string[]): boolean {
  return folders.some((folder) => `${file}/`.startsWith(`${folder}/`));
}

/** Follows the links in an absolute path as far as it exists. */
export function followLinks(file: string): string {
  try {
    return realpathSync.native(file);
  } catch {
    const parent = path.dirname(file);
    return parent === file ? file : path.join(followLinks(parent), path.basename(file));
  }
}
