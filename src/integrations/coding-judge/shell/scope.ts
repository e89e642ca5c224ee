import type { Function as ShellFunction } from 'unbash';
import { posix } from 'node:path';
import type { Platform } from '../../../contract/platform.ts';
import { hasDrive, inferPlatform, resolveWindowsPath, toWslPath } from '../windows/paths.ts';
import { createPlaceholder } from '../../../judge/shell/marks.ts';
import { SwitchLog } from './switch-log.ts';

export type GitSetting = readonly [key: string, value: string];

/** A checkout of a repository, and what the call has done to it so far. */
export interface Checkout {
  readonly root: string;
  /** Whether the call has created it, so that it holds no earlier work. */
  readonly isNew: boolean;
  /** Whether it counts as having uncommitted work when git gives no answer. */
  readonly isDirty: boolean;
  /** Its branch before the call. A new checkout has none. */
  readonly firstBranch?: string | undefined;
  /** Its branch if every command so far has succeeded. */
  branch: string | undefined;
  /** The branch that a push starts from, if the call has reached it by a command such as `git branch -m`. */
  head: string | undefined;
  /** The settings of git that the call has changed. */
  settings: readonly GitSetting[];
  /** Work that the call has stashed or committed: `all` includes new files. */
  saved: 'nothing' | 'tracked' | 'all';
  /** The paths that a stash has left out, so that they are not saved. */
  spared: readonly string[];
  /** Whether the call has staged all changes for the next commit. */
  isStaged: boolean;
  /** Whether the call has made changes that git cannot see yet, as `git stash pop` does. */
  hasUnseenChanges: boolean;
  /** Stashes that the call has made, and whose changes it has applied again. */
  spareStashes: number;
}

/** Another machine or a container that commands run in. */
export interface RemotePlace {
  readonly host?: string;
  readonly container?: string;
  /** Folders of this machine that the container can change, by their path inside. */
  readonly mounts?: ReadonlyMap<string, string>;
}

/** What a call has done to files so far, by their absolute paths. */
interface Effects {
  readonly created: Set<string>;
  /** Files and folders whose content the call has saved elsewhere. */
  readonly copied: Set<string>;
  /** Files whose existence the call has tested. */
  readonly tested: Set<string>;
  /** The files whose content the programs of the call have passed on, in that order. */
  readonly read: string[];
  /** The files from whose content the call has made another one, by the path of that one. */
  readonly sources: Map<string, readonly string[]>;
  /** The first path of each file or folder that the call has moved, by its new path. */
  readonly moved: Map<string, string>;
  readonly checkouts: Map<string, Checkout>;
  /** New checkouts that share the hooks and stashes of an existing repository. */
  readonly worktrees: Set<string>;
  readonly switches: SwitchLog;
}

/** The state of a shell at one point of a script. */
export class Scope {
  folder: string;
  variables: Map<string, string>;
  functions: Map<string, ShellFunction>;
  aliases: Map<string, string>;
  args: readonly string[] = [];
  /** Where the shell may still be if it skipped a `cd`, as after `npm test && cd ../worktree;`. */
  otherFolders: readonly string[] = [];
  /** The folders to which `popd` returns, the next one first. */
  folderStack: readonly string[] = [];
  /** Variables that the script has tested, so they are assumed not to be empty. */
  checked: Set<string>;
  readonly effects: Effects = {
    created: new Set(),
    copied: new Set(),
    tested: new Set(),
    read: [],
    sources: new Map(),
    moved: new Map(),
    checkouts: new Map(),
    worktrees: new Set(),
    switches: new SwitchLog(),
  };
  /** The files whose content arrives through a pipe. */
  piped: readonly string[] = [];
  place: RemotePlace = {};
  /** Whether the commands come from a script file of the machine. */
  isInFile = false;
  /** `set -u`: a variable without a value ends the script. */
  stopsAtUnset = false;

  private readonly localPlatform: Platform;

  constructor(folder: string, home: string, platform: Platform = 'linux') {
    this.localPlatform = platform;
    this.folder = folder;
    this.variables = new Map([
      ['HOME', home],
      ['USERPROFILE', home],
      ['USER', posix.basename(home)],
      ['LOGNAME', posix.basename(home)],
      ['TMPDIR', '/tmp'],
      ['IFS', ' '],
      ...(platform === 'windows' ? listWindowsVariables(home) : []),
    ]);
    this.functions = new Map();
    this.aliases = new Map();
    this.checked = new Set();
  }

  /** The platform that the commands run on. Containers and other machines count as Linux. */
  get platform(): Platform {
    const isHere = this.place.host === undefined && this.place.container === undefined;
    return isHere ? this.localPlatform : 'linux';
  }

  /** Returns a copy for a subshell. Both share the effects on files, because these remain. */
  fork(): Scope {
    const copy = Object.assign(Object.create(Scope.prototype) as Scope, this);
    copy.variables = new Map(this.variables);
    copy.functions = new Map(this.functions);
    copy.aliases = new Map(this.aliases);
    copy.checked = new Set(this.checked);
    return copy;
  }

  get possibleFolders(): readonly string[] {
    return [this.folder, ...this.otherFolders];
  }

  mayHaveStayedIn(folders: readonly string[]): void {
    const left = folders.filter((folder) => folder !== this.folder);
    if (left.length > 0) this.otherFolders = [...new Set([...this.otherFolders, ...left])];
  }

  /** Sets variables for one command. It stays in this shell, so `IFS= read line` and `CDPATH= cd docs` take effect. */
  withVariables(variables: readonly (readonly [string, string])[], simulate: () => string): string {
    const before = variables.map(([name]) => [name, this.variables.get(name)] as const);
    for (const [name, value] of variables) this.variables.set(name, value);
    try {
      return simulate();
    } finally {
      for (const [name, value] of before) {
        if (value === undefined) this.variables.delete(name);
        else this.variables.set(name, value);
      }
    }
  }

  valueOfVariable(name: string): string {
    if (/^\d+$/.test(name)) return this.args[Number(name)] ?? (name === '0' ? 'sh' : createPlaceholder('env', name));
    if (name === '@' || name === '*') return this.args.slice(1).join(' ');
    if (name === 'PWD') return this.folder;
    if (/^(?:[?$!#-]|RANDOM|SECONDS|LINENO|U?ID|EUID|PPID|BASHPID|EPOCHSECONDS)$/.test(name)) return '1';
    const value = this.variables.get(name);
    if (value !== undefined) return value;
    return createPlaceholder(this.stopsAtUnset || this.checked.has(name) ? 'checked' : 'env', name);
  }

  hasStoredVariable(name: string): boolean {
    return this.variables.has(name) || (/^\d+$/.test(name) && this.args[Number(name)] !== undefined);
  }

  /** Returns the absolute path without `.` and `..`. */
  resolvePath(path: string, folder = this.folder): string {
    return resolvePath(folder, path, this.platform);
  }
}

function listWindowsVariables(home: string): readonly (readonly [string, string])[] {
  return Object.entries({
    TEMP: '/tmp',
    TMP: '/tmp',
    APPDATA: `${home}/AppData/Roaming`,
    LOCALAPPDATA: `${home}/AppData/Local`,
  });
}

/** Returns the absolute path without `.` and `..`. A path of Windows becomes `c:/folder`, and in WSL `/mnt/c/folder`. */
export function resolvePath(folder: string, path: string, platform = inferPlatform(folder)): string {
  if (platform === 'windows') return resolveWindowsPath(folder, path);
  if (platform === 'wsl') return posix.resolve('/', folder, toWslPath(path));
  // A command that names a drive is meant for another machine, so its files are no part of the project.
  const isOnDrive = hasDrive(path) || (hasDrive(folder) && !path.startsWith('/'));
  return isOnDrive ? resolveWindowsPath(folder, path) : posix.resolve('/', folder, path);
}
