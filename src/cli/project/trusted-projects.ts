// A project's mandate.yaml can run code and send keys anywhere, and a cloned repository can contain any file, including
// a data folder. So the user's trust is recorded outside the project.
import { mkdirSync, readFileSync, realpathSync, rmSync, statSync } from 'node:fs';
import path from 'node:path';
import { findDataFolder } from '../../config/data-folder.ts';
import { sha256Hex } from '../../contract/canonical.ts';
import { TRUSTED_PROJECTS_FOLDER } from '../../files/configuration.ts';
import { replaceFile } from '../../files/replace-file.ts';

export function trustProject(folder: string, env: NodeJS.ProcessEnv): void {
  const mark = getMarkPath(folder, env);
  mkdirSync(path.dirname(mark), { recursive: true, mode: 0o700 });
  replaceFile(mark, JSON.stringify({ folder: realpathSync(folder), identities: identifyFolder(folder) }));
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

/** Another folder at the path of a deleted project isn't trusted, whether it was created or moved there. */
export function isTrustedProject(folder: string, env: NodeJS.ProcessEnv): boolean {
  try {
    const trusted = JSON.parse(readFileSync(getMarkPath(folder, env), 'utf8')) as { readonly identities: string[] };
    return identifyFolder(folder).some((each) => trusted.identities.includes(each));
  } catch {
    return false;
  }
}

/** Inodes are reused, so they only count where the system reports zero or the last change as a folder's birth. */
function identifyFolder(folder: string): string[] {
  const { birthtimeMs, ctimeMs, ino } = statSync(folder);
  const [birth, inode] = [`born ${birthtimeMs}`, `inode ${ino}`];
  if (birthtimeMs === 0) return [inode];
  return birthtimeMs === ctimeMs ? [birth, inode] : [birth];
}

/** Ignores MANDATE_DATA, which may point into the project. */
function getMarkPath(folder: string, env: NodeJS.ProcessEnv): string {
  const usual = findDataFolder({ ...env, MANDATE_DATA: undefined });
  return path.join(usual, TRUSTED_PROJECTS_FOLDER, sha256Hex(realpathSync(folder)));
}
