import { posix } from 'node:path';
import type { Context } from '../context.ts';
import { losesWork } from '../git/checkout.ts';
import { WORKTREE_ADVICE } from '../git/losses.ts';
import { ruleMatch, type RuleMatch } from '../rules.ts';
import { isSecretFile } from '../secrets.ts';
import type { Scope } from '../shell/scope.ts';

const SETTINGS = /\/\.env(?:\.[\w.-]+)?$|\/\.env\.?\*$/i;
const COPY = /\.(?:bak|backup|old|orig|tmp|new|save)$/;
const SETTINGS_ADVICE = {
  because: 'git has no copy of these settings and secrets',
  instead: 'edit single lines, or keep a copy first in the same command, such as "cp .env .env.bak".',
};

/** Finds the loss of a `.env` file that git does not track. */
export function findLostSettings(
  path: string,
  how: 'delete' | 'overwrite',
  scope: Scope,
  context: Context,
): readonly RuleMatch[] {
  const file = path.replace(/\.?\*$/, '');
  const { copied, tested } = scope.effects;
  // A project's own script knows which of its files it generates.
  if (
    !SETTINGS.test(path) ||
    !isSecretFile(file.toLowerCase()) ||
    COPY.test(file) ||
    copied.has(file) ||
    scope.isInFile
  )
    return [];
  const exists = context.exists?.(file) ?? how === 'delete';
  if (!exists || (how === 'overwrite' && tested.has(file)) || context.readFile?.(file)?.trim() === '') return [];
  const what = `${how === 'delete' ? 'deletes' : 'overwrites'} ${posix.basename(path)}`;
  return isTracked(file, context) ? [] : [{ ...ruleMatch('discard-uncommitted-work', what), advice: SETTINGS_ADVICE }];
}

/** Finds worktrees with uncommitted work in a folder that is deleted, or directly below it. */
export function findLostWorktrees(path: string, scope: Scope, context: Context): readonly RuleMatch[] {
  const folder = path.replace(/\/\*$/, '');
  return [folder, ...(context.listFolders?.(folder) ?? []).map((name) => `${folder}/${name}`)]
    .filter((each) => {
      const repository = context.exists?.(`${each}/.git`) === true ? context.findRepository?.(each) : undefined;
      return (
        repository?.root === each &&
        repository.main !== each &&
        losesWork({ paths: [], of: 'any' }, each, scope, context)
      );
    })
    .map((each) => ({ ...ruleMatch('discard-uncommitted-work', `deletes ${each}`), advice: WORKTREE_ADVICE }));
}

/** Returns whether git can restore a file: it is tracked, and has no changes. */
export function isCommitted(path: string, context: Context): boolean {
  if (context.findRepository?.(path) === undefined || !isTracked(path, context)) return false;
  return context.askGit?.(posix.dirname(path), ['status', '--porcelain', '--', posix.basename(path)]) === '';
}

function isTracked(path: string, context: Context): boolean {
  return (context.askGit?.(posix.dirname(path), ['ls-files', '--', posix.basename(path)]) ?? '') !== '';
}
