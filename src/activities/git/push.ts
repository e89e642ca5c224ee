import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Base } from '../../contract/agent/change.ts';
import { NewBranch } from '../../contract/agent/delivery.ts';
import type { PushPayload, PushTarget } from '../../contract/agent/delivery.ts';
import { createDiff, digestOfBytes } from './diff.ts';
import { askGit, GitError, tryGit } from './git.ts';
import type { GitCall, GitOptions, GitResult } from './git.ts';
import { addAccess, fetchCommit, listBranches } from './remote.ts';
import { createGitFolder, unbundle } from './repository.ts';

interface Push extends PushTarget, Pick<PushPayload, 'base' | 'commit' | 'diff'> {
  readonly bundleFile: string;
}

interface Destination {
  /** A folder of the user's checkout. */
  readonly folder: string;
  readonly base: Base;
  readonly branch: string;
}

/** Throws a `GitError` if a branch could not be created, so that an agent does not work in vain. Changes nothing. */
export async function requirePushable({ folder, base, branch }: Destination, options: GitOptions): Promise<void> {
  const [invalid] = NewBranch.safeParse(branch).error?.issues ?? [];
  if (invalid !== undefined) throw new GitError(`Mandate cannot push to "${branch}": ${invalid.message}.`);
  const target = { remote: base.remote, branch };
  const access = await addAccess(folder, base.remote, options);
  const [{ commits }] = await Promise.all([
    listBranches(base.remote, '*', access),
    withGitFolder(base.commit, access, (own) => requireWriteAccess(target, own)),
  ]);
  const conflict = explainConflict(target, [...commits.keys()]);
  if (conflict !== undefined) throw new GitError(conflict);
}

/** Returns why a branch cannot be created beside the existing ones, or undefined. */
export function explainConflict({ remote, branch }: PushTarget, existing: readonly string[]): string | undefined {
  const other = existing.find((name) => `${name}/`.startsWith(`${branch}/`) || branch.startsWith(`${name}/`));
  if (other === undefined) return undefined;
  const cause = other === branch ? 'Mandate only creates new branches' : `git cannot create ${branch} beside it`;
  return `The branch ${other} exists on ${remote}, and ${cause}. Set another name in "repository.branch", or delete it: git push ${remote} --delete ${other}`;
}

/**
 * Creates a branch with exactly one commit, if it is on the base and has the diff. Returns the reason if certainly
 * nothing was pushed, and throws if the outcome is unknown.
 */
export function pushCommit(push: Push, options: GitOptions): Promise<string | undefined> {
  return withGitFolder(push.commit, options, async (own) => {
    try {
      await requireWriteAccess(push, own);
      await loadCommit(push, own);
      own.signal?.throwIfAborted();
    } catch (error) {
      if (own.signal?.aborted) return 'The action timed out before the push. Raise its timeoutSeconds.';
      if (error instanceof GitError) return error.message;
      throw error;
    }
    const ref = `refs/heads/${push.branch}`;
    // A lease on no commit only creates the branch.
    const lease = `--force-with-lease=${ref}:`;
    // Without negotiation, git would upload all files again if the base branch has moved.
    const config = [...(own.config ?? []), ['push.negotiate', 'true'] as const];
    const { ok, stdout, said } = await runPush(lease, push.remote, `${push.commit}:${ref}`, { ...own, config });
    if (ok) return undefined;
    const [, verdict, why] = /^!\t.*\t\[((?:remote )?rejected)\] (.*)$/m.exec(stdout.toString()) ?? [];
    if (verdict === undefined) throw new GitError(`The push to ${push.remote} was interrupted. Git said: ${said}`);
    if (verdict === 'rejected' && why?.includes('stale info')) return explainConflict(push, [push.branch]);
    return `The remote ${push.remote} refused the push ${why}. Git said: ${said}`;
  });
}

/** The base comes from the remote, so that the bundle can add nothing but its one commit. */
async function loadCommit({ remote, base, commit, diff, bundleFile }: Push, own: GitCall): Promise<void> {
  await fetchCommit({ remote, commit: base }, 'none', own);
  await unbundle(bundleFile, own);
  if ((await askGit(['rev-list', '--parents', '--max-count=1', commit, '--'], own)) !== `${commit} ${base}`) {
    throw new GitError(`The bundle does not have ${commit} as the only commit on the base ${base}. Start a new run.`);
  }
  if (digestOfBytes((await createDiff(base, commit, own)).bytes) !== diff) {
    throw new GitError(`The diff that approvers saw is not that of the commit ${commit}. Start a new run.`);
  }
}

/** A dry run signs in like a push, but sends nothing. Its failure is therefore certain, unlike that of a push. */
async function requireWriteAccess(target: PushTarget, own: GitCall): Promise<void> {
  // The repository is still empty, so the pattern matches nothing.
  const { ok, said } = await runPush('--dry-run', target.remote, 'refs/heads/*:refs/heads/*', own);
  if (ok) return;
  throw new GitError(
    `Git cannot push to ${target.remote}. It said: ${said.replace(/\.?$/, '.')} Check that this works without a prompt: git push --dry-run ${target.remote} HEAD:refs/heads/${target.branch}`,
  );
}

function runPush(option: string, remote: string, refspec: string, own: GitCall): Promise<GitResult> {
  const plain = ['--porcelain', '--no-follow-tags', '--recurse-submodules=no'];
  return tryGit(['push', ...plain, option, '--', remote, refspec], { ...own, asUser: true });
}

async function withGitFolder<T>(commit: string, options: GitOptions, use: (own: GitCall) => Promise<T>): Promise<T> {
  const folder = await mkdtemp(path.join(tmpdir(), 'mandate-push-'));
  try {
    // The signal is left to `use`, which knows what its end means.
    const own = await createGitFolder(folder, commit, { ...options, signal: undefined });
    return await use({ ...own, signal: options.signal });
  } finally {
    await rm(folder, { recursive: true, force: true, maxRetries: 3 }).catch(() => undefined);
  }
}
