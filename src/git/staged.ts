import { existsSync } from 'node:fs';
import { cp, lstat, mkdir, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { git, type GitOptions } from './git.ts';
import { inGitFolder, objectFormatOf } from './repository.ts';

/** A commit that is about to be made. */
export interface Staged {
  readonly branch: string;
  /** The base, and the other parent of a merge. */
  readonly parents: readonly [string, ...string[]];
  /** The id of its files. */
  readonly files: string;
  readonly author: { readonly name: string; readonly email: string };
}

type Clone = Readonly<Record<'tree' | 'gitFolder', string>>;

/**
 * Calls `use` while a clone looks as it does during `git commit`. The agent may have committed, stashed or configured
 * anything, so its `.git` is put aside meanwhile.
 */
export async function withStaged<T>(
  clone: Clone,
  staged: Staged,
  options: GitOptions,
  use: () => Promise<T>,
): Promise<T> {
  const { tree, gitFolder } = clone;
  const [used, draft] = [path.join(tree, '.git'), `${tree}.staged`];
  await restoreGitFolder(tree);
  await rm(draft, { recursive: true, force: true });
  await createStagedFolder(draft, gitFolder, staged, options);
  if ((await lstat(used).catch(() => undefined)) === undefined) await mkdir(used);
  await rename(used, getAside(tree));
  try {
    await rename(path.join(draft, '.git'), used);
    return await use();
  } finally {
    await restoreGitFolder(tree);
    await rm(draft, { recursive: true, force: true });
  }
}

/** Gives a clone its own `.git` back, if that is aside. The process that has put it there may have died. */
export async function restoreGitFolder(tree: string): Promise<void> {
  if ((await lstat(getAside(tree)).catch(() => undefined)) === undefined) return;
  await rm(path.join(tree, '.git'), { recursive: true, force: true, maxRetries: 3 });
  await rename(getAside(tree), path.join(tree, '.git'));
}

function getAside(tree: string): string {
  return `${tree}.git`;
}

async function createStagedFolder(
  folder: string,
  gitFolder: string,
  { branch, parents: [base, merged], files, author }: Staged,
  options: GitOptions,
): Promise<void> {
  const inside = (name: string): string => path.join(folder, '.git', name);
  await mkdir(folder);
  const format = `--object-format=${objectFormatOf(base)}`;
  await git(['init', '--quiet', '--template=', format, `--initial-branch=${branch}`], { ...options, cwd: folder });
  await writeFile(inside('objects/info/alternates'), `${path.join(gitFolder, 'objects')}\n`);
  for (const name of ['packed-refs', 'shallow', 'info/exclude'])
    if (existsSync(path.join(gitFolder, name))) await cp(path.join(gitFolder, name), inside(name));
  const call = inGitFolder(inside(''), options);
  await git(['update-ref', 'HEAD', base], call);
  await git(['read-tree', files], call);
  await git(['config', '--', 'user.name', author.name], call);
  await git(['config', '--', 'user.email', author.email], call);
  if (merged === undefined) return;
  await writeFile(inside('MERGE_HEAD'), `${merged}\n`);
  await writeFile(inside('MERGE_MSG'), 'Merge\n');
  await writeFile(inside('MERGE_MODE'), 'no-ff');
}
