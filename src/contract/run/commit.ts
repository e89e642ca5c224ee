import { z } from 'zod';

/** A status of a commit on GitHub. It shows the state of the newest run for that commit. */
export const CommitStatus = z.strictObject({
  /** `owner/name`. */
  repo: z.string().regex(/^[\w.-]+\/[\w.-]+$/),
  sha: z.string().regex(/^[0-9a-f]{40,64}$/),
  /** Names the status among others of the commit; branch protection requires it by this name. */
  context: z.string().min(1).max(255),
});
export type CommitStatus = z.infer<typeof CommitStatus>;

/** A run with its commit status, as earlier versions passed it to an activity. */
export const RunCommit = CommitStatus.extend({
  runId: z.string().min(1).max(200),
  /** The page of the run. */
  link: z.url().exactOptional(),
  moment: z.enum(['start', 'end']),
});
