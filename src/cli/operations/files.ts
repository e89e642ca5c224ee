import { constants } from 'node:fs';
import { copyFile, mkdir, open, rename, rm } from 'node:fs/promises';
import path from 'node:path';
import { errorMessage } from '../../contract/text.ts';
import { getErrorCode } from '../../store/database/unavailable.ts';

/** Copies a file to a new place and waits until it is on disk. The new name never has a part of the content. */
export async function copyDurably(from: string, to: string): Promise<void> {
  // The agents' user reads artifacts by their digest, and may list nothing.
  await mkdir(path.dirname(to), { recursive: true, mode: 0o711 });
  const partial = path.join(path.dirname(to), '.partial');
  try {
    await copyFile(from, partial, constants.COPYFILE_FICLONE);
    await syncFile(partial);
    await rename(partial, to);
  } catch (error) {
    await rm(partial, { force: true });
    throw error;
  }
}

export async function syncFile(file: string): Promise<void> {
  const handle = await open(file, process.platform === 'win32' ? 'r+' : 'r');
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/** Returns the cause of a failed copy as a clause. */
export function describeCopyError(error: unknown): string {
  for (let each = error; each instanceof Error; each = each.cause)
    if (['ENOSPC', 'EDQUOT', 'SQLITE_FULL'].includes(getErrorCode(each))) return 'the disk is full';
  return errorMessage(error).replace(/\.$/, '');
}
