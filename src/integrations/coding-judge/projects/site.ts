import { posix } from 'node:path';
import { getProgramName } from '../../../judge/shell/arguments.ts';
import type { Scope } from '../shell/scope.ts';

/** Where on this machine a command runs. */
export interface Site {
  /** The folder in which its relative paths start. Unset in a container and on another machine. */
  readonly start: string | undefined;
  /** That folder, and those in which it counts as running too, such as `shop` for `git -C shop push`. */
  readonly folders: readonly string[];
  /** Those of them that options name. They also hold for the commands that it starts. */
  readonly chosen: readonly string[];
}

/** An option that names the folder in which a program works. */
interface FolderOption {
  readonly folder: string;
  /** The indexes of its words. */
  readonly indexes: readonly number[];
}

const FOLDER_OPTION =
  /^(?:-C|--?chdir|--(?:prefix|dir|cwd|directory|project(?:-dir(?:ectory)?)?|work-?(?:dir|tree)|working-directory|git-dir))(?:=(.+))?$|^-C(.+)$/s;
const GIT_FOLDER_VARIABLES = ['GIT_DIR', 'GIT_WORK_TREE'];

export function listFolderOptions(words: readonly string[]): FolderOption[] {
  return words.flatMap((word, index): FolderOption[] => {
    const match = word.startsWith('-') ? FOLDER_OPTION.exec(word) : null;
    if (match === null) return [];
    const attached = match[1] ?? match[2];
    if (attached !== undefined) return [{ folder: attached, indexes: [index] }];
    const next = words[index + 1];
    return next === undefined ? [] : [{ folder: next, indexes: [index, index + 1] }];
  });
}

/** Returns the site of a command. `caller` is that of the command that has started it, such as `ssh` or `npm test`. */
export function findSite(words: readonly string[], scope: Scope, caller: Site | undefined): Site {
  const { host, container, mounts } = scope.place;
  if (host !== undefined || container !== undefined)
    return { start: undefined, folders: [...(caller?.folders ?? []), ...(mounts?.values() ?? [])], chosen: [] };
  const chosen = [...(caller?.chosen ?? []), ...listChosenFolders(words, scope)];
  const script = scope.isInFile ? scope.variables.get('BASH_SOURCE') : undefined;
  // A project's script belongs to that project, wherever it goes.
  const ofScript = script === undefined ? [] : [posix.dirname(script), ...(caller?.folders ?? [])];
  return { start: scope.folder, folders: [...new Set([scope.folder, ...chosen, ...ofScript])], chosen };
}

function listChosenFolders(words: readonly string[], scope: Scope): string[] {
  const program = getProgramName(words[0] ?? '');
  // The simulation itself changes the folder for `env -C`.
  if (program === 'env') return [];
  const named = listFolderOptions(words).map(({ folder }) => scope.resolvePath(folder));
  if (program !== 'git') return named;
  const byVariables = GIT_FOLDER_VARIABLES.flatMap((name) => scope.variables.get(name) ?? []);
  return [...named, findGitStart(words, scope), ...byVariables.map((path) => scope.resolvePath(path))];
}

/** Returns the folder in which the paths of a command of git start. Each `-C` continues from the one before. */
export function findGitStart(words: readonly string[], scope: Scope): string {
  let { folder } = scope;
  for (let index = 1; words[index]?.startsWith('-') === true; index += 1) {
    const option = words[index];
    if (option === '-C' || option === '-c') index += 1;
    if (option === '-C') folder = scope.resolvePath(words[index] ?? '', folder);
  }
  return folder;
}
