import { statSync } from 'node:fs';

/** Returns whether a file was written after a folder was created. Throws if either is missing. */
export function isNewerThanFolder(file: string, folder: string): boolean {
  const { birthtimeMs, ctimeMs } = statSync(folder);
  // Systems that do not record a birth report the last change instead.
  return statSync(file).mtimeMs >= (birthtimeMs === ctimeMs ? 0 : birthtimeMs);
}
