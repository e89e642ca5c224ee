import { mkdir, readdir, stat } from 'node:fs/promises';
import path from 'node:path';
import { CommandError } from '../errors.ts';

const REASONS: Readonly<Partial<Record<string, string>>> = {
  ENOENT: 'the file system does not support new folders',
  EACCES: 'permission denied',
  EPERM: 'permission denied',
  EROFS: 'the file system is read-only',
  EEXIST: 'a file with that name already exists',
  ENOTDIR: 'part of the path is a file',
  ENOSPC: 'the disk is full',
};

/** Returns the names in a folder, which it creates if necessary. */
export async function openFolder(folder: string): Promise<readonly string[]> {
  try {
    await createFolderWithParents(folder);
    return await readdir(folder);
  } catch (cause) {
    const code = String((cause as NodeJS.ErrnoException).code);
    const message = `Cannot create the folder ${folder}: ${REASONS[code] ?? code}.`;
    throw new CommandError('NotCreated', message, {
      cause,
      hint: 'Choose another folder with: mandate new PATH/NAME',
    });
  }
}

export async function createEmptyFolder(folder: string): Promise<void> {
  if ((await openFolder(folder)).length === 0) return;
  throw new CommandError(
    'NotCreated',
    `The folder ${folder} already has files, so nothing was created. Choose a new or an empty folder.`,
    {
      hint: 'Try another name.',
    },
  );
}

/**
 * Creates a folder with its parents. Node's recursive mkdir never returns in file systems without new folders, such as
 * /proc.
 */
async function createFolderWithParents(folder: string): Promise<void> {
  try {
    await mkdir(folder);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'EEXIST' && (await stat(folder)).isDirectory()) return;
    if (code !== 'ENOENT' || path.dirname(folder) === folder) throw error;
    await createFolderWithParents(path.dirname(folder));
    await mkdir(folder);
  }
}
