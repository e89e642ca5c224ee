import { constants, existsSync } from 'node:fs';
import { chmod, copyFile, lstat, mkdir } from 'node:fs/promises';
import path from 'node:path';
import { listTree, type TreeEntry } from '../../../git/diff.ts';
import { askGit, git, gitBytes, splitEntries, type GitCall } from '../../../git/git.ts';
import { findGitPath } from '../../../git/repository.ts';
import { withIndex } from './tree.ts';

interface LfsFile extends TreeEntry {
  /** Where LFS stores the content, and its size. Undefined if the file is no pointer. */
  readonly content: { readonly place: string; readonly bytes: number } | undefined;
  readonly isEmpty: boolean;
}

const POINTER =
  /^version https:\/\/git-lfs\.github\.com\/spec\/v1\n(?:ext-.*\n)*oid sha256:((\w\w)(\w\w)\w{60})\nsize (\d+)\n$/;
const MAX_POINTER = 1_024;
// Each turn reads the clone's files again.
const MAX_COPIED_MB = 500;

/** Returns a changed file that the attributes of its tree send to LFS, but that has its content in git. */
export async function findPlainLfsFile(
  tree: string,
  changes: readonly TreeEntry[],
  own: GitCall,
): Promise<string | undefined> {
  return (await listLfsFiles(tree, changes, own)).find(({ content, isEmpty }) => content === undefined && !isEmpty)
    ?.name;
}

/** Copies the LFS contents of a commit from a checkout to Mandate's git folder. Returns the files that stay pointers. */
export async function borrowLfs(commit: string, checkout: GitCall, own: GitCall): Promise<string[]> {
  const files = await listLfsFiles(commit, await listTree(commit, own), own);
  if (files.length === 0) return [];
  const store = existsSync(checkout.cwd) ? path.join(await findGitPath('objects', checkout), '..', 'lfs') : undefined;
  const missing: string[] = [];
  let total = 0;
  for (const { name, content } of files) {
    if (content === undefined) continue;
    const source = store && path.join(store, content.place);
    if (source === undefined || !existsSync(source) || total + content.bytes > MAX_COPIED_MB * 2 ** 20) {
      missing.push(name);
      continue;
    }
    total += content.bytes;
    const target = path.join(own.cwd, 'lfs', content.place);
    await mkdir(path.dirname(target), { recursive: true });
    await copyFile(source, target, constants.COPYFILE_FICLONE);
  }
  return missing;
}

/** Replaces the pointers of a new repository by the contents that Mandate's git folder has. */
export async function fillLfs(commit: string, gitFolder: string, repository: GitCall): Promise<void> {
  if (!existsSync(path.join(gitFolder, 'lfs'))) return;
  const filled: string[] = [];
  for (const { name, content } of await listLfsFiles(commit, await listTree(commit, repository), repository)) {
    const source = content && path.join(gitFolder, 'lfs', content.place);
    if (source === undefined || !existsSync(source)) continue;
    const file = path.join(repository.cwd, name);
    const { mode } = await lstat(file);
    await copyFile(source, file, constants.COPYFILE_FICLONE);
    await chmod(file, mode);
    filled.push(`${name}\0`);
  }
  await git(['update-index', '--skip-worktree', '-z', '--stdin'], { ...repository, input: filled.join('') });
}

async function listLfsFiles(tree: string, entries: readonly TreeEntry[], call: GitCall): Promise<LfsFile[]> {
  const attributes = ['.gitattributes', '*/.gitattributes'];
  if ((await askGit(['grep', '--quiet', 'filter=lfs', tree, '--', ...attributes], call)) === undefined) return [];
  const files = entries.filter(({ mode }) => mode.startsWith('100'));
  const answers = await withIndex(call, async (indexed) => {
    await git(['read-tree', tree], indexed);
    const input = files.map(({ name }) => `${name}\0`).join('');
    return splitEntries(await git(['check-attr', '--cached', '-z', '--stdin', 'filter'], { ...indexed, input }));
  });
  const inLfs = files.filter((_, index) => answers[3 * index + 2] === 'lfs');
  const toInput = (some: readonly TreeEntry[]): string => some.map(({ id }) => `${id}\n`).join('');
  const sizes = (await git(['cat-file', '--batch-check=%(objectsize)'], { ...call, input: toInput(inLfs) }))
    .split('\n')
    .map(Number);
  const isSmall = (index: number): boolean => (sizes[index] ?? 0) <= MAX_POINTER;
  const input = toInput(inLfs.filter((_, index) => isSmall(index)));
  // With an empty format, each content has a line break before and after it.
  const texts = (await gitBytes(['cat-file', '--batch='], { ...call, input })).toString('latin1');
  let end = 0;
  return inLfs.map((file, index) => {
    const size = sizes[index] ?? 0;
    const text = isSmall(index) ? texts.slice(end + 1, (end += size + 2) - 1) : '';
    const [, id, first = '', second = '', bytes] = POINTER.exec(text) ?? [];
    const content =
      id === undefined ? undefined : { place: path.join('objects', first, second, id), bytes: Number(bytes) };
    return { ...file, content, isEmpty: size === 0 };
  });
}
