import { mayBeSharedBranch } from '../../policy/classify/branches.ts';
import type { Context } from '../context.ts';
import { createRuleFinding } from '../rules.ts';
import type { Finding } from '../rules.ts';
import { hasOption, listOperands, getProgramName, countArgumentsBeforeOperands } from '../shell/arguments.ts';
import { hasPlaceholder, formatPlaceholders } from '../shell/marks.ts';
import type { Scope } from '../shell/scope.ts';
import type { Invocation } from '../shell/visitor.ts';

const GLOBAL_OPTIONS = '-C -c --git-dir --work-tree --namespace --exec-path --config-env';
// Programs generate these files, so losing changes to them does no harm.
const GENERATED =
  /(?:^|\/)(?:package-lock\.json|npm-shrinkwrap\.json|yarn\.lock|pnpm-lock\.yaml|bun\.lockb?|Cargo\.lock|poetry\.lock|uv\.lock|Gemfile\.lock|composer\.lock|go\.sum|flake\.lock|node_modules|dist|build|out|target|coverage|\.next|\.nuxt|\.turbo|\.cache|__pycache__|\.pytest_cache|__snapshots__|tmp|vendor|generated)(?:\/|$)|\.(?:snap|pyc|log|orig|rej|tsbuildinfo)$/;

/**
 * Finds commands that rewrite shared branches, lose uncommitted work or skip hooks. Records in `scope` which branch is
 * current and which changes are saved.
 */
export function findGitRisksAndUpdateScope({ words, scope }: Invocation, context: Context): readonly Finding[] {
  const [program = '', ...given] = words;
  if (!/^(?:git|hub)$/.test(getProgramName(program))) return [];
  const at = countArgumentsBeforeOperands(given, GLOBAL_OPTIONS);
  const [command = '', ...args] = given.slice(at);
  const checks = findHooksDisabledBySettings(given.slice(0, at), command, args, scope);
  // Checking for uncommitted changes is slow, and only these commands can lose them.
  const isAtRisk = /^(?:switch|checkout|clean|reset|restore|rm|read-tree|checkout-index|submodule)$/.test(command);
  const hasChangesAtRisk = (): boolean => {
    const status = context.askGit?.(context.project, ['status', '--porcelain']);
    return status === undefined
      ? context.isDirty
      : (keepsUntrackedFiles(command, args) ? /^(?!\?\? )./m : /./).test(status);
  };
  const isDirty = isAtRisk && scope.saved === 'nothing' && hasChangesAtRisk();
  const branch = scope.branch ?? context.branch ?? '';
  switch (command) {
    case 'push':
      return [...checks, ...findSharedBranchRewrite(args, branch)];
    case 'switch':
    case 'checkout':
      return [...checks, ...findLossByCheckout(command, args, isDirty, (name) => (scope.branch = name))];
    case 'stash':
      if (/^(?:push|save|-.*|)$/.test(args[0] ?? '')) {
        scope.saved = hasOption(args, '-u', '-a', '--include-untracked', '--all') ? 'all' : 'tracked';
      }
      return checks;
    case 'commit':
      if (scope.isStaged) scope.saved = 'all';
      else if (hasOption(args, '-a', '--all')) scope.saved = 'tracked';
      return checks;
    case 'add':
      if (hasOption(args, '-A', '--all') || listOperands(args).includes('.')) scope.isStaged = true;
      return checks;
    default:
      return [
        ...checks,
        ...findLossByNonCheckoutCommand(
          command,
          args,
          isDirty,
          command === 'clean' && scope.saved !== 'all' && hasChangesAtRisk(),
        ),
      ];
  }
}

/**
 * Returns whether a command changes only tracked files. With another commit, it could also overwrite untracked ones.
 */
function keepsUntrackedFiles(command: string, args: readonly string[]): boolean {
  if (command === 'restore') return !args.some((arg) => /^(?:-[a-zA-Z]*s|--source)/.test(arg));
  return /^(?:reset --hard(?: HEAD)?|checkout (?:\.|-- .+))$/.test([command, ...args].join(' '));
}

function findSharedBranchRewrite(args: readonly string[], current: string): readonly Finding[] {
  if (hasOption(args, '--dry-run') || args.some((arg) => /^-[a-z]*n[a-z]*$/.test(arg) && !arg.startsWith('-o')))
    return [];
  const names = listOperands(args, '-o --push-option --repo --receive-pack --exec');
  const isForced = args.some((arg) =>
    /^(?:--force(?:-with-lease(?:=.*)?)?|-[a-np-z]*f[a-np-z]*|--mirror|--prune)$/.test(arg),
  );
  const deletes = args.some((arg) => /^(?:-d|--delete)$/.test(arg));
  const refs = names.slice(1);
  if (isForced && hasOption(args, '--all', '--mirror', '--branches'))
    return [createRuleFinding('rewrite-shared-branch', 'git push replaces all branches')];
  if (isForced && hasOption(args, '--tags') && refs.length === 0) return [];
  const changed = isForced || deletes ? (refs.length === 0 ? ['HEAD'] : refs) : refs.filter((ref) => /^[+:]/.test(ref));
  return changed
    .map((ref) => ref.replace(/^\+/, '').split(':').at(-1) ?? '')
    .map((name) => (/^(?:HEAD|@)$/.test(name) ? current : name))
    .filter((name) => !name.startsWith('refs/tags/') && (hasPlaceholder(name) || mayBeSharedBranch(name)))
    .map((name) => {
      const branch = formatPlaceholders(name) || 'the current branch';
      const what = deletes ? `git push deletes ${branch}` : `git push replaces the history of ${branch}`;
      return createRuleFinding('rewrite-shared-branch', what);
    });
}

function findLossByCheckout(
  command: string,
  args: readonly string[],
  isDirty: boolean,
  onBranchChange: (branch: string) => void,
): readonly Finding[] {
  const createFindingIfDirty = (what: string): readonly Finding[] =>
    isDirty ? [createRuleFinding('discard-uncommitted-work', what)] : [];
  if (hasOption(args, '-p', '--patch', '--ours', '--theirs', '--merge')) return [];
  if (hasOption(args, '-f', '--force', '--discard-changes'))
    return createFindingIfDirty(`git ${command} --force throws changes away`);
  const names = listOperands(args, '--conflict');
  const dashes = args.indexOf('--');
  if (args.some((arg) => /^(?:-[bBcC]|--orphan|--create)$/.test(arg)) || command === 'switch') {
    if (names[0] !== undefined) onBranchChange(names[0]);
    return [];
  }
  const looksLikePath = (name: string): boolean => /^(?:\.|:\/|\*|.*\/)$|^\.{1,2}\/|\.[a-z]\w{0,4}$/i.test(name);
  const paths =
    dashes >= 0
      ? args.slice(dashes + 1)
      : names.filter((name, index) => looksLikePath(name) || (index > 0 && names.length > 1));
  if (paths.length === 0) {
    if (names[0] !== undefined) onBranchChange(names[0]);
    return [];
  }
  return paths.every((path) => GENERATED.test(path))
    ? []
    : createFindingIfDirty(`git checkout replaces ${paths.join(' ')}`);
}

function findLossByNonCheckoutCommand(
  command: string,
  args: readonly string[],
  isDirty: boolean,
  hasNewFiles: boolean,
): readonly Finding[] {
  const createLossFinding = (what: string): readonly Finding[] => [createRuleFinding('discard-uncommitted-work', what)];
  const paths = listOperands(args, '-s --source -e --exclude');
  const areGenerated = paths.length > 0 && paths.every((path) => GENERATED.test(path));
  switch (command) {
    case 'clean': {
      // With -x, git also deletes ignored files, such as local settings that have no copy.
      const isForced = hasOption(args, '-f', '--force') && !hasOption(args, '-n', '--dry-run', '-i');
      return isForced && (hasNewFiles || hasOption(args, '-x', '-X')) && !areGenerated
        ? createLossFinding('git clean deletes files that git does not know')
        : [];
    }
    case 'reset':
      return isDirty && hasOption(args, '--hard', '--merge')
        ? createLossFinding('git reset --hard discards changes')
        : [];
    case 'restore': {
      const isStagedOnly = hasOption(args, '--staged', '-S') && !hasOption(args, '--worktree', '-W');
      if (!isDirty || isStagedOnly || areGenerated || hasOption(args, '-p', '--patch', '--ours', '--theirs')) return [];
      return createLossFinding(`git restore replaces ${paths.join(' ')}`);
    }
    case 'rm':
      return isDirty &&
        hasOption(args, '-f', '--force') &&
        !hasOption(args, '--cached') &&
        /^(?:\.|\*)$/.test(paths[0] ?? '')
        ? [createRuleFinding('delete-project', 'git rm deletes all files')]
        : [];
    case 'read-tree':
      return isDirty && hasOption(args, '-u') && hasOption(args, '--reset')
        ? createLossFinding('git read-tree --reset -u discards changes')
        : [];
    case 'checkout-index':
      return isDirty && hasOption(args, '-f') ? createLossFinding('git checkout-index -f replaces changed files') : [];
    case 'submodule':
      return isDirty && args.includes('deinit') && hasOption(args, '-f', '--force')
        ? createLossFinding('git submodule deinit --force discards changes')
        : [];
    default:
      return [];
  }
}

function findHooksDisabledBySettings(
  options: readonly string[],
  command: string,
  args: readonly string[],
  scope: Scope,
): readonly Finding[] {
  const off = ['HUSKY', 'LEFTHOOK'].find((name) => scope.variables.get(name) === '0');
  if (/^(?:commit|push|merge|rebase|am)$/.test(command) && (off !== undefined || scope.variables.has('SKIP'))) {
    return [createRuleFinding('skip-checks', `git ${command} with ${off ?? 'SKIP'} set`)];
  }
  const settings = [
    ...options,
    ...(command === 'config' ? [args.filter((arg) => !arg.startsWith('-')).join('=')] : []),
  ];
  const setting = settings.find((each) => /^(?:set=)?core\.hookspath=/i.test(each));
  const isUsual = /=(?:\.husky(?:\/_)?|\.?githooks|\.hooks|hooks)\/?$/i.test(setting ?? '');
  return setting === undefined || isUsual
    ? []
    : [createRuleFinding('skip-checks', `git runs without its hooks: ${setting}`)];
}
