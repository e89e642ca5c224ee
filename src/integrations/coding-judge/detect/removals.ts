import { posix } from 'node:path';
import type { Context } from '../../../judge/context.ts';
import { toPathSource } from '../reached-files.ts';
import { getProgramName, hasOption, listOperands } from '../../../judge/shell/arguments.ts';
import { hasPlaceholder } from '../../../judge/shell/marks.ts';
import type { Scope } from '../shell/scope.ts';
import type { Invocation } from '../shell/visitor.ts';
import { listCopies, listFilesChangedByCommand } from './changes.ts';
import { classifyPath, isBelow } from './place.ts';

/** Content that a call takes away from its place. */
export interface Removal {
  /** An absolute path, which may have wildcards. */
  readonly path: string;
  /** `discard` is a move to a temporary folder, which any later command may empty. */
  readonly how: 'delete' | 'overwrite' | 'discard';
  /** The absolute source of a copy. Only files that it has too are replaced. */
  readonly from?: string;
}

/** The files that a removal reaches. */
export interface Reach {
  /** The path before the first wildcard, without symbolic links. */
  readonly top: string;
  readonly includes: (file: string) => boolean;
}

const WILDCARD = /[*?[]/;
const TEMPORARY_FOLDER = /^(?:\/private)?\/(?:tmp|var\/tmp|var\/folders|dev\/shm)\/|\/AppData\/Local\/Temp\//i;

/** Returns what a program deletes, wholly replaces or moves to a temporary folder. */
export function listRemovals({ words, scope }: Invocation, context: Context): readonly Removal[] {
  const [program = '', ...args] = words;
  const name = getProgramName(program);
  const changes = listFilesChangedByCommand(words).filter(({ path }) => path !== '');
  // `find` prints `(selected)` for a test such as -mtime, which only narrows a search by name.
  const hasName = changes.some(({ path }) => !path.endsWith('/(selected)'));
  const isCopy = /^(?:cp|mv|install|ln)$/.test(name);
  const removals = changes.flatMap(({ path, how }): Removal[] =>
    how === 'delete' || (how === 'overwrite' && !isCopy)
      ? [{ path: scope.resolvePath(hasName ? path : path.replace(/\(selected\)$/, '*')), how }]
      : [],
  );
  if (isCopy && changes.length > 0) removals.push(...listCopyRemovals(name, args, scope, context));
  removals.push(...listOtherOverwrites(name, args, scope, context));
  // In `sed s/a/b/ cart.js > new && mv new cart.js`, the new text is made of the old one.
  const isEdit = ({ path, how, from }: Removal): boolean =>
    how === 'overwrite' &&
    (from === undefined ? scope.piped : scope.effects.sources.get(from))?.includes(path) === true;
  return removals.filter((removal) => !isEdit(removal));
}

/** Returns the files that downloads and further ways of copying replace. */
function listOtherOverwrites(
  name: string,
  args: readonly string[],
  scope: Scope,
  context: Context,
): readonly Removal[] {
  if (name === 'git' && args[0] === 'mv' && hasOption(args, '-f', '--force') && !hasOption(args, '--dry-run'))
    return listCopyRemovals('mv', args.slice(1), scope, context);
  if (name === 'rsync' || name === 'scp') {
    if (hasOption(args, '--dry-run', '--ignore-existing', '--list-only')) return [];
    // `rsync docs/ backup` copies the content of the folder.
    const paths = listOperands(args, name === 'scp' ? '-P -i -o -F -J' : '-e --exclude --include --rsh --filter');
    const sources = paths.slice(0, -1).map((path) => path.replace(/\/$/, '/.'));
    const keepsTarget = name === 'rsync' && hasOption(args, '-n', '-b', '--backup');
    return keepsTarget ? [] : listCopyRemovals('cp', [...sources, ...paths.slice(-1)], scope, context);
  }
  const option = name === 'curl' ? /^(?:-[a-zA-Z]*o|--output)$/ : /^(?:-[a-zA-Z]*O|--output-document)$/;
  const at = name === 'curl' || name === 'wget' ? args.findIndex((arg) => option.test(arg)) : -1;
  const target = at < 0 ? undefined : args[at + 1];
  return target === undefined ? [] : [{ path: scope.resolvePath(target), how: 'overwrite' }];
}

function listCopyRemovals(name: string, args: readonly string[], scope: Scope, context: Context): readonly Removal[] {
  const keepsTarget =
    hasOption(args, '-n', '--no-clobber', '-i', '-b', '--backup') || (name === 'ln' && !hasOption(args, '-f'));
  return resolveCopies(args, scope, context).flatMap(({ from, to }): Removal[] => {
    const isDiscarded =
      name === 'mv' &&
      TEMPORARY_FOLDER.test(to) &&
      !/\/\.?Trash\//.test(to) &&
      classifyPath(to, scope, context) === 'spare';
    if (isDiscarded) return [{ path: from, how: 'discard' }];
    return keepsTarget ? [] : [{ path: to, how: 'overwrite', from }];
  });
}

function resolveCopies(args: readonly string[], scope: Scope, { exists }: Context): ReturnType<typeof listCopies> {
  const isFolder = (path: string): boolean =>
    /^\/(?:var\/)?tmp$/.test(path) || exists?.(`${scope.resolvePath(path)}/`) === true;
  return listCopies(args, isFolder).map(({ from, to }) => ({
    from: scope.resolvePath(from),
    to: scope.resolvePath(to),
  }));
}

/** Records where `mv` puts files, so that deleting them there counts as deleting them at their first place. */
export function trackMoves({ words, scope }: Invocation, context: Context): void {
  const [program = '', ...args] = words;
  if (getProgramName(program) !== 'mv') return;
  const { moved } = scope.effects;
  for (const { from, to } of resolveCopies(args, scope, context)) {
    const first = moved.get(from) ?? from;
    moved.delete(from);
    if (first !== to && !hasPlaceholder(first)) moved.set(to, first);
  }
}

/** Returns the first paths of the moved files that the deletion of a path reaches. */
export function listMovedFrom(path: string, scope: Scope): readonly string[] {
  const { moved } = scope.effects;
  if (moved.size === 0) return [];
  const { includes } = findReach({ path, how: 'delete' }, {});
  return [...moved].flatMap(([to, from]) => {
    if (isBelow(path, to)) return [from + path.slice(to.length)];
    return includes(to) ? [from] : [];
  });
}

export function findReach(
  { path, how, from }: Removal,
  { exists, resolveLinks = (each) => each }: Pick<Context, 'exists' | 'resolveLinks'>,
): Reach {
  const names = path.split('/');
  // A file such as `[id].tsx` is no pattern.
  const firstWild =
    WILDCARD.test(path) && exists?.(path) !== true ? names.findIndex((name) => WILDCARD.test(name)) : -1;
  const fixed = firstWild < 0 ? path : names.slice(0, firstWild).join('/');
  // Deleting a link leaves its target alone, and writing to it does not.
  const top =
    firstWild < 0 && how !== 'overwrite'
      ? posix.join(resolveLinks(posix.dirname(fixed)), posix.basename(fixed))
      : resolveLinks(fixed);
  const rest =
    firstWild < 0 ? undefined : new RegExp(`^/${toPathSource(names.slice(firstWild).join('/'), true)}(?:/|$)`);
  const isReplaced = (inner: string): boolean =>
    from === undefined
      ? inner === '' || rest !== undefined
      : (inner === '' && rest === undefined) || exists?.((rest ? posix.dirname(from) : from) + inner) === true;
  return {
    top,
    includes(file) {
      const inner = file.slice(top.length);
      return isBelow(file, top) && rest?.test(inner) !== false && (how !== 'overwrite' || isReplaced(inner));
    },
  };
}
