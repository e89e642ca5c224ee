import type { Platform } from '../contract/platform.ts';

/** A checkout of a git repository. */
export interface Repository {
  readonly root: string;
  /** The checkout that has the history. Differs from `root` in a linked worktree. */
  readonly main: string;
  readonly branch: string | undefined;
}

/** Runs git in a folder and returns its output, or undefined if it fails or takes too long. */
export type AskGit = (folder: string, args: readonly string[]) => string | undefined;

/** Whose work a file is. `unknown` is a change during a turn of the agent, but by none of its recorded edits. */
export type FileAuthor = 'agent' | 'person' | 'unknown';

/** The session of an agent, as far as it tells the agent's own work from that of people. */
export interface Authorship {
  /** Takes a file of whose content git has no copy, by a path without symbolic links. */
  readonly findAuthor: (path: string, isTracked: boolean, context: Context) => FileAuthor;
}

/** When a file or folder was created and last changed. */
export interface FileTimes {
  readonly bornMs: number;
  /** The time that its content claims, which an archive or a copy may have set. */
  readonly writtenMs: number;
  /** The last change of any kind, which no program can set. */
  readonly changedMs: number;
  readonly isExecutable: boolean;
}

/** The machine and the project that a call would run in. */
export interface Context {
  /** Decides how paths and commands are read. Default: `linux`. */
  readonly platform?: Platform;
  /** The folder of the project, which the agent may change. */
  readonly project: string;
  readonly home: string;
  /** The folder that the call runs in. Default: `project`. */
  readonly folder?: string;
  /** Each path that a variable such as CODEX_HOME names, with the usual path below the home folder. */
  readonly moves?: readonly (readonly [path: string, usual: string])[];
  /** The current git branch of the project, if there is one. */
  readonly branch: string | undefined;
  /** Whether the project counts as having uncommitted work when git gives no answer. */
  readonly isDirty: boolean;
  readonly askGit?: AskGit;
  /** Returns the checkout that a path belongs to. */
  readonly findRepository?: (path: string) => Repository | undefined;
  /** Returns the text of a file that a command runs, such as `package.json`, or undefined if it cannot be read. */
  readonly readFile?: (path: string) => string | undefined;
  /** Returns the names of the folders in a folder. */
  readonly listFolders?: (path: string) => readonly string[];
  /** Returns the names in a folder. Those of folders end in a slash. */
  readonly listEntries?: (path: string) => readonly string[];
  /** Returns a path without symbolic links in the part of it that exists. */
  readonly resolveLinks?: (path: string) => string;
  /** Returns whether a file exists. Without this function, every file counts as existing. */
  readonly exists?: (path: string) => boolean;
  /** Returns undefined for a path that holds no work: a missing or empty file, a link or a device. */
  readonly readTimes?: (path: string) => FileTimes | undefined;
  /** Without it, the author of each file is unknown. */
  readonly session?: Authorship;
}
