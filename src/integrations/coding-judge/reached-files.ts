import { posix } from 'node:path';
import { toGlobRegExpSource } from '../../values/glob.ts';
import type { Context } from '../../judge/context.ts';
import type { FileRead, Search } from './detect/reads.ts';

// The limits for one call, which keep a search of a home folder from holding the hook.
const MAX_ENTRIES = 50_000;
const MAX_FILES = 200;
const SKIPPED_FOLDERS = ['.git/', 'node_modules/'];

/** What has been listed for one call. */
interface Listing {
  entries: number;
  /** For each folder, the paths from there to the files that a line may name. */
  readonly found: Map<string, readonly string[]>;
}

const LISTINGS = new WeakMap<Context, Listing>();

/**
 * Returns the existing files that a wildcard or a search reaches. It leaves out those that none of the `globs` can
 * name, so that only a few of a large folder must be judged.
 */
export function listReachedFiles({ path, search }: FileRead, globs: readonly string[], context: Context): string[] {
  const names = path.split('/');
  const firstWild = names.findIndex((name) => /[*?[{]/.test(name));
  const isWild = firstWild >= 0 && context.exists?.(path) !== true;
  if (!isWild && search === undefined) return [];
  const folder = isWild ? names.slice(0, firstWild).join('/') : path.replace(/\/$/, '');
  const wildcard = isWild ? toPathSource(names.slice(firstWild).join('/'), true) : '';
  const [named, above] = [new RegExp(`^${wildcard}$`), new RegExp(isWild ? `^${wildcard}/` : '^')];
  const filter = search && createFilter(search);
  const files = listCandidates(folder, globs, context)
    .filter(
      (file) =>
        (named.test(file) || (filter !== undefined && above.test(file))) && filter?.isOpened(file, named) !== false,
    )
    .slice(0, MAX_FILES);
  // ripgrep opens an ignored file if one of its globs names it.
  const unnamed =
    search?.skipsIgnored === true ? files.filter((file) => !named.test(file) && !filter?.isChosen(file)) : [];
  const ignored = listIgnored(folder, unnamed, context);
  return files.filter((file) => !ignored.includes(file)).map((file) => `${folder}/${file}`);
}

function createFilter({ globs, skipsHidden }: Search): {
  isChosen(file: string): boolean;
  isOpened(file: string, named: RegExp): boolean;
} {
  const compile = (some: readonly string[], end: string): RegExp =>
    new RegExp(
      `(?:^|/)(?:${some.map((glob) => toPathSource(glob.replaceAll(/^!?(?:\.?\/)?|\/$/g, ''), false)).join('|') || '(?!)'})${end}`,
    );
  const included = globs.filter((glob) => !glob.startsWith('!'));
  // A glob may start above the folder of the search, so only its last name is certain.
  const chosen = compile(
    included.map((glob) => (glob.includes('{') && /\{[^}]*\//.test(glob) ? '*' : posix.basename(glob))),
    '$',
  );
  const excluded = compile(
    globs.filter((glob) => glob.startsWith('!')),
    '(?:/|$)',
  );
  return {
    isChosen: (file) => chosen.test(file),
    isOpened: (file, named) =>
      !excluded.test(file) &&
      (included.length > 0 ? chosen.test(file) : named.test(file) || !(skipsHidden && /(?:^|\/)\./.test(file))),
  };
}

/** Returns the source of a regular expression for a glob in which only `**` crosses folders. */
export function toPathSource(glob: string, sparesDotFiles: boolean): string {
  const [, before, inner = '', after = ''] = /^([^{]*)\{([^{}]*)\}([^{]*)$/s.exec(glob) ?? [];
  if (before !== undefined)
    return `(?:${inner
      .split(',')
      .map((each) => toPathSource(before + each + after, sparesDotFiles))
      .join('|')})`;
  return glob
    .replaceAll(/\{[^{}]*\}/g, '*')
    .replaceAll(/(?:\*\*\/)+/g, '**/')
    .split('/')
    .map((name, index, all) => {
      const isLast = index === all.length - 1;
      if (name === '**') return isLast ? '.*' : '(?:.*/)?';
      // The shell's `*` skips `.env`. After `**`, the name comes from `find`, whose `*` does not.
      const start = sparesDotFiles && /^[*?]/.test(name) && all[index - 1] !== '**' ? '(?!\\.)' : '';
      return `${start}${toGlobRegExpSource(name).replaceAll(/(?<!\\)\.\*/g, '[^/]*')}${isLast ? '' : '/'}`;
    })
    .join('');
}

function listCandidates(folder: string, globs: readonly string[], context: Context): readonly string[] {
  const listing = LISTINGS.get(context) ?? { entries: 0, found: new Map<string, readonly string[]>() };
  LISTINGS.set(context, listing);
  const key = [folder, ...globs].join('\0');
  const known = listing.found.get(key);
  if (known !== undefined) return known;
  const lastNames = globs.map((glob) => glob.split('/').findLast((name) => /[^*]/.test(name)) ?? '*');
  const pattern = new RegExp(`^(?:${lastNames.map(toGlobRegExpSource).join('|')})/?$`, 'is');
  const found: string[] = [];
  const isTopNamed = (context.resolveLinks?.(folder) ?? folder).split('/').some((name) => pattern.test(name));
  // The list grows during the loop, so the nearest files come first.
  const folders = [{ inner: '', isNamed: isTopNamed }];
  for (const { inner, isNamed } of folders) {
    if (inner !== '' && listing.entries > MAX_ENTRIES) break;
    for (const name of context.listEntries?.(`${folder}/${inner}`) ?? []) {
      listing.entries += 1;
      const mayBeNamed = isNamed || pattern.test(name);
      if (!name.endsWith('/')) {
        if (mayBeNamed) found.push(inner + name);
      } else if (mayBeNamed || !SKIPPED_FOLDERS.includes(name))
        folders.push({ inner: inner + name, isNamed: mayBeNamed });
    }
  }
  listing.found.set(key, found);
  return found;
}

/** Without an answer of git, no file counts as ignored. */
function listIgnored(folder: string, files: readonly string[], { askGit }: Context): readonly string[] {
  return files.length === 0 ? [] : (askGit?.(`${folder}/`, ['check-ignore', '--', ...files])?.split('\n') ?? []);
}
