import { posix } from 'node:path';
import type { Context } from '../../../judge/context.ts';
import type { Search } from '../detect/reads.ts';
import type { JudgedCommand } from '../judge.ts';
import { toPathSource } from '../reached-files.ts';
import { getProgramName } from '../../../judge/shell/arguments.ts';
import { createPlaceholder, hasPlaceholder, replacePlaceholders } from '../../../judge/shell/marks.ts';
import { resolvePath } from '../shell/scope.ts';
import type { ClientToolCall } from '../../../judge/tool-names.ts';
import { findCallFolder } from '../tools.ts';

/** A path at which a command acts. It may have wildcards. */
export interface ReachedPath {
  readonly path: string;
  /** Set if it acts on everything below the path too. */
  readonly isTree?: boolean;
  readonly search?: Search | undefined;
}

/** All places at which one command acts. */
export interface Footprint {
  /** The folders in which it runs. */
  readonly folders: readonly string[];
  /** The paths that it changes, reads or only names. */
  readonly reaches: readonly ReachedPath[];
}

// Their operands are texts, even if a folder has the same name.
const PRINTERS = /^(?:echo|printf|export|:)$/;
const PATH_FIELD = /path|file|dir|folder|repo|source|dest|target/i;
const PLAIN_PATH = /^\w[\w.-]*(?:\/\w[\w.-]*)*$/;
const MAX_PATH_LENGTH = 1_000;
// `for name in $(ls)` visits every entry of a folder.
const LISTING_PROGRAMS = /^(?:ls|fd|dir)$/;

export function findFootprint(command: JudgedCommand, call: ClientToolCall, context: Context): Footprint {
  const { site, changes = [], reads = [] } = command;
  if (site !== undefined && site.start === undefined) return { folders: site.folders, reaches: [] };
  const start = site?.start ?? findCallFolder(call, context);
  const named = site === undefined ? listPathFields(call, context) : listOperandPaths(command.words);
  return {
    folders: site?.folders ?? [start],
    reaches: [
      ...changes.map(({ path, how }) => ({ path, isTree: how === 'delete' || how === 'edit' })),
      ...reads.map(({ path, search }) => ({ path, search, isTree: search !== undefined })),
      ...named.map((path) => ({ path: resolveWord(start, path, context) })),
    ],
  };
}

function resolveWord(start: string, word: string, { platform }: Context): string {
  // Most words are plain, and `resolvePath` would take longer for them than the judge's detectors.
  return PLAIN_PATH.test(word) && !start.endsWith('/') ? `${start}/${word}` : resolvePath(start, word, platform);
}

/** Any word may be a path, as in `docker compose -f shop/compose.yml down`. Most lead to no other project. */
function listOperandPaths(words: readonly string[]): string[] {
  const program = getProgramName(words[0] ?? '');
  if (PRINTERS.test(program)) return [];
  return words.flatMap((word, index) => {
    const path = splitPathWord(word)?.path;
    if (path === undefined) return [];
    // Without a slash, a program is found on the PATH, and a word of git is mostly a branch.
    const needsSlash = index === 0 || program === 'git';
    return needsSlash && !path.includes('/') ? [] : [path];
  });
}

/** Splits a word such as `--file=shop/a.yml` before its path. Returns undefined if it cannot have one. */
export function splitPathWord(word: string): { readonly prefix: string; readonly path: string } | undefined {
  const prefix = /^[\w-]+=/.exec(word)?.[0] ?? '';
  const path = word.slice(prefix.length);
  const isPath = path !== '' && path.length <= MAX_PATH_LENGTH && !path.startsWith('-') && !/[\n\0]/.test(path);
  return isPath ? { prefix, path } : undefined;
}

function listPathFields({ input }: ClientToolCall, { home }: Context): string[] {
  return Object.entries(input)
    .flatMap(([name, value]) => (PATH_FIELD.test(name) && !/workdir|dir_path/.test(name) ? [value].flat() : []))
    .flatMap((value) => (typeof value === 'string' ? (splitPathWord(value)?.path ?? []) : []))
    .map((path) => path.replace(/^~(?=$|[/\\])/, () => home));
}

/** Splits a path into the folder before its first wildcard, and the names from there on. */
export function splitAtWildcard(path: string): { readonly fixed: string; readonly wild: readonly string[] } {
  const listed = hasPlaceholder(path)
    ? replacePlaceholders(path, ({ kind, name }) =>
        kind === 'output' && LISTING_PROGRAMS.test(name) ? '*' : createPlaceholder(kind, name),
      )
    : path;
  if (!/[*?[]/.test(listed)) return { fixed: listed, wild: [] };
  const names = listed.split('/');
  const at = names.findIndex((name) => /[*?[]/.test(name));
  return { fixed: names.slice(0, at).join('/') || '/', wild: names.slice(at) };
}

/**
 * Returns the part of a reach that lies in a folder further down: `/code/shop/dist` for `/code/s*\/dist`. `steps` are
 * the names that lead from the fixed part of the reach to that folder.
 */
export function descend(
  { isTree = false, search }: ReachedPath,
  wild: readonly string[],
  steps: readonly string[],
  folder: string,
): string | undefined {
  for (const [index, step] of steps.entries()) {
    const name = wild[index];
    if (name !== undefined && name !== '**') {
      if (matchesStep(name, step)) continue;
      return undefined;
    }
    const searched = steps.slice(index);
    if (search !== undefined && searched.some((each) => isSkipped(each, search))) return undefined;
    if (name === '**') return posix.join(folder, ...wild.slice(index));
    return isTree ? folder : undefined;
  }
  return posix.join(folder, ...wild.slice(steps.length));
}

export function matchesStep(pattern: string, name: string): boolean {
  return pattern === '**' || new RegExp(`^${toPathSource(pattern, true)}$`).test(name);
}

function isSkipped(name: string, { globs, skipsHidden }: Search): boolean {
  if (skipsHidden && name.startsWith('.')) return true;
  const excluded = globs.filter((glob) => glob.startsWith('!'));
  return excluded.some((glob) => matchesStep(glob.replaceAll(/^!(?:\*\*\/|\.?\/)?|\/(?:\*\*)?$/g, ''), name));
}
