import type { FileAuthor, Context } from '../../../judge/context.ts';
import { isBelow } from '../detect/place.ts';
import { findReach, type Reach } from '../detect/removals.ts';
import { findCheckout } from '../git/checkout.ts';
import { readGitStatus, STATES, type Loss, type StatusEntry } from '../git/status.ts';
import { resolvePath, type Checkout, type Scope } from '../shell/scope.ts';
import {
  isGeneratedFile,
  isIgnoredOutput,
  isInBuildFolder,
  isInMarkedBuildFolder,
  isMarkedAsCache,
  isInToolFolder,
} from './generated.ts';

/*
 * The one answer to "what would this lose?", for git's commands and for all others. A file is lost if git has no copy
 * of its content, no program generates it, and the call has not saved it before. The rules then go by its author.
 */

// The limits for one command, which keep a huge folder from holding the hook.
const MAX_ENTRIES = 20_000;
const MAX_PATHSPECS = 200;
// Each turn looks at these files, and an ignored folder may have a million.
const MAX_IGNORED_FILES = 200;

/** A file of whose content git has no copy. */
export interface LostFile {
  readonly path: string;
  readonly state: 'changed' | 'new' | 'ignored';
  /** Set if `path` only stands for the files that may be below it, because git cannot name them. */
  readonly isAssumed?: true;
  /** Set if there is no git to ask, so that only names tell output from work. */
  readonly isWithoutGit?: boolean;
}

const EXAMPLE_STATES = { changed: ' M', new: '??', ignored: '!!' } as const;

/** Returns the files that a command of git would lose. */
export function listDiscardedFiles(loss: Loss, folder: string, scope: Scope, context: Context): readonly LostFile[] {
  const checkout = findCheckout(folder, scope, context);
  if (checkout.isNew) return [];
  // A reset also deletes the new files that the call has staged.
  const of = checkout.isStaged && loss.of === 'changed' ? 'any' : loss.of;
  const status = checkout.hasUnseenChanges ? undefined : readGitStatus(loss, folder, scope, context);
  if (status === undefined) return omitKept(assumeFiles(loss, folder, checkout, context), checkout, scope, context);
  const entries = status.filter(({ state }) => STATES[of].test(state));
  const replaced = listReplacedNewFiles(loss, status, checkout, context);
  const files = [...entries, ...replaced].flatMap((entry) => {
    const file = toFile(entry, checkout.root);
    return file.state === 'ignored' ? listFiles(file, checkout.root, context) : [file];
  });
  return omitKept(files, checkout, scope, context);
}

/** Returns the files that deleting or replacing paths would lose. `root` is their checkout, if they have one. */
export function listRemovedFiles(
  reaches: readonly Reach[],
  root: string | undefined,
  scope: Scope,
  context: Context,
): readonly LostFile[] {
  const checkout = root === undefined ? undefined : findCheckout(root, scope, context);
  if (checkout?.isNew === true) return [];
  const base = root ?? context.resolveLinks?.(context.project) ?? context.project;
  const tops = [...new Set(reaches.map(({ top }) => top))];
  const paths = tops.length > MAX_PATHSPECS ? [] : tops.map((top) => `:(literal)${top.slice(base.length + 1) || '.'}`);
  const status = root === undefined ? undefined : readGitStatus({ paths, of: 'unsaved' }, root, scope, context);
  const listReached = (entry: StatusEntry): readonly LostFile[] => {
    const file = toFile(entry, base);
    if (!entry.name.endsWith('/')) return [file];
    // Git names the whole ignored folder, also if it was asked about one file in it.
    const inner = tops.some((top) => isBelow(file.path, top)) ? [] : tops.filter((top) => isBelow(top, file.path));
    const starts = inner.length > 0 ? inner : [file.path];
    return isOutput(file, base, context) ? [] : starts.flatMap((path) => listFiles({ ...file, path }, base, context));
  };
  // Without a repository, or without an answer of git, every file counts as new.
  const files =
    status?.filter(({ state }) => STATES.unsaved.test(state)).flatMap(listReached) ??
    tops.flatMap((path) => listFiles({ path, state: 'new', isWithoutGit: root === undefined }, base, context));
  const reached = files.filter(
    ({ path, state, isAssumed }) =>
      // A worktree has a rule of its own.
      isAssumed !== true &&
      reaches.some(({ includes }) => includes(path)) &&
      (checkout?.isStaged !== true || state === 'ignored'),
  );
  return omitKept(reached, checkout ?? { root: base, saved: 'nothing', spared: [] }, scope, context);
}

/** Returns the files of a status that no program generates. Of an ignored folder, it returns only the nearest. */
export function listWorkFiles(status: readonly StatusEntry[], root: string, context: Context): readonly LostFile[] {
  return status.flatMap((entry) => {
    const file = toFile(entry, root);
    if (isOutput(file, root, context)) return [];
    if (file.state !== 'ignored') return [file];
    const nearest = listFiles(file, root, context, MAX_IGNORED_FILES).slice(0, MAX_IGNORED_FILES);
    return nearest.filter((each) => !isOutput(each, root, context));
  });
}

/** Returns whose work a file is. */
export function findFileAuthor({ path, state, isAssumed }: LostFile, context: Context): FileAuthor {
  if (isAssumed === true || context.session === undefined) return 'unknown';
  if (context.readTimes?.(path) === undefined) return 'unknown';
  return context.session.findAuthor(context.resolveLinks?.(path) ?? path, state === 'changed', context);
}

function toFile({ name, state }: StatusEntry, root: string): LostFile {
  const path = `${root}/${name.replace(/\/$/, '')}`;
  if (state === '!!') return { path, state: 'ignored' };
  return { path, state: state === '??' ? 'new' : 'changed' };
}

/** Without an answer of git, each path counts as having every kind of work that the command discards. */
function assumeFiles(
  { paths, of }: Loss,
  folder: string,
  checkout: Checkout,
  { askGit }: Context,
): readonly LostFile[] {
  const tops = paths.length === 0 ? [checkout.root] : paths.map((path) => resolvePath(folder, path));
  const mayHaveChanges = checkout.isDirty || checkout.hasUnseenChanges;
  return (['changed', 'new', 'ignored'] as const)
    .filter((state) => STATES[of].test(EXAMPLE_STATES[state]) && (mayHaveChanges || state === 'ignored'))
    .flatMap((state) => tops.map((path) => ({ path, state, isAssumed: true, isWithoutGit: askGit === undefined })));
}

/** Returns the new files of which the commit of a loss has another version. */
function listReplacedNewFiles(
  { source }: Loss,
  status: readonly StatusEntry[],
  { root, saved }: Checkout,
  { askGit }: Context,
): readonly StatusEntry[] {
  const fresh = status.filter(({ state }) => STATES.new.test(state));
  if (source === undefined || fresh.length === 0) return [];
  const paths = fresh.length > MAX_PATHSPECS ? [] : fresh.map(({ name }) => name);
  const listed = askGit?.(root, ['ls-tree', '-rz', '--name-only', '--full-tree', source, '--', ...paths]);
  // In `git stash && git fetch && git reset --hard origin/fix`, git does not know the commit yet.
  if (listed === undefined) return saved === 'nothing' ? fresh : [];
  const names = new Set(listed.split('\0'));
  return fresh.filter(({ name }) => names.has(name));
}

/** Returns a file itself, or the files in a folder. Another worktree stays one entry. */
function listFiles(top: LostFile, root: string, context: Context, maxEntries = MAX_ENTRIES): readonly LostFile[] {
  if (context.exists?.(`${top.path}/`) !== true) return [top];
  const files: LostFile[] = [];
  // The list grows during the loop, so the nearest files come first.
  const folders = [top.path];
  for (const folder of folders) {
    if (files.length + folders.length > maxEntries) break;
    if (isOutput({ ...top, path: folder }, root, context)) continue;
    const names = context.listEntries?.(folder) ?? [];
    const repository = names.includes('.git') ? context.findRepository?.(folder) : undefined;
    if (repository !== undefined && repository.main !== repository.root) {
      files.push({ ...top, path: folder, isAssumed: true });
      continue;
    }
    for (const name of names) {
      if (!name.endsWith('/')) files.push({ ...top, path: `${folder}/${name}` });
      else if (name !== '.git/') folders.push(`${folder}/${name.slice(0, -1)}`);
    }
  }
  return files;
}

function isOutput({ path, state, isWithoutGit }: LostFile, root: string, context: Context): boolean {
  if (isGeneratedFile(path, root)) return true;
  if (state === 'changed' && isWithoutGit !== true) return false;
  if (isInToolFolder(path, root)) return true;
  if ((state === 'ignored' || isWithoutGit === true) && isInBuildFolder(path, root)) return true;
  if (path === root || state === 'changed') return false;
  if (state === 'ignored' && isIgnoredOutput(path, root, context)) return true;
  return isMarkedAsCache(path, context) || isInMarkedBuildFolder(path, root, context);
}

/** A project that doesn't ignore `dist` must still let the agent remove what its build has just written there. */
function isOwnBuild(file: LostFile, root: string, context: Context): boolean {
  return file.state === 'new' && isInBuildFolder(file.path, root) && findFileAuthor(file, context) === 'agent';
}

/** Leaves out what programs generate, and what the call has copied, moved, stashed or committed so far. */
function omitKept(
  files: readonly LostFile[],
  { root, saved, spared }: Pick<Checkout, 'root' | 'saved' | 'spared'>,
  { effects }: Scope,
  context: Context,
): readonly LostFile[] {
  const copies = [...effects.copied, ...effects.moved.values()];
  const reaches = files.length === 0 ? [] : copies.map((path) => findReach({ path, how: 'delete' }, context));
  const isCopied = ({ path }: LostFile): boolean =>
    copies.some((each) => isBelow(path, each)) || reaches.some(({ includes }) => includes(path));
  const isInGit = ({ path, state }: LostFile): boolean => {
    if (spared.some((each) => isBelow(path, each) || isBelow(each, path))) return false;
    return state === 'changed' ? saved !== 'nothing' : state === 'new' && saved === 'all';
  };
  const isGenerated = (file: LostFile): boolean => isOutput(file, root, context) || isOwnBuild(file, root, context);
  return files.filter((file) => !isInGit(file) && !isCopied(file) && !isGenerated(file));
}
