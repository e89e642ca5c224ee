import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { git, GitError, tryGit, type GitCall, type GitOptions } from './git.ts';

/** The branch in a bundle that has the commit. */
export const BUNDLE_BRANCH = 'change';

/** Returns the hash function of the repository that has a commit. */
export function objectFormatOf(commit: string): 'sha1' | 'sha256' {
  return commit.length === 64 ? 'sha256' : 'sha1';
}

/** Returns the place of a file in the git folder of a checkout, which its worktrees may share. */
export function findGitPath(name: string, checkout: GitCall): Promise<string> {
  return git(['rev-parse', '--path-format=absolute', '--git-path', name], checkout);
}

/** Returns a call in a git folder of Mandate's own. */
export function inGitFolder(gitFolder: string, options: GitOptions): GitCall {
  return { ...options, cwd: gitFolder, variables: { GIT_DIR: path.resolve(gitFolder) } };
}

/** Creates an empty git folder of Mandate's own, which can hold the given commit. */
export async function createGitFolder(gitFolder: string, commit: string, options: GitOptions): Promise<GitCall> {
  await mkdir(path.join(gitFolder, 'info'), { recursive: true });
  const call = inGitFolder(gitFolder, options);
  await git(['init', '--quiet', '--bare', '--template=', `--object-format=${objectFormatOf(commit)}`], call);
  // This file overrides every .gitattributes, with which an agent could hide a text file from the diff.
  await writeFile(path.join(gitFolder, 'info', 'attributes'), '* !diff\n');
  return call;
}

/** Calls `use` in an empty git folder, which is removed afterwards. */
export async function withGitFolder<T>(
  commit: string,
  options: GitOptions,
  use: (own: GitCall) => Promise<T>,
): Promise<T> {
  const folder = await mkdtemp(path.join(tmpdir(), 'mandate-git-'));
  try {
    // The signal is left to `use`, which knows what its end means.
    const own = await createGitFolder(folder, commit, { ...options, signal: undefined });
    return await use({ ...own, signal: options.signal });
  } finally {
    await rm(folder, { recursive: true, force: true, maxRetries: 3 }).catch(() => undefined);
  }
}

/** Adds the objects of a bundle to a repository that has its base. */
export async function unbundle(bundleFile: string, repository: GitCall): Promise<void> {
  const { ok, said } = await tryGit(['bundle', 'unbundle', path.resolve(bundleFile)], repository);
  if (!ok) throw new GitError(`The bundle cannot be opened on its base. Git said: ${said}`);
}
