import { z } from 'zod';

/** What the tasks for one pull request have done. A task is delivered once its commit is pushed, or its answer accepted. */
export const PullRequestTasks = z.object({
  /** The id of the run that has not ended. */
  openRun: z.string().exactOptional(),
  /** The comments that delivered tasks have seen, each as `ID@VERSION`. */
  seen: z.array(z.string()).readonly(),
  /** Set if the last delivered task did not record its comments, as in version 0.3.0. */
  isUnrecorded: z.literal(true).exactOptional(),
});
export type PullRequestTasks = Readonly<z.infer<typeof PullRequestTasks>>;
