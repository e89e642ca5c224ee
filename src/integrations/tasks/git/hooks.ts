import { accessSync, constants, existsSync } from 'node:fs';
import path from 'node:path';
import { readOptionalText } from '../../../files/read-file.ts';
import { askGit, git, listValues, type GitOptions } from '../../../git/git.ts';

/** The hooks that a commit and a push run in a checkout. */
export interface Hooks {
  readonly folder: string;
  readonly names: readonly string[];
  /** The folder with everything that the hooks read of their own. */
  readonly root: string;
  /** Whether they are in the git folder, which the sandbox hides. */
  readonly isInGitFolder: boolean;
}

const NAMES = ['pre-commit', 'prepare-commit-msg', 'commit-msg', 'post-commit', 'pre-push'];
// Git LFS installs these, and they have nothing to do for a commit of Mandate's.
const ONLY_LFS = /^#!.*\ncommand -v git-lfs .*\ngit lfs [\w-]+ "\$@"\s*$/;

/** Returns the hooks of a checkout, or undefined if it is not on this machine. */
export async function findHooks(checkoutFolder: string, options: GitOptions): Promise<Hooks | undefined> {
  if (!existsSync(checkoutFolder)) return undefined;
  const checkout = { ...options, cwd: checkoutFolder, asUser: true };
  const [paths, gitFolder, top = checkoutFolder] = await Promise.all([
    listValues('core.hooksPath', checkout, 'path'),
    git(['rev-parse', '--path-format=absolute', '--git-common-dir'], checkout),
    askGit(['rev-parse', '--show-toplevel'], checkout),
  ]);
  const folder = path.resolve(top, paths.at(-1) ?? path.join(gitFolder, 'hooks'));
  // Husky has a script for every hook in `.husky/_`, which starts the team's own in `.husky` if that exists.
  const root = path.basename(folder) === '_' ? path.dirname(folder) : folder;
  const names = NAMES.filter((name) => {
    const file = path.join(folder, name);
    return isExecutable(file) && existsSync(path.join(root, name)) && !ONLY_LFS.test(readOptionalText(file));
  });
  return { folder, names, root, isInGitFolder: folder.startsWith(gitFolder + path.sep) };
}

function isExecutable(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
