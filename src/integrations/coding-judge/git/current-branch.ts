import type { Context } from '../../../judge/context.ts';
import { findGitStart, listFolderOptions } from '../projects/site.ts';
import { getProgramName } from '../../../judge/shell/arguments.ts';
import { hasPlaceholder } from '../../../judge/shell/marks.ts';
import type { Checkout, Scope } from '../shell/scope.ts';
import { UNCERTAIN, findLastSwitch } from '../shell/switch-log.ts';
import { findCheckout } from './checkout.ts';

// Built-in rules make do with the likely branch, `Checkout.branch`. Conditions only get a branch that is certain.

/** Returns the branch on which a command would run, or that of one of its files. Returns undefined if it's uncertain. */
export type BranchFinder = (file?: string) => string | undefined;

// What `.git/HEAD` names in a repository that stores its references in a reftable.
const REFTABLE_HEAD = '.invalid';
// Each one costs a lookup on the disk, for each command.
const MAX_FOLDERS = 20;

/** Captures the state before a command. The disk is only read once a condition needs the branch. */
export function createBranchFinder(words: readonly string[], scope: Scope, context: Context): BranchFinder {
  const { latest } = scope.effects.switches;
  const folder = findWorkingFolder(words, scope);
  if (folder === undefined) return UNCERTAIN;

  const { otherFolders } = scope;
  const findAt = (path: string): string | undefined => {
    if (hasPlaceholder(path)) return undefined;

    const ofPath = findRealCheckout(path, scope, context);
    const isInCheckout = ofPath.isNew || context.findRepository?.(ofPath.root) !== undefined;
    const checkout = isInCheckout ? ofPath : findRealCheckout(folder, scope, context);
    const last = findLastSwitch(latest, checkout.root);
    const branch = last === undefined ? readFirstBranch(checkout, context) : last.getBranch();
    return branch !== undefined && isBranchName(branch) ? branch : undefined;
  };
  return (file) => {
    const named = isGit(words) ? undefined : listFolderOptions(words).at(-1)?.folder;
    const branch = findAt(file ?? scope.resolvePath(named ?? '', folder));
    const isTypo = context.exists?.(folder) === false && !findCheckout(folder, scope, context).isNew;
    // After `cd typo;` the shell is still where it started.
    const others = isTypo ? [...otherFolders, context.folder ?? context.project] : otherFolders;
    const isCertain = others.length <= MAX_FOLDERS && others.every((other) => findAt(other) === branch);
    return isCertain ? branch : undefined;
  };
}

/** Returns a folder in the checkout that a command works in, or undefined if the judge can't see that checkout. */
export function findWorkingFolder(words: readonly string[], scope: Scope): string | undefined {
  const { host, container } = scope.place;
  if (host !== undefined || container !== undefined) return undefined;
  if (scope.variables.has('GIT_DIR') || words.some((word) => word.startsWith('--git-dir'))) return undefined;

  const folder = isGit(words) ? findGitStart(words, scope) : scope.folder;
  return hasPlaceholder(folder) || folder.includes('*') ? undefined : folder;
}

/** Like `findCheckout`, but follows symbolic links as git does. */
export function findRealCheckout(path: string, scope: Scope, context: Context): Checkout {
  const checkout = findCheckout(path, scope, context);
  const real = context.resolveLinks?.(path) ?? path;
  return checkout.isNew || real === path ? checkout : findCheckout(real, scope, context);
}

export function isGit([program = '']: readonly string[]): boolean {
  return /^(?:git|hub)$/i.test(getProgramName(program));
}

/** Returns whether a program runs its command in folders that the judge doesn't list. */
export function visitsFolders(words: readonly string[]): boolean {
  return words.includes('-execdir') || (isGit(words) && words.includes('submodule'));
}

function readFirstBranch({ root, firstBranch }: Checkout, context: Context): string | undefined {
  const branch =
    firstBranch === REFTABLE_HEAD ? context.askGit?.(root, ['branch', '--show-current'])?.trim() : firstBranch;
  return branch || readRebasedBranch(root, context);
}

/** A rebase detaches `HEAD`, but its commits still end up on the branch. */
function readRebasedBranch(root: string, { askGit, readFile }: Context): string | undefined {
  const folder = askGit?.(root, ['rev-parse', '--absolute-git-dir'])?.trim();
  if (folder === undefined) return undefined;
  const head = readFile?.(`${folder}/rebase-merge/head-name`) ?? readFile?.(`${folder}/rebase-apply/head-name`);
  return /^refs\/heads\/(.+)/.exec(head ?? '')?.[1];
}

/** Rules out `-`, `HEAD~2`, `@{-1}` and values that are only known at run time. */
function isBranchName(name: string): boolean {
  return !hasPlaceholder(name) && !/^(?:[-@]|(?:[A-Z]+_)?HEAD)?$|[\s~^:?*[\\]|@\{|\.\./.test(name);
}
