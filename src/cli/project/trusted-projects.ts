// A project's mandate.yaml can run code and send keys anywhere, and a cloned repository can contain any file, including
// a data folder. So the user's trust is recorded outside the project.
import { mkdirSync, realpathSync, rmSync } from 'node:fs';
import path from 'node:path';
import { findDataFolder } from '../../config/data-folder.ts';
import { sha256Hex } from '../../contract/canonical.ts';
import { isNewerThanFolder } from '../../files/folder-age.ts';
import { replaceFile } from '../../files/replace-file.ts';

export function trustProject(folder: string, env: NodeJS.ProcessEnv): void {
  const mark = getMarkPath(folder, env);
  mkdirSync(path.dirname(mark), { recursive: true, mode: 0o700 });
  replaceFile(mark, `${realpathSync(folder)}\n`);
}

/** For commands that have another job, and must also work without a home folder. */
export function tryTrustingProject(folder: string, env: NodeJS.ProcessEnv): void {
  try {
    trustProject(folder, env);
  } catch {
    // Later commands say that the project isn't trusted, and `mandate trust` says why it can't be.
  }
}

export function distrustProject(folder: string, env: NodeJS.ProcessEnv): void {
  rmSync(getMarkPath(folder, env), { force: true });
}

/** A new folder at the path of a deleted project isn't trusted. */
export function isTrustedProject(folder: string, env: NodeJS.ProcessEnv): boolean {
  try {
    return isNewerThanFolder(getMarkPath(folder, env), folder);
  } catch {
    return false;
  }
}

/** Ignores MANDATE_DATA, which may point into the project. */
function getMarkPath(folder: string, env: NodeJS.ProcessEnv): string {
  const usual = findDataFolder({ ...env, MANDATE_DATA: undefined });
  return path.join(usual, 'trusted-projects', sha256Hex(realpathSync(folder)));
}
