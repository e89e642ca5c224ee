import { posix } from 'node:path';
import type { Context } from '../../../judge/context.ts';
import { getProgramName } from '../../../judge/shell/arguments.ts';
import { ANY_CHECKOUT, UNCERTAIN, type LazyBranch } from '../shell/switch-log.ts';
import type { Invocation } from '../shell/visitor.ts';
import { parseGitCommand, type GitCommand } from '../../../judge/git/arguments.ts';
import { findRealCheckout, findWorkingFolder, isGit } from './current-branch.ts';
import { listCheckoutPaths } from './losses.ts';
import { findNewHead } from './push-state.ts';

// With `--delete-branch`, merging or closing a pull request switches to the default branch.
const FORGE_SWITCH =
  /^(?:gh co|(?:gh pr|glab mr) checkout|gh pr (?:merge|close).* (?:-\w*d\w*|--delete-branch)|gh issue develop.* (?:-c|--checkout))(?: |$)/s;
const LOOKS_LIKE_COMMIT = /^(?:origin|upstream|refs|tags)\/|^[\da-f]{7,}$|^v?\d+\.\d/;

/** Logs a command that changes the current branch. */
export function trackSwitch({ words, scope }: Invocation, context: Context): void {
  const [program = '', ...args] = words;
  const name = getProgramName(program);
  if (!isGit(words) && name !== 'gh' && name !== 'glab') return;
  // Unlike a container, another machine can't share a checkout with this one.
  if (scope.place.host !== undefined) return;

  const folder = findWorkingFolder(words, scope);
  const { switches } = scope.effects;
  const log = (getBranch: LazyBranch): void => {
    if (folder === undefined) switches.add(ANY_CHECKOUT, UNCERTAIN);
    else switches.add(findRealCheckout(folder, scope, context).root, getBranch);
  };
  if (!isGit(words)) {
    if (FORGE_SWITCH.test([name, ...args].join(' '))) log(UNCERTAIN);
    return;
  }

  const command = parseGitCommand(args);
  const target = command.has('-h', '--help') ? undefined : readSwitch(command, folder ?? scope.folder, context);
  if (target !== undefined) log(target);
}

/** Returns the branch of the checkout that `git init`, `git clone` or `git worktree add` creates. */
export function readCreatedBranch(command: GitCommand, folder: string, context: Context): LazyBranch {
  const { name, options, operands } = command;
  const named = ['-b', '-B', '--branch', '--initial-branch'].map((option) => options.get(option)).find(Boolean);
  if (named !== undefined) return () => named;
  if (name !== 'worktree' || command.has('-d', '--detach')) return UNCERTAIN;

  const [, path = '', start] = operands;
  return start === undefined ? () => posix.basename(path) : () => confirmBranch(start, folder, context);
}

/** Returns undefined for a command that stays on its branch. */
function readSwitch(command: GitCommand, folder: string, context: Context): LazyBranch | undefined {
  const { name, operands, options, paths = [] } = command;
  if (name !== 'checkout' && name !== 'switch') return movesHead(command) ? UNCERTAIN : undefined;
  if (command.has('-d', '--detach')) return UNCERTAIN;

  const created = options.get('--orphan') ?? findNewHead(command, undefined);
  if (created !== undefined) return () => created;

  const [target] = [...operands, ...paths];
  if (target === undefined) return undefined;
  if (name === 'switch') return () => target;

  const restoresFiles =
    command.has('-p', '--patch', '--pathspec-from-file') || listCheckoutPaths(command, folder, context).length > 0;
  return restoresFiles ? undefined : () => confirmBranch(target, folder, context);
}

function movesHead(command: GitCommand): boolean {
  if (command.name === 'branch') return command.has('-m', '-M', '--move');
  return command.name === 'bisect' || findNewHead(command, undefined) !== undefined;
}

/** Unlike `git switch NAME`, `git checkout NAME` also succeeds for a tag, a commit or a deleted file. */
function confirmBranch(name: string, folder: string, { askGit }: Context): string | undefined {
  if (askGit === undefined) return LOOKS_LIKE_COMMIT.test(name) ? undefined : name;

  const reference = askGit(folder, ['rev-parse', '--verify', '--quiet', '--symbolic-full-name', name]);
  if (reference !== undefined) return reference.trim() === `refs/heads/${name}` ? name : undefined;

  // The branch may only exist on a remote, or be created earlier in the call.
  const isNoFile = askGit(folder, ['ls-files', '--', name]) === '';
  return isNoFile && !LOOKS_LIKE_COMMIT.test(name) ? name : undefined;
}
