import { rm } from 'node:fs/promises';
import type { AgentRunInput } from '../../../contract/agent/agent.ts';
import { Base, type Conventions, type FollowUp } from '../../../contract/agent/change.ts';
import { branchOf } from '../../../policy/agent/delivery.ts';
import { requireAuthor } from '../git/author.ts';
import { findBase } from '../git/base.ts';
import { nameSome } from '../../../values/plain-text.ts';
import { createClone } from '../git/clone.ts';
import { readConventions } from '../git/conventions.ts';
import { GitError, type GitOptions } from '../../../git/git.ts';
import { requirePushable } from '../../../git/push.ts';
import { undoStaging } from '../git/staged.ts';
import type { Store } from '../../../store/open.ts';
import type { Folders } from './clone.ts';
import { prepareFollowUp, writeGivenFiles } from './follow-up.ts';

interface Source {
  readonly base: Base;
  readonly conventions: Conventions;
  readonly followUp?: FollowUp;
  readonly warning: string | undefined;
}

/** Makes a fresh clone for a stage. Throws a `GitError` if its work could not be committed or pushed. */
export async function cloneSource(
  spec: AgentRunInput,
  folders: Folders,
  store: Store,
  options: GitOptions,
): Promise<Source> {
  const { checkout: folder, tree, gitFolder } = folders;
  const { repository = {}, actions } = spec.stage;
  const { remote, pushRemote, branch, signoff = false } = repository;
  const isPushed = actions.some(({ kind }) => kind === 'git_push');
  const found = await findBase({ folder, remote, pushRemote, branch, isPushed, base: repository.base }, options);
  const base = Base.parse(found);
  if (repository.feedback !== undefined && base.mergesInto === undefined)
    throw new GitError(
      `The branch of ${repository.feedback.url} does not exist. Check whether the pull request is open.`,
    );
  if (isPushed) await requirePushable({ folder, base, branch: branchOf(spec) }, options);
  await requireAuthor(folder, signoff, options);
  // An interrupted attempt may have left half a set-up. The agent has not worked yet.
  await undoStaging({ tree, gitFolder }, options);
  await Promise.all([tree, gitFolder].map((each) => rm(each, { recursive: true, force: true })));
  const pointers = await createClone({ folder, base: found, tree, gitFolder }, options);
  const warning =
    pointers.length === 0
      ? undefined
      : `The agent sees only pointers for files in Git LFS that your checkout lacks, or beyond 500 MB (${nameSome(pointers)}). To get them, run git lfs pull.`;
  const source = { base, conventions: await readConventions(folder, gitFolder, options), warning };
  await writeGivenFiles(spec, tree, gitFolder);
  if (base.mergesInto === undefined) return source;
  return { ...source, followUp: await prepareFollowUp(spec.runId, base, folders, store, options) };
}
