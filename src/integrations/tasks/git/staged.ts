import { existsSync } from 'node:fs';
import { cp, lstat, mkdir, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { readOptionalText } from '../../../files/read-file.ts';
import { replaceFile } from '../../../files/replace-file.ts';
import { git, type GitOptions, type Setting } from '../../../git/git.ts';
import { inGitFolder, objectFormatOf } from '../../../git/repository.ts';
import { keepChanges, restoreFiles, treeDigest } from './tree.ts';

/** A commit that is about to be made. */
export interface Staged {
  readonly branch: string;
  /** The base, and the other parent of a merge. */
  readonly parents: readonly [string, ...string[]];
  /** The id of its files. */
  readonly files: string;
  readonly config: readonly Setting[];
}

type Clone = Readonly<Record<'tree' | 'gitFolder', string>>;

/**
 * Calls `use` while a clone looks as it does during `git commit`. The agent may have committed, stashed or configured
 * anything, so its `.git` is put aside meanwhile. Afterwards, only the files that `use` names in `kept` have changed.
 */
export async function withStaged<T>(
  clone: Clone,
  staged: Staged,
  options: GitOptions,
  use: () => Promise<{ readonly result: T; readonly kept: readonly string[] }>,
): Promise<T> {
  const { tree, gitFolder } = clone;
  const { aside, draft, record } = locateParts(tree);
  const used = path.join(tree, '.git');
  await undoStaging(clone, options);
  await createStagedFolder(draft, gitFolder, staged, options);
  replaceFile(record, await treeDigest(clone, options));
  let kept: readonly string[] = [];
  try {
    if ((await lstat(used).catch(() => undefined)) === undefined) await mkdir(used);
    await rename(used, aside);
    await rename(path.join(draft, '.git'), used);
    const done = await use();
    kept = done.kept;
    return done.result;
  } finally {
    await undoStaging(clone, { ...options, signal: undefined }, kept);
  }
}

/** Gives a clone its own `.git` and its files back, also if the process that has called `withStaged` died. */
export async function undoStaging(clone: Clone, options: GitOptions, kept: readonly string[] = []): Promise<void> {
  const { tree, gitFolder } = clone;
  const { aside, draft, record } = locateParts(tree);
  await rm(draft, { recursive: true, force: true });
  const before = readOptionalText(record);
  if (before === '') return;
  if ((await lstat(aside).catch(() => undefined)) !== undefined) {
    await rm(path.join(tree, '.git'), { recursive: true, force: true, maxRetries: 3 });
    await rename(aside, path.join(tree, '.git'));
  }
  const after = await treeDigest(clone, options);
  const to = await keepChanges({ gitFolder, before, after, names: kept }, options);
  await restoreFiles({ tree, gitFolder, from: after, to }, options);
  await rm(record);
}

/** They lie beside the clone, where the agent cannot write. `record` has the id of its files before the call. */
function locateParts(tree: string): Readonly<Record<'aside' | 'draft' | 'record', string>> {
  return { aside: `${tree}.git`, draft: `${tree}.staged`, record: `${tree}.before` };
}

async function createStagedFolder(
  folder: string,
  gitFolder: string,
  { branch, parents: [base, merged], files, config }: Staged,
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
  for (const [name, value] of config) await git(['config', '--add', '--', name, value], call);
  if (merged === undefined) return;
  await writeFile(inside('MERGE_HEAD'), `${merged}\n`);
  await writeFile(inside('MERGE_MSG'), 'Merge\n');
  await writeFile(inside('MERGE_MODE'), 'no-ff');
}
