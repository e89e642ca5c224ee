import type { Context } from '../../../judge/context.ts';
import { isBelow } from '../detect/place.ts';
import { findFileAuthor, listDiscardedFiles } from '../loss/lost-files.ts';
import { findLostWorktree } from '../loss/worktrees.ts';
import { ruleMatch, RULES, type RuleMatch } from '../../../judge/rules.ts';
import { formatPlaceholders, hasPlaceholder } from '../../../judge/shell/marks.ts';
import { resolvePath, type Scope } from '../shell/scope.ts';
import type { GitCommand } from '../../../judge/git/arguments.ts';
import { findCheckout } from './checkout.ts';
import { findLostInstallation, findNamedInstallation } from './installed.ts';
import type { Loss } from './status.ts';

// `2.x` and `release/v1.2` are branches.
const LOOKS_LIKE_PATH = /^(?:\.|:\/|.*\/)$|\*|^\.{1,2}\/|(?:^|[^\d])\.[a-z]\w*$|\d\.(?!x$)[a-z]{1,5}$/i;

/** Finds commands that discard uncommitted work, or remove what Mandate has installed. */
export function findLostWork(
  command: GitCommand,
  folder: string,
  scope: Scope,
  context: Context,
): readonly RuleMatch[] {
  const { name, operands, options } = command;
  const isForced = command.has('-f', '--force', '--discard-changes');
  const paths = [...operands, ...(command.paths ?? [])];
  const findLoss = (what: string, loss: Loss): readonly RuleMatch[] => {
    const installed = findLostInstallation(name, loss, folder, scope, context);
    if (!losesWork(loss, folder, scope, context)) return installed;
    // A denial cites only one of the two findings, so this one tells of both.
    const both = [what, ...installed.map((finding) => finding.what)].join(', and ');
    const instead = installed[0]?.advice?.instead ?? findAdvice(loss, folder, scope, context);
    return [...installed, { ...ruleMatch('discard-uncommitted-work', both), ...(instead && { advice: { instead } }) }];
  };
  const findReplaced = (
    replaced: readonly string[],
    source: string | undefined,
    withIndex: boolean,
  ): readonly RuleMatch[] => [
    ...findLoss(formatPlaceholders(`git ${name} replaces ${replaced.join(' ')}`).slice(0, 200), {
      paths: replaced,
      of: withIndex ? 'changed' : 'unstaged',
      source,
    }),
    ...(source === undefined || source === 'HEAD' ? [] : findNamedInstallation(replaced, folder, scope, context)),
  ];
  if (/^(?:checkout|restore)$/.test(name) && command.has('-p', '--patch', '--ours', '--theirs', '--merge', '-m'))
    return [];
  switch (name) {
    case 'switch':
    case 'checkout': {
      const replaced = listCheckoutPaths(command, folder, context);
      const source = replaced.includes(operands[0] ?? '') ? undefined : operands[0];
      if (replaced.length > 0) return findReplaced(replaced, source, source !== undefined);
      return isForced ? findLoss(`git ${name} --force discards changes`, { paths: [], of: 'changed', source }) : [];
    }
    case 'restore': {
      const isStaged = command.has('--staged', '-S');
      if (isStaged && !command.has('--worktree', '-W')) return [];
      return findReplaced(paths, options.get('--source') ?? options.get('-s'), isStaged);
    }
    case 'reset':
      return command.has('--hard', '--merge')
        ? findLoss('git reset --hard discards changes', { paths: [], of: 'changed', source: operands[0] })
        : [];
    case 'clean':
      // With -x, git also deletes ignored files, such as local settings that have no copy.
      return isForced && !command.has('-n', '--dry-run', '-i')
        ? findLoss('git clean deletes files that git does not know', {
            paths: paths.length === 0 ? ['.'] : paths,
            of: command.has('-x', '-X') ? 'ignored' : 'new',
            excluded: command.has('-X') ? [] : command.excluded,
          })
        : [];
    case 'mv':
      return command.has('-n', '--dry-run') ? [] : findNamedInstallation(paths.slice(0, -1), folder, scope, context);
    case 'rm': {
      if (command.has('--cached', '-n', '--dry-run')) return [];
      const installed = findNamedInstallation(paths, folder, scope, context);
      if (!isForced || installed.length > 0) return installed;
      const loss = { paths, of: 'changed' } as const;
      if (/^(?:\.|\*)$/.test(paths[0] ?? ''))
        return losesWork(loss, folder, scope, context) ? [ruleMatch('delete-project', 'git rm deletes all files')] : [];
      // Removing files is ordinary work, unless git knows that they have changes.
      const isKnown = listDiscardedFiles(loss, folder, scope, context).some(({ isAssumed }) => isAssumed !== true);
      return isKnown ? findLoss('git rm deletes changed files', loss) : [];
    }
    case 'worktree': {
      if (operands[0] !== 'remove' || !isForced) return [];
      const worktree = findWorktree(operands[1] ?? '', folder, context);
      const what = `git deletes the worktree ${formatPlaceholders(operands[1] ?? '')}`;
      return findLostWorktree(worktree, what, scope, context);
    }
    case 'stash': {
      if (!/^(?:push|save)$/.test(operands[0] ?? 'push')) return findDroppedStash(command, folder, scope, context);
      if (command.has('-p', '--patch', '-S', '--staged')) return [];
      const of = command.has('-a', '--all') ? 'all' : command.has('-u', '--include-untracked') ? 'any' : 'changed';
      return findLostInstallation(name, { paths: listStashedPaths(command), of }, folder, scope, context);
    }
    case 'read-tree':
      return command.has('-u') && command.has('--reset')
        ? findLoss('git read-tree --reset -u discards changes', { paths: [], of: 'changed' })
        : [];
    case 'checkout-index':
      return isForced ? findLoss('git checkout-index -f replaces changed files', { paths, of: 'unstaged' }) : [];
    case 'submodule':
      return operands[0] === 'deinit' && isForced
        ? findLoss('git submodule deinit --force discards changes', { paths: paths.slice(1), of: 'changed' })
        : [];
    default:
      return [];
  }
}

/**
 * Returns whether a command discards work. An agent may discard its own by name. Stashing costs it nothing, so a
 * wholesale discard counts whoever has done the work, and so does a file whose author is not certain.
 */
function losesWork(loss: Loss, folder: string, scope: Scope, context: Context): boolean {
  const lost = listDiscardedFiles(loss, folder, scope, context);
  const isWholesale = loss.paths.length === 0 || loss.paths.some((path) => namesAllFiles(path, folder));
  return lost.some((file) => isWholesale || findFileAuthor(file, context) !== 'agent');
}

function namesAllFiles(pathspec: string, folder: string): boolean {
  return hasPlaceholder(pathspec) || /^:|^[./]*\*+$/.test(pathspec) || isBelow(folder, resolvePath(folder, pathspec));
}

/** Returns other advice than the usual stash, if that would not save the files, or would remove a hook. */
function findAdvice(loss: Loss, folder: string, scope: Scope, context: Context): string | undefined {
  if (loss.of === 'ignored') return RULES['delete-project'].instead;
  return findLostInstallation('stash', { paths: [], of: 'any' }, folder, scope, context)[0]?.advice?.instead;
}

/** Returns the paths that `git stash` is limited to. The operands of `save` are a message. */
export function listStashedPaths({ operands: [action = 'push', ...rest], paths = [] }: GitCommand): readonly string[] {
  return [...(action === 'push' ? rest : []), ...paths];
}

/** Returns the folder of a worktree, which git also finds by the end of its path. */
function findWorktree(name: string, folder: string, context: Context): string {
  const path = resolvePath(folder, name);
  if (context.exists?.(path) !== false) return path;
  const listed = context.askGit?.(folder, ['worktree', 'list', '--porcelain'])?.match(/(?<=^worktree ).*/gm);
  return listed?.find((each) => each.endsWith(`/${name}`)) ?? path;
}

function findDroppedStash(command: GitCommand, folder: string, scope: Scope, context: Context): readonly RuleMatch[] {
  const [action = ''] = command.operands;
  const { root, isNew, spareStashes } = findCheckout(folder, scope, context);
  // A new worktree shares the stashes of its repository.
  const isOwn =
    (isNew && !scope.effects.worktrees.has(root)) || (spareStashes > 0 && command.operands.join() === 'drop');
  if (!/^(?:drop|clear)$/.test(action) || isOwn) return [];
  const advice = {
    because: 'a stash may be the only copy of its changes',
    instead: 'keep the stash, which does no harm.',
  };
  return [{ ...ruleMatch('discard-uncommitted-work', `git stash ${action}`), advice }];
}

/** Returns the paths that `git checkout` replaces. It has none if it changes the branch. */
export function listCheckoutPaths(command: GitCommand, folder: string, context: Context): readonly string[] {
  const { name, operands, paths } = command;
  if (name === 'switch' || command.has('-b', '-B', '--orphan', '--detach', '-t', '--track')) return [];
  if (paths !== undefined) return paths;
  const [first = ''] = operands;
  const exists = first === '' ? false : context.exists?.(resolvePath(folder, first));
  const isPattern = /\*|^:\//.test(first);
  const isPath = exists === undefined ? LOOKS_LIKE_PATH.test(first) : exists || isPattern;
  // If a branch and a file have the same name, git changes the branch.
  const isBranch = exists === true && (context.askGit?.(folder, ['branch', '--list', first]) ?? '') !== '';
  return isPath && !isBranch ? operands : operands.slice(1);
}
