import { existsSync, lstatSync, readdirSync, realpathSync } from 'node:fs';
import { release } from 'node:os';
import { basename, dirname, isAbsolute, join } from 'node:path';
import type { Platform } from '../../contract/platform.ts';
import { getHomeFolder } from '../../files/home.ts';
import type { AskGit, Context, FileTimes, Repository } from '../../judge/context.ts';
import { findProjectFolder, findRepository, readSmallFile } from '../../judge/project.ts';

export { findProjectFolder };

/** The time that git gets for all questions about one call. */
export const MAX_GIT_MS = 1_200;

/** Keeps git from locking the index, and from starting a monitor that the repository names. */
const QUIET_GIT = ['--no-optional-locks', '-c', 'core.fsmonitor=false'] as const;

/**
 * Returns the context of a folder on this machine, for one call. Unless `isDirty` is set, git is asked about
 * uncommitted work when a command could lose some.
 */
export function createLocalContext(folder: string, isDirty?: boolean): Context {
  const project = findProjectFolder(folder);
  return {
    platform: getLocalPlatform(),
    project: toPosixPath(project),
    home: toPosixPath(getHomeFolder()),
    folder: toPosixPath(folder),
    branch: findRepository(project)?.branch,
    isDirty: isDirty ?? true,
    ...(isDirty === undefined ? { askGit: createGitAsker() } : {}),
    findRepository: findPosixRepository,
    readFile: readSmallFile,
    listFolders,
    listEntries,
    resolveLinks,
    exists: existsSync,
    readTimes,
  };
}

export function getLocalPlatform(): Platform {
  if (process.platform === 'win32') return 'windows';
  if (process.platform === 'darwin') return 'macos';
  return /microsoft/i.test(release()) ? 'wsl' : 'linux';
}

/** Returns a path with slashes and a lowercase drive: `c:/folder` for `C:\folder`. */
export function toPosixPath(path: string): string {
  // On other platforms, a backslash is a part of a name.
  if (path.startsWith('/')) return path;
  return path.replace(/^([A-Za-z]):/, (drive) => drive.toLowerCase()).replaceAll('\\', '/');
}

/** Linux would look for `c:/Users`, which a command in WSL may name, in the folder of this process. */
function isOfOtherSystem(path: string): boolean {
  return /^[a-z]:/.test(path) && !isAbsolute(path);
}

function findPosixRepository(path: string): Repository | undefined {
  if (isOfOtherSystem(path)) return undefined;
  const found = findRepository(path);
  return found && { ...found, root: toPosixPath(found.root), main: toPosixPath(found.main) };
}

export function resolveLinks(path: string): string {
  if (isOfOtherSystem(path)) return path;
  try {
    return toPosixPath(realpathSync.native(path));
  } catch {
    return dirname(path) === path ? path : toPosixPath(join(resolveLinks(dirname(path)), basename(path)));
  }
}

function readTimes(path: string): FileTimes | undefined {
  try {
    const stats = lstatSync(path);
    if (!stats.isDirectory() && (!stats.isFile() || stats.size === 0)) return undefined;
    return {
      // Some file systems do not record when a file was created.
      bornMs: stats.birthtimeMs || stats.mtimeMs,
      writtenMs: stats.mtimeMs,
      changedMs: stats.ctimeMs,
      isExecutable: stats.isFile() && (stats.mode & 0o100) !== 0,
    };
  } catch {
    return undefined;
  }
}

function listFolders(path: string): readonly string[] {
  return listEntries(path).flatMap((name) => (name.endsWith('/') ? [name.slice(0, -1)] : []));
}

function listEntries(path: string): readonly string[] {
  try {
    return readdirSync(path, { withFileTypes: true }).map((entry) => entry.name + (entry.isDirectory() ? '/' : ''));
  } catch {
    return [];
  }
}

function createGitAsker(): AskGit {
  const answers = new Map<string, string | undefined>();
  let spentMs = 0;
  return (folder, args) => {
    const key = [folder, ...args].join('\0');
    if (!answers.has(key) && spentMs < MAX_GIT_MS) {
      const start = Date.now();
      answers.set(key, runGit(folder, args, MAX_GIT_MS - spentMs));
      spentMs += Date.now() - start;
    }
    return answers.get(key);
  };
}

/** Returns the output of git, or undefined if it fails. It blocks, so servers and workers use `src/git`. */
export function runGit(cwd: string, args: readonly string[], timeout?: number): string | undefined {
  try {
    // Loaded on demand, because few calls need it.
    const { execFileSync } = process.getBuiltinModule('node:child_process');
    return execFileSync('git', [...QUIET_GIT, ...args], { cwd, timeout, stdio: 'pipe', encoding: 'utf8' });
  } catch {
    return undefined;
  }
}
