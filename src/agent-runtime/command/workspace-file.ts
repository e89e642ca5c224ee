import { realpath, stat } from 'node:fs/promises';
import { isAbsolute, relative, resolve, sep } from 'node:path';

export type WorkspaceFile =
  { readonly kind: 'file'; readonly path: string } | { readonly kind: 'refused'; readonly reason: string };

/** Resolves a path relative to an agent's workspace. Refuses paths and symbolic links that lead outside. */
export async function findWorkspaceFile(workspace: string, path: string): Promise<WorkspaceFile> {
  const root = await realpath(workspace);
  try {
    const real = await realpath(resolve(root, path));
    if (!isInsideFolder(root, real))
      return refuseFile(`the file "${path}" is outside the workspace; copy the file into the workspace`);
    return (await stat(real)).isFile()
      ? { kind: 'file', path: real }
      : refuseFile(`"${path}" is not a file; name a single file`);
  } catch (cause) {
    const code = cause instanceof Error && 'code' in cause ? cause.code : undefined;
    if (code === 'ENOENT' || code === 'ENOTDIR')
      return refuseFile(`the file "${path}" does not exist; write the file before you send its path`);
    if (code === 'EACCES' || code === 'ELOOP' || code === 'ENAMETOOLONG')
      return refuseFile(`the file "${path}" cannot be opened (${code}); correct its path or permissions`);
    throw cause;
  }
}

function isInsideFolder(root: string, path: string): boolean {
  const way = relative(root, path);
  return way !== '' && way !== '..' && !way.startsWith(`..${sep}`) && !isAbsolute(way);
}

function refuseFile(fault: string): WorkspaceFile {
  return { kind: 'refused', reason: `path: ${fault}` };
}
