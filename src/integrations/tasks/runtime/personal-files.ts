import { existsSync } from 'node:fs';
import { appendFile, copyFile, lstat, mkdir, stat } from 'node:fs/promises';
import path from 'node:path';
import { git, splitEntries, type GitOptions } from '../../../git/git.ts';
import type { Folders } from './clone.ts';
import { findRoot, removeCopy } from './copies.ts';

/**
 * Copies the untracked instructions and settings of a client from the checkout into a new clone, and keeps them out of
 * the commit. `patterns` match in each folder of the repository.
 */
export async function copyPersonalFiles(
  patterns: readonly string[],
  { checkout, tree, gitFolder }: Pick<Folders, 'checkout' | 'tree' | 'gitFolder'>,
  options: GitOptions,
): Promise<void> {
  const root = await findRoot(checkout, options);
  const wanted = patterns.map((pattern) => `:(glob)**/${pattern}`);
  const args = ['ls-files', '-z', '--others', '--exclude=node_modules', '--exclude=site-packages', '--', ...wanted];
  const lines: string[] = [];
  for (const name of splitEntries(await git(args, { ...options, cwd: root, asUser: true }))) {
    const [from, to] = [path.join(root, name), path.join(tree, name)];
    const [found, tracked] = await Promise.all([stat(from), lstat(to)].map((each) => each.catch(() => undefined)));
    // The files of a dependency are not the user's, and a folder such as `vendor` would change the build.
    const parts = name.split('/');
    const start = parts.findIndex((part) => patterns.some((pattern) => pattern.startsWith(`${part}/`)));
    const isOwn = existsSync(path.join(tree, ...parts.slice(0, start)));
    if (!isOwn || !found?.isFile() || tracked !== undefined || !(await removeCopy(tree, name))) continue;
    await mkdir(path.dirname(to), { recursive: true });
    await copyFile(from, to);
    lines.push(`\n/${name.replaceAll(/[\\*?[ ]/g, String.raw`\$&`)}\n`);
  }
  for (const folder of [gitFolder, path.join(tree, '.git')])
    await appendFile(path.join(folder, 'info', 'exclude'), lines.join(''));
}
