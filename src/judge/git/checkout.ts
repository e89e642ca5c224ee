import type { AskGit, Context } from '../context.ts';
import { classifyPath, isBelow } from '../detect/place.ts';
import { getOptionValue, listOptionValues } from '../shell/arguments.ts';
import { hasPlaceholder } from '../shell/marks.ts';
import { resolvePath, type Checkout, type Scope } from '../shell/scope.ts';
import type { GitCommand } from './arguments.ts';

/** The files that a command would replace or delete. */
export interface Loss {
  /** Patterns of git, relative to the folder of the command. Empty for the whole checkout. */
  readonly paths: readonly string[];
  /** `unstaged` changes, all `changed` files, `new` files, also `ignored` ones, `any` changed and new file, or `all`. */
  readonly of: 'unstaged' | 'changed' | 'new' | 'ignored' | 'any' | 'all';
  /** Patterns as in `.gitignore`, which `git clean` leaves alone. */
  readonly excluded?: readonly string[];
  /** The commit whose files would replace new files of the same name. */
  readonly source?: string | undefined;
}

// Programs generate these files, so losing changes to them does no harm. `src/build` holds sources.
const GENERATED =
  /(?:^|\/)(?:package-lock\.json|npm-shrinkwrap\.json|yarn\.lock|pnpm-lock\.yaml|bun\.lockb?|Cargo\.lock|poetry\.lock|uv\.lock|Gemfile\.lock|composer\.lock|go\.sum|flake\.lock|node_modules|dist|(?<!\/(?:src|lib|app|cmd|internal)\/.*)(?:build|out|target|coverage|tmp|vendor)|\.next|\.nuxt|\.turbo|\.cache|\.venv|__pycache__|\.\w+_cache|__snapshots__|test-results|generated|\.DS_Store|next-env\.d\.ts)(?:\/|$)|\.(?:snap|pyc|log|orig|rej|tsbuildinfo)$/;
// The first two letters of a line of `git status`. A deleted file holds no work.
export const STATES: Readonly<Record<Loss['of'], RegExp>> = {
  unstaged: /^[^?!][^ D]/,
  changed: /^(?! D|D )[^?!]/,
  new: /^\?/,
  ignored: /^[?!]/,
  any: /^(?! D|D |!)/,
  all: /^(?! D|D )/,
};

/** Returns whether programs create a file or folder of a checkout again. */
export function isGenerated(path: string, root: string): boolean {
  return GENERATED.test(path.replace(root, ''));
}

/** Returns the arguments with which git lists each file that is new or changed. */
export function createStatusQuery(paths: readonly string[], ...options: readonly string[]): readonly string[] {
  return ['status', '--porcelain', '-z', '--no-renames', '-uall', ...options, '--', ...paths];
}

/** Returns the files whose content is neither committed nor staged, or undefined if git does not say. */
export function listUnsavedEntries(
  root: string,
  paths: readonly string[],
  askGit: AskGit | undefined,
): readonly { readonly path: string; readonly isTracked: boolean }[] | undefined {
  return askGit?.(root, createStatusQuery(paths))
    ?.split('\0')
    .filter((line) => STATES.unstaged.test(line) || STATES.new.test(line))
    .map((line) => ({ path: `${root}/${line.slice(3)}`, isTracked: !STATES.new.test(line) }));
}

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
    spared: [],
    isStaged: false,
    hasUnseenChanges: false,
    spareStashes: 0,
  };
}

/** Returns whether a command in this folder would lose work that is saved nowhere else. */
export function losesWork(loss: Loss, folder: string, scope: Scope, context: Context): boolean {
  const checkout = findCheckout(folder, scope, context);
  const isSaved = (path: string): boolean =>
    isGenerated(path, checkout.root) || [...scope.effects.copied].some((each) => isBelow(path, each));
  if (loss.paths.length > 0 && loss.paths.every((path) => isSaved(resolvePath(folder, path)))) return false;
  if (checkout.hasUnseenChanges) return true;
  if (checkout.isNew) return false;
  const isSpared = (file: string): boolean =>
    checkout.spared.some(
      (each) => isBelow(resolvePath(checkout.root, file), each) || isBelow(each, resolvePath(checkout.root, file)),
    );
  if (checkout.spared.length > 0 && listFilesAtRisk(loss, folder, scope, context)?.some(isSpared) !== false)
    return true;
  const of = subtractSaved(loss.of, checkout.saved);
  if (of === undefined) return false;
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
  const shown = of === 'ignored' || of === 'all' ? ['--ignored'] : [];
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
