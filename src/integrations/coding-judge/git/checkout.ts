import type { Context } from '../../../judge/context.ts';
import { classifyPath, isBelow } from '../detect/place.ts';
import { getOptionValue, listOptionValues } from '../../../judge/shell/arguments.ts';
import { hasPlaceholder } from '../../../judge/shell/marks.ts';
import type { Checkout, Scope } from '../shell/scope.ts';
import type { GitCommand } from '../../../judge/git/arguments.ts';

/** Returns the folder that git works in, after `-C` and similar settings. */
export function findGitFolder({ settings }: GitCommand, scope: Scope): string {
  const tree = getOptionValue(settings, '--work-tree') ?? scope.variables.get('GIT_WORK_TREE');
  const history = getOptionValue(settings, '--git-dir') ?? scope.variables.get('GIT_DIR');
  const steps = [...listOptionValues(settings, '-C'), tree ?? history?.replace(/\.git\/?$/, '') ?? ''];
  return steps.reduce((folder, step) => scope.resolvePath(step, folder), scope.folder);
}

export function findCheckout(folder: string, scope: Scope, context: Context): Checkout {
  const { checkouts } = scope.effects;
  const isHere = scope.place.host === undefined && !hasPlaceholder(folder);
  const own = context.findRepository?.(context.project)?.root ?? context.project;
  const repository = isHere ? context.findRepository?.(folder) : undefined;
  const root = repository?.root ?? (isHere && isBelow(folder, own) ? own : folder);
  const created = [...checkouts.values()].findLast(
    (each) => each.isNew && isBelow(folder, each.root) && (repository === undefined || isBelow(each.root, root)),
  );
  const firstBranch = root === own ? context.branch : repository?.branch;
  const checkout = created ??
    checkouts.get(root) ?? {
      ...createCheckout(root, firstBranch),
      firstBranch,
      isNew: false,
      // Without an answer of git, only a temporary folder is safe.
      isDirty:
        root === own ? context.isDirty : repository !== undefined || classifyPath(root, scope, context) !== 'spare',
    };
  checkouts.set(checkout.root, checkout);
  return checkout;
}

/** Returns the state of a checkout that the call creates. */
export function createCheckout(root: string, branch: string | undefined): Checkout {
  return {
    root,
    branch,
    head: undefined,
    settings: [],
    isNew: true,
    isDirty: false,
    saved: 'nothing',
    spared: [],
    isStaged: false,
    hasUnseenChanges: false,
    spareStashes: 0,
  };
}
