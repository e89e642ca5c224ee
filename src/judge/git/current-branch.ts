import type { Context } from '../context.ts';
import { findGitStart, listFolderOptions } from '../projects/site.ts';
import { getProgramName } from '../shell/arguments.ts';
import { hasPlaceholder } from '../shell/marks.ts';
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
    const isCertain = otherFolders.length <= MAX_FOLDERS && otherFolders.every((other) => findAt(other) === branch);
    return isCertain ? branch : undefined;
  };
}

/** Returns a folder in the checkout that a command works in, or undefined if the judge can't see that checkout. */
export function findWorkingFolder(words: readonly string[], scope: Scope): string | undefined {
  const { host, container } = scope.place;
  if (host !== undefined || container !== undefined) return undefined;
  if (scope.variables.has('GIT_DIR') || words.some((word) => word.startsWith('--git-dir'))) return undefined;

  const folder = isGit(words) ? findGitStart(words, scope) : scope.folder;
  return hasPlaceholder(folder) ? undefined : folder;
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

function readFirstBranch({ root, firstBranch }: Checkout, { askGit }: Context): string | undefined {
  return firstBranch === REFTABLE_HEAD ? askGit?.(root, ['branch', '--show-current'])?.trim() : firstBranch;
}

/** Rules out `-`, `HEAD~2`, `@{-1}` and values that are only known at run time. */
function isBranchName(name: string): boolean {
  return !hasPlaceholder(name) && !/^(?:[-@]|(?:[A-Z]+_)?HEAD)?$|[\s~^:?*[\\]|@\{|\.\./.test(name);
}
