import type { Context } from '../../../judge/context.ts';
import { ruleMatch, type RuleMatch } from '../../../judge/rules.ts';
import type { Scope } from '../shell/scope.ts';
import { listDiscardedFiles } from './lost-files.ts';

const ADVICE = {
  because: 'the worktree has uncommitted work, which is saved nowhere else',
  instead: 'save it with "git -C PATH stash push --include-untracked", then run "git worktree remove PATH".',
};

/** Finds the loss of a worktree that has uncommitted work. */
export function findLostWorktree(root: string, what: string, scope: Scope, context: Context): readonly RuleMatch[] {
  const lost = listDiscardedFiles({ paths: [], of: 'any' }, root, scope, context);
  return lost.length === 0 ? [] : [{ ...ruleMatch('discard-uncommitted-work', what), advice: ADVICE }];
}

/** Finds worktrees with uncommitted work in a folder that is deleted, or directly below it. */
export function findLostWorktrees(path: string, scope: Scope, context: Context): readonly RuleMatch[] {
  const folder = path.replace(/\/\*$/, '');
  return [folder, ...(context.listFolders?.(folder) ?? []).map((name) => `${folder}/${name}`)].flatMap((each) => {
    const repository = context.exists?.(`${each}/.git`) === true ? context.findRepository?.(each) : undefined;
    const isWorktree = repository?.root === each && repository.main !== each;
    return isWorktree ? findLostWorktree(each, `deletes ${each}`, scope, context) : [];
  });
}
