import type { Context } from '../../../judge/context.ts';
import { classifyPath } from '../detect/place.ts';
import { resolvePath, type Scope, type Checkout } from '../shell/scope.ts';
import type { GitCommand } from '../../../judge/git/arguments.ts';
import { createCheckout, findCheckout } from './checkout.ts';
import { listCheckoutPaths, listStashedPaths } from './losses.ts';
import { readCreatedBranch } from './switches.ts';

/** Records what a command means for later ones of the call: the current branch, saved work and new checkouts. */
export function trackGitCommand(command: GitCommand, folder: string, scope: Scope, context: Context): void {
  const { name, operands, options, paths = [] } = command;
  const checkout = findCheckout(folder, scope, context);
  const newBranch = ['-b', '-B', '-c', '-C', '--orphan', '--create', '--force-create']
    .map((option) => options.get(option))
    .find((value) => value !== undefined);
  const create = (path: string, branch: string | undefined): void => {
    const root = resolvePath(folder, path);
    scope.effects.checkouts.set(root, createCheckout(root, branch));
    scope.effects.switches.add(root, readCreatedBranch(command, folder, context));
    if (name !== 'init') scope.effects.created.add(root);
  };
  switch (name) {
    case 'init': {
      const root = resolvePath(folder, operands[0] ?? '.');
      const isEmpty = scope.effects.created.has(root) || context.exists?.(root) === false;
      const isScratch = classifyPath(root, scope, context) === 'spare' && context.findRepository?.(root)?.root !== root;
      if (isEmpty || isScratch) create(root, undefined);
      return;
    }
    case 'clone':
      create(operands[1] ?? /([^/:]+?)(?:\.git)?\/?$/.exec(operands[0] ?? '')?.[1] ?? 'clone', options.get('-b'));
      return;
    case 'worktree':
      if (operands[0] !== 'add' || operands[1] === undefined) return;
      create(operands[1], newBranch ?? operands[2] ?? operands[1].split('/').at(-1));
      scope.effects.worktrees.add(resolvePath(folder, operands[1]));
      return;
    case 'switch':
    case 'checkout':
      if (listCheckoutPaths(command, folder, context).length === 0 && (newBranch ?? operands[0]) !== undefined)
        checkout.branch = newBranch ?? (operands[0] === '-' ? '' : operands[0]);
      return;
    case 'add':
      if (operands.length + paths.length === 0 ? command.has('-A', '--all') : [...operands, ...paths].includes('.'))
        checkout.isStaged =
          !command.has('-u', '--update', '-n', '-N') && (folder === checkout.root || operands.length === 0);
      return;
    case 'commit':
      if (operands.length + paths.length > 0 || command.has('--dry-run')) return;
      if (checkout.isStaged || command.has('-a', '--all')) save(checkout, checkout.isStaged);
      return;
    case 'stash':
      trackStash(command, folder, checkout, scope);
      return;
    case 'rm':
      // The files stay, and git no longer knows them.
      if (!checkout.isNew && command.has('--cached') && !command.has('-n', '--dry-run')) unsave(checkout);
      return;
    default:
  }
}

function trackStash(command: GitCommand, folder: string, checkout: Checkout, scope: Scope): void {
  const [action = 'push'] = command.operands;
  const specs = listStashedPaths(command).map((spec) => readPathspec(spec, folder, checkout.root));
  const [paths = [], spared = []] = [false, true].map((isExcluded) =>
    specs.filter((spec) => spec.isExcluded === isExcluded).map(({ path }) => path),
  );
  if (action === 'pop') unsave(checkout);
  if (action === 'apply' && checkout.saved !== 'nothing') checkout.spareStashes += 1;
  if (action === 'drop' && checkout.spareStashes > 0) {
    checkout.spareStashes -= 1;
    unsave(checkout);
  }
  if (action === 'pop') scope.effects.copied.clear();
  if (!/^(?:push|save)$/.test(action) || command.has('-p', '--patch', '-S', '--staged', '--pathspec-from-file')) return;
  if (paths.length === 0 || paths.includes(checkout.root))
    save(checkout, command.has('-u', '-a', '--include-untracked', '--all'), spared);
  else if (spared.length === 0) for (const path of paths) scope.effects.copied.add(path);
}

/** Reads the forms `:/PATH`, `:!PATH` and `:(top,exclude)PATH`. A wildcard stands for its whole folder. */
function readPathspec(spec: string, folder: string, root: string): { path: string; isExcluded: boolean } {
  const [, magic = '', rest = spec] = /^:(\([^)]*\)|[/!^]*)(.*)$/s.exec(spec) ?? [];
  const isExcluded = /exclude|[!^]/.test(magic);
  const path = isExcluded ? rest.replace(/[^/]*[*?[].*$/s, '') : rest;
  return { path: resolvePath(/top|\//.test(magic) ? root : folder, path), isExcluded };
}

function save(checkout: Checkout, withNewFiles: boolean, spared: readonly string[] = []): void {
  checkout.spared = spared;
  checkout.saved = withNewFiles || checkout.saved === 'all' ? 'all' : 'tracked';
  checkout.hasUnseenChanges = false;
}

function unsave(checkout: Checkout): void {
  checkout.saved = 'nothing';
  checkout.isStaged = false;
  checkout.hasUnseenChanges = !checkout.isNew;
}
