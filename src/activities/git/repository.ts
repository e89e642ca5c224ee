import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { git, GitError, tryGit } from './git.ts';
import type { GitCall, GitOptions } from './git.ts';

/** The branch in a bundle that has the commit. */
export const BUNDLE_BRANCH = 'change';

/** Returns the hash function of the repository that has a commit. */
export function objectFormatOf(commit: string): 'sha1' | 'sha256' {
  return commit.length === 64 ? 'sha256' : 'sha1';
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

/** Adds the objects of a bundle to a repository that has its base. */
export async function unbundle(bundleFile: string, repository: GitCall): Promise<void> {
  const { ok, said } = await tryGit(['bundle', 'unbundle', path.resolve(bundleFile)], repository);
  if (!ok) throw new GitError(`The bundle cannot be opened on its base. Git said: ${said}`);
}
