import { existsSync, readdirSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { readOptionalText } from '../../files/read-file.ts';
import { identifyFolder, listWrappedFiles, saveWrappedFile, type WrappedFile } from './wrapped.ts';

/**
 * Returns all wrapped files, after it has followed projects to their new names: among `folders`, or beside their old
 * places. A copy of a project is another folder, and gets no credentials.
 */
export function followWrappedFiles(dataFolder: string, folders: readonly string[]): WrappedFile[] {
  for (const wrapped of listWrappedFiles(dataFolder)) {
    const { project, folderId } = wrapped;
    const found = identifyFolder(project);
    if (found === folderId) continue;
    const home =
      folderId === undefined
        ? project
        : [...folders, ...listSiblings(project)].find((folder) => identifyFolder(folder) === folderId);
    if (home !== undefined) moveWrappedFile(dataFolder, wrapped, home);
  }
  return listWrappedFiles(dataFolder);
}

/** Returns the files of vanished projects that a folder has too, as after a move to another disk. */
export function listLookalikes(all: readonly WrappedFile[], folder: string): WrappedFile[] {
  return all.filter(({ project, file, after }) => {
    const here = join(folder, relative(project, file));
    const isSame = (): boolean => readOptionalText(here) === new TextDecoder().decode(Buffer.from(after, 'base64'));
    return !existsSync(project) && !all.some((each) => each.file === here) && isSame();
  });
}

export function moveWrappedFile(dataFolder: string, wrapped: WrappedFile, folder: string): void {
  const { project, file, servers } = wrapped;
  saveWrappedFile(dataFolder, {
    ...wrapped,
    project: folder,
    folderId: identifyFolder(folder),
    file: join(folder, relative(project, file)),
    servers: servers.map((server) => ({ origin: project, ...server })),
  });
}

function listSiblings(folder: string): string[] {
  try {
    return readdirSync(dirname(folder), { withFileTypes: true })
      .filter((each) => each.isDirectory())
      .map(({ name }) => join(dirname(folder), name));
  } catch {
    return [];
  }
}
