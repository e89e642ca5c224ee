import type { Context } from '../../../judge/context.ts';
import { hasPlaceholder } from '../../../judge/shell/marks.ts';
import type { Scope } from '../shell/scope.ts';

/** The files that a command would replace or delete. */
export interface Loss {
  /** Patterns of git, relative to the folder of the command. Empty for the whole checkout. */
  readonly paths: readonly string[];
  /**
   * `unstaged` changes, all `changed` files, `new` files, also `ignored` ones, `any` changed and new file, all that is
   * `unsaved` because it is not even staged, or `all`.
   */
  readonly of: 'unstaged' | 'changed' | 'new' | 'ignored' | 'any' | 'unsaved' | 'all';
  /** Patterns as in `.gitignore`, which `git clean` leaves alone. */
  readonly excluded?: readonly string[];
  /** The commit whose files would replace new files of the same name. */
  readonly source?: string | undefined;
}

/** A line of `git status`. */
export interface StatusEntry {
  /** The path in the repository. It ends in a slash for an ignored folder and for another checkout. */
  readonly name: string;
  /** The two letters before it. */
  readonly state: string;
}

// A deleted file holds no work.
export const STATES: Readonly<Record<Loss['of'], RegExp>> = {
  unstaged: /^[^?!][^ D]/,
  changed: /^(?! D|D )[^?!]/,
  new: /^\?/,
  ignored: /^[?!]/,
  any: /^(?! D|D |!)/,
  unsaved: /^.[^ D]/,
  all: /^(?! D|D )/,
};

/** Returns the arguments with which git lists each file that is new or changed. */
export function createStatusQuery(paths: readonly string[], ...options: readonly string[]): readonly string[] {
  return ['status', '--porcelain', '-z', '--no-renames', '-uall', ...options, '--', ...paths];
}

export function parseStatus(text: string): readonly StatusEntry[] {
  return text.split('\0').flatMap((line) => (line === '' ? [] : [{ name: line.slice(3), state: line.slice(0, 2) }]));
}

/** Returns what git says about the paths of a loss, or undefined if it does not say. */
export function readGitStatus(
  { paths, of }: Loss,
  folder: string,
  scope: Scope,
  { askGit }: Context,
): readonly StatusEntry[] | undefined {
  if (scope.place.host !== undefined || hasPlaceholder(folder)) return undefined;
  const known = paths.some(hasPlaceholder) ? [] : paths;
  // With `matching`, git does not walk through an ignored folder such as node_modules.
  const options = STATES[of].test('!!') ? ['--ignored=matching'] : [];
  const text = askGit?.(folder, createStatusQuery(known, ...options));
  return text === undefined ? undefined : parseStatus(text);
}
