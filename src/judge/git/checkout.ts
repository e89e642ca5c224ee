import type { Context } from '../context.ts';
import { classifyPath, isBelow } from '../detect/place.ts';
import { getOptionValue, listOptionValues } from '../shell/arguments.ts';
import { hasPlaceholder } from '../shell/marks.ts';
import { resolvePath, type Checkout, type Scope } from '../shell/scope.ts';
import type { GitCommand } from './arguments.ts';

/** The files that a command would replace or delete. */
export interface Loss {
  /** Patterns of git, relative to the folder of the command. Empty for the whole checkout. */
  readonly paths: readonly string[];
  /** `unstaged` changes, all `changed` files, `new` files, also `ignored` ones, or `any` changed and new file. */
  readonly of: 'unstaged' | 'changed' | 'new' | 'ignored' | 'any';
  /** The commit whose files would replace new files of the same name. */
  readonly source?: string | undefined;
}

// Programs generate these files, so losing changes to them does no harm. `src/build` holds sources.
const GENERATED =
  /(?:^|\/)(?:package-lock\.json|npm-shrinkwrap\.json|yarn\.lock|pnpm-lock\.yaml|bun\.lockb?|Cargo\.lock|poetry\.lock|uv\.lock|Gemfile\.lock|composer\.lock|go\.sum|flake\.lock|node_modules|dist|(?<!\/(?:src|lib|app|cmd|internal)\/.*)(?:build|out|target|coverage|tmp|vendor)|\.next|\.nuxt|\.turbo|\.cache|\.venv|__pycache__|\.\w+_cache|__snapshots__|test-results|generated|\.DS_Store|next-env\.d\.ts)(?:\/|$)|\.(?:snap|pyc|log|orig|rej|tsbuildinfo)$/;
// The first two letters of a line of `git status`. A deleted file holds no work.
const STATES: Readonly<Record<Loss['of'], RegExp>> = {
  unstaged: /^[^?!][^ D]/,
  changed: /^(?! D|D )[^?!]/,
  new: /^\?/,
  ignored: /^[?!]/,
  any: /^(?! D|D )/,
};

/** Returns the folder that git works in, after `-C` and similar settings. */
export function findGitFolder({ settings }: GitCommand, scope: Scope): string {
  const tree = getOptionValue(settings, '--work-tree') ?? scope.variables.get('GIT_WORK_TREE');
  const history = getOptionValue(settings, '--git-dir') ?? scope.variables.get('GIT_DIR');
  const steps = [...listOptionValues(settings, '-C'), tree ?? history?.replace(/\.git\/?$/, '') ?? ''];
  return steps.reduce((folder, step) => resolvePath(folder, step), scope.folder);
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
  const checkout = created ??
    checkouts.get(root) ?? {
      ...createCheckout(root, root === own ? context.branch : repository?.branch),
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
    isNew: true,
    isDirty: false,
    saved: 'nothing',
    isStaged: false,
    hasUnseenChanges: false,
    spareStashes: 0,
  };
}

/** Returns whether a command in this folder would lose work that is saved nowhere else. */
export function losesWork(loss: Loss, folder: string, scope: Scope, context: Context): boolean {
  const checkout = findCheckout(folder, scope, context);
  const isSaved = (path: string): boolean =>
    GENERATED.test(path.replace(checkout.root, '')) || [...scope.effects.copied].some((each) => isBelow(path, each));
  if (loss.paths.length > 0 && loss.paths.every((path) => isSaved(resolvePath(folder, path)))) return false;
  if (checkout.hasUnseenChanges) return true;
  const of = subtractSaved(loss.of, checkout.saved);
  if (checkout.isNew || of === undefined) return false;
  const files = listFilesAtRisk({ ...loss, of }, folder, scope, context);
  if (files === undefined) return checkout.isDirty || of === 'ignored';
  return files.some((file) => !isSaved(resolvePath(checkout.root, file)));
}

function subtractSaved(of: Loss['of'], saved: Checkout['saved']): Loss['of'] | undefined {
  if (saved === 'nothing' || of === 'ignored') return of;
  return saved === 'tracked' && (of === 'new' || of === 'any') ? 'new' : undefined;
}

/** Returns the files with work that a command would lose, or undefined if git does not say. */
export function listFilesAtRisk(
  { paths, of, source }: Loss,
  folder: string,
  scope: Scope,
  context: Context,
): readonly string[] | undefined {
  if (scope.place.host !== undefined || hasPlaceholder(folder)) return undefined;
  const known = paths.some(hasPlaceholder) ? [] : paths;
  const shown = of === 'ignored' ? ['--ignored'] : [];
  const status = context.askGit?.(folder, [
    'status',
    '--porcelain',
    '-z',
    '--no-renames',
    '-unormal',
    ...shown,
    '--',
    ...known,
  ]);
  const select = (state: RegExp): readonly string[] =>
    (status ?? '').split('\0').flatMap((line) => (line !== '' && state.test(line) ? [line.slice(3)] : []));
  if (status === undefined) return undefined;
  const files = select(STATES[of]);
  const fresh = select(STATES.new);
  if (source === undefined || fresh.length === 0 || files.length > 0) return files;
  const replaced = context.askGit?.(folder, ['ls-tree', '-rz', '--name-only', '--full-tree', source, '--', ...fresh]);
  return (
    replaced
      ?.split('\0')
      .filter(
        (file) =>
          file !== '' && context.exists?.(resolvePath(findCheckout(folder, scope, context).root, file)) !== false,
      ) ?? fresh
  );
}
