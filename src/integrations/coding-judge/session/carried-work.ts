import { posix } from 'node:path';
import type { Context } from '../../../judge/context.ts';
import { listCopies } from '../detect/changes.ts';
import { findReach } from '../detect/removals.ts';
import { parseGitCommand } from '../../../judge/git/arguments.ts';
import type { JudgedCommand } from '../judge.ts';
import { getProgramName } from '../../../judge/shell/arguments.ts';
import { resolvePath } from '../shell/scope.ts';
import type { Authors } from './authors.ts';

/* Finds the files into which a command carries a person's work. By their times, they would look like the agent's. */

export type RunGit = (folder: string, args: readonly string[]) => string | undefined | Promise<string | undefined>;

/** Returns the new paths of those files that a command moves. */
export function listMovedWork({ words, site }: JudgedCommand, files: readonly string[], context: Context): string[] {
  const { exists, platform, resolveLinks = (path) => path } = context;
  const [program = '', ...args] = words[0] === 'git' ? words.slice(1) : words;
  const start = site?.start;
  if (getProgramName(program) !== 'mv' || start === undefined) return [];
  const resolve = (path: string): string => resolveLinks(resolvePath(start, path, platform));
  const moves = listCopies(args, (path) => exists?.(`${resolve(path)}/`) === true);
  return moves.flatMap((move) => {
    const from = resolve(move.from);
    const to = resolve(move.to);
    const moved = files.filter(findReach({ path: from, how: 'delete' }, context).includes);
    // In `mv *.md docs`, the last name is a pattern on both sides.
    const keepsName = posix.basename(from) === posix.basename(to);
    const [oldTop, newTop] = keepsName ? [posix.dirname(from), posix.dirname(to)] : [from, to];
    return moved.map((path) => newTop + path.slice(oldTop.length));
  });
}

/** Returns the files that a command takes out of a stash, unless the agent has made that stash. */
export async function listUnstashedWork(
  { words, site }: JudgedCommand,
  authors: Authors,
  { findRepository, resolveLinks = (path) => path }: Context,
  runGit: RunGit,
): Promise<string[]> {
  const folder = site?.folders.at(-1);
  if (getProgramName(words[0] ?? '') !== 'git' || folder === undefined) return [];
  const { name, operands } = parseGitCommand(words.slice(1));
  const [action = '', given = '0'] = operands;
  const root = findRepository?.(resolveLinks(folder))?.root;
  if (name !== 'stash' || !/^(?:pop|apply)$/.test(action) || root === undefined) return [];
  const stash = /^\d+$/.test(given) ? `stash@{${given}}` : given;
  const seconds = await runGit(root, ['log', '-1', '--format=%ct', '--end-of-options', stash, '--']);
  if (seconds === undefined) return [];
  // Commits have whole seconds.
  const startMs = Number(seconds) * 1_000;
  if (authors.hasWorkedDuring({ startMs, endMs: startMs + 1_000 })) return [];
  const names = (await runGit(root, ['stash', 'show', '--include-untracked', '--name-only', '-z', stash])) ?? '';
  return names.split('\0').flatMap((each) => (each === '' ? [] : [`${root}/${each}`]));
}
