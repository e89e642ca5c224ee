import { access, constants, stat } from 'node:fs/promises';
import path from 'node:path';
import { omitUndefined } from '../values/omit-undefined.ts';

export interface ProgramSearchResult {
  readonly isExecutable: boolean;
  /** Undefined if no file has this name. */
  readonly path?: string;
}

/**
 * Returns whether a start failed because the program does not exist. The system reports EACCES for a missing program too,
 * if the PATH has a folder that this user may not enter.
 */
export async function isProgramMissing(code: unknown, program: string, searchPath = ''): Promise<boolean> {
  if (code !== 'EACCES') return code === 'ENOENT' || code === 'ENOTDIR';
  return !program.includes('/') && (await findProgram(program, '/', searchPath)).path === undefined;
}

/** Returns the first executable file with this name, or else the first file with this name. */
export async function findProgram(program: string, folder: string, searchPath: string): Promise<ProgramSearchResult> {
  const folders = program.includes('/') ? [folder] : searchPath.split(path.delimiter);
  let file: string | undefined;
  for (const candidate of folders.map((each) => path.resolve(each, program))) {
    if (!(await stat(candidate).catch(() => undefined))?.isFile()) continue;
    const isExecutable = await access(candidate, constants.X_OK).then(
      () => true,
      () => false,
    );
    if (isExecutable) return { isExecutable, path: candidate };
    file ??= candidate;
  }
  return { isExecutable: false, ...omitUndefined({ path: file }) };
}
