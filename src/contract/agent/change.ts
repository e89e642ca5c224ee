import { z } from 'zod';

/** The names of the outputs of a coding agent: the facts about its commit, a git bundle of it, and its diff. */
export const CHANGE_OUTPUTS = { change: 'change', bundle: 'change.bundle', diff: 'change.diff' } as const;

export const CommitId = z.string().regex(/^[0-9a-f]{40}([0-9a-f]{24})?$/, 'must be a full commit hash');

const Tip = z.object({
  /** The address of the remote, without credentials. */
  remote: z.string(),
  branch: z.string(),
  commit: CommitId,
});

/** The commit from which an agent starts. */
export const Base = Tip.extend({
  /** The address that gets the new branch, if it is another repository, such as a fork. */
  pushRemote: z.string().exactOptional(),
  /** Set for a follow-up, which adds its commit to `branch`: the branch that the pull request is merged into. */
  mergesInto: Tip.exactOptional(),
});
export type Base = z.infer<typeof Base>;

/** What an agent is told about a repository. */
export interface Conventions {
  /** The folder in which the task was given, relative to the root. Empty for the root. */
  readonly subfolder: string;
  /** The latest subjects of the log. */
  readonly subjects: readonly string[];
}

/** What an agent is told about the existing branch to which it adds a commit. */
export interface FollowUp {
  /** The files in which the branch conflicts with the one that it goes into. */
  readonly conflicts: readonly string[];
  /** The task that created the branch. */
  readonly firstTask?: string;
}

/** The second parent of a merge commit, and the files that git could not merge by itself. */
const Merge = z.object({ branch: z.string(), commit: CommitId, conflicts: z.array(z.string()) });
export type Merge = z.infer<typeof Merge>;

/** The one commit that Mandate makes of an agent's work. */
export const Change = z.object({
  base: Base,
  commit: CommitId,
  /** The first line of the commit's message. */
  title: z.string(),
  /** The agent's last message. */
  summary: z.string(),
  files: z.int().min(0),
  added: z.int().min(0),
  removed: z.int().min(0),
  isSandboxed: z.boolean(),
  /** The whole message. Earlier releases stored none of the following fields. */
  message: z.string().exactOptional(),
  isSigned: z.boolean().exactOptional(),
  /** The hooks of the checkout that `git commit` and `git push` would have run. */
  hooks: z
    .object({
      passed: z.array(z.string()),
      skipped: z.array(z.string()),
      /** Says which hooks of git or of the client could not run, and why. */
      faults: z.array(z.string()).exactOptional(),
    })
    .exactOptional(),
  /** The repository's template for pull requests. */
  template: z.string().exactOptional(),
  /** Set for a merge commit, whose diff and counts compare it with git's own merge. */
  merge: Merge.exactOptional(),
  /** The files in which a follow-up still conflicts with the branch that it goes into. */
  conflicts: z.array(z.string()).exactOptional(),
});
export type Change = z.infer<typeof Change>;
