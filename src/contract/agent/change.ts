import { z } from 'zod';

/** The names of the outputs of a coding agent: the facts about its commit, a git bundle of it, and its diff. */
export const CHANGE_OUTPUTS = { change: 'change', bundle: 'change.bundle', diff: 'change.diff' } as const;

export const CommitId = z.string().regex(/^[0-9a-f]{40}([0-9a-f]{24})?$/, 'must be the full id of a commit');

/** The commit from which an agent starts. */
export const Base = z.object({
  /** The address of the remote, without credentials. */
  remote: z.string(),
  branch: z.string(),
  commit: CommitId,
});
export type Base = z.infer<typeof Base>;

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
});
export type Change = z.infer<typeof Change>;
