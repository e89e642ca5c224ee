import { existsSync } from 'node:fs';
import path from 'node:path';
import type { Env } from '../../../files/client-places.ts';
import { getHomeFolder } from '../../../files/home.ts';
import { followLinks, isInFolders } from '../../../files/inside.ts';
import { askGit, splitEntries } from '../../../git/git.ts';
import { findLocalPackages, type LocalPackage } from './python-packages.ts';

/** The user's checkout. A check that reads its sources has not tested the commit. */
export interface UserCheckout {
  /** The folder in which the task was started, and the other worktrees of its repository. */
  readonly roots: readonly string[];
  /** What the sandbox hides. */
  readonly sources: readonly string[];
  /** The untracked folders and files in it with installed tools, which stay readable. */
  readonly tools: readonly string[];
  /** Its untracked files `.env*`. */
  readonly envFiles: readonly string[];
  /** The packages that the user's Python has installed from it. */
  readonly packages: readonly LocalPackage[];
}

/** Where a set-up creates the Python environment of a clone. */
export const OWN_ENVIRONMENT = '.venv';

const TOOL_FOLDERS = ['node_modules', '.direnv', '.devbox', '.devenv', '.pixi'];
const TOOL_MARKS = ['pyvenv.cfg', 'conda-meta'];
const ACTIVE_ENVIRONMENTS = ['VIRTUAL_ENV', 'CONDA_PREFIX'];

/** Looks at the checkout as it is now. `env` has the variables of the task, whose paths may name tools. */
export async function readCheckout(folder: string, env: Env, hostEnv: Env): Promise<UserCheckout> {
  // The checkout may have been removed since the start.
  if (!existsSync(folder)) return { roots: [], sources: [], tools: [], envFiles: [], packages: [] };
  const ask = async (cwd: string, ...args: string[]): Promise<string> =>
    (await askGit(args, { env: hostEnv, cwd, asUser: true })) ?? '';
  const [top, worktrees] = await Promise.all([
    ask(folder, 'rev-parse', '--show-toplevel'),
    ask(folder, 'worktree', 'list', '--porcelain'),
  ]);
  const all = [top || folder, ...(worktrees.match(/(?<=^worktree ).+/gm) ?? [])];
  const roots = [...new Set(all.filter((each) => existsSync(each)).map(followLinks))];
  const named = [process.execPath, ...Object.values(env).flatMap((value = '') => listNamedPaths(value))];
  const home = followLinks(env['HOME'] ?? getHomeFolder());
  const list = async (root: string, ...args: string[]): Promise<string[]> =>
    splitEntries(await ask(root, ...args)).map((name) => path.resolve(root, name));
  const used = roots.filter((root, index) => index === 0 || named.some((each) => isInFolders(each, [root])));
  const [envFiles, untracked, sources] = await Promise.all([
    list(roots[0] ?? folder, 'ls-files', '-z', '--others', '--exclude=node_modules', '--', ':(glob)**/.env*'),
    Promise.all(used.map((root) => list(root, 'ls-files', '-z', '--others', '--directory'))),
    // Some people keep their home folder in git, and programs need their settings.
    Promise.all(
      roots.map(async (root) =>
        isInFolders(home, [root])
          ? (await list(root, 'ls-tree', '-z', '--name-only', 'HEAD')).filter((each) => !/\/\.[^/]*$/.test(each))
          : [root],
      ),
    ),
  ]);
  const isTool = (entry: string): boolean =>
    TOOL_FOLDERS.includes(path.basename(entry)) ||
    TOOL_MARKS.some((mark) => existsSync(path.join(entry, mark))) ||
    named.some((each) => isInFolders(each, [entry]));
  const tools = untracked.flat().filter((entry) => isTool(entry) && !roots.some((root) => isInFolders(root, [entry])));
  const seen = { roots, sources: sources.flat(), tools, envFiles, packages: [] };
  const packages = await findLocalPackages(env['PATH'] ?? '', home, (file) => isSource(file, seen));
  return { ...seen, packages };
}

export function isSource(file: string, { sources, tools }: Pick<UserCheckout, 'sources' | 'tools'>): boolean {
  return isInFolders(file, sources) && !isInFolders(file, tools);
}

/** Returns the absolute paths in a command, a variable or a file, without links. */
export function listNamedPaths(text: string): string[] {
  const words = new Set([...text.split(/[:\n]/), ...text.split(/["']/), ...text.split(/[\s:=,;'"&|<>()]+/)]);
  return [...words].filter((word) => path.isAbsolute(word)).map((word) => followLinks(path.resolve(word)));
}

/**
 * Returns the variables of a program in a clone, with the clone's files in place of the checkout's. A folder of tools on
 * the PATH stays behind its counterpart, so that what the set-up installs comes first.
 */
export function moveToClone(
  env: Readonly<Record<string, string>>,
  checkout: UserCheckout,
  clone: string,
): Record<string, string> {
  const move = (entry: string, isSearched: boolean): string[] => {
    // Two slashes start the rest of a URL.
    const real = /^\/(?!\/)/.test(entry) ? followLinks(entry) : '';
    // A worktree can lie inside another.
    const root = checkout.roots.toSorted((a, b) => b.length - a.length).find((each) => isInFolders(real, [each]));
    if (root === undefined || !isInFolders(real, checkout.sources)) return [entry];
    const moved = path.join(clone, path.relative(root, real));
    return isSource(real, checkout) ? [moved] : isSearched ? [moved, entry] : [entry];
  };
  const imported = checkout.packages.flatMap(({ importFolders }) => importFolders);
  const join = (...parts: (string | undefined)[]): string => parts.filter(Boolean).join(path.delimiter);
  const given = {
    ...env,
    ...(checkout.packages.length > 0 && { PATH: join(path.join(clone, OWN_ENVIRONMENT, 'bin'), env['PATH']) }),
    ...(imported.length > 0 && { PYTHONPATH: join(env['PYTHONPATH'], ...imported) }),
  };
  const changed = Object.entries(given).flatMap(([name, value]) => {
    const moved = value.split(path.delimiter).flatMap((entry) => move(entry, name === 'PATH'));
    return moved.join(path.delimiter) === env[name] ? [] : [[name, moved.join(path.delimiter)]];
  });
  return Object.fromEntries(changed) as Record<string, string>;
}

/**
 * Leaves out the variables that tell package managers to install into the user's Python environment, if that belongs to
 * the checkout or cannot be written. Its programs stay on the PATH.
 */
export function omitActiveEnvironment(
  env: Readonly<Record<string, string>>,
  { sources, packages }: UserCheckout,
  isReadOnly: boolean,
): Record<string, string> {
  const isForeign = (name: string, value: string): boolean =>
    ACTIVE_ENVIRONMENTS.includes(name) &&
    (isInFolders(followLinks(value), sources) || packages.length > 0 || (isReadOnly && name === 'VIRTUAL_ENV'));
  return Object.fromEntries(Object.entries(env).filter(([name, value]) => !isForeign(name, value)));
}
