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

/** The session of an agent, as far as it tells the agent's own work from earlier work. */
export interface SessionStart {
  readonly atMs: number;
  /** Returns whether git had no copy of a file's content at that time. Takes a path without symbolic links. */
  readonly wasUnsaved: (path: string) => boolean;
}

/** When a file or folder was created and last changed. */
export interface FileTimes {
  readonly bornMs: number;
  readonly changedMs: number;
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
  /** Without it, all work counts as the agent's own, as in the clone of a task. */
  readonly session?: SessionStart;
}
