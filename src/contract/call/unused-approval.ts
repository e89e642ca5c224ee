import { z } from 'zod';

/** A tool call that may run, but that no program has started. Mandate cannot run it, because the agent has the tool. */
export const UnusedApproval = z.object({
  actionId: z.string(),
  agent: z.string(),
  title: z.string(),
  /** Since when it could run: its approval, or the end of a limit's delay. */
  since: z.string(),
  expiresAt: z.string(),
  /** False if the rules allowed it, so that it has no request. */
  isAsked: z.boolean(),
  /** Whether the call has `later`, and so waits for `runApproved`. */
  isLater: z.boolean(),
  /** Why `runApproved` could not run it. */
  error: z.string().exactOptional(),
});
export type UnusedApproval = Readonly<z.infer<typeof UnusedApproval>>;

/** The approvals that have been unused for ten minutes, without those of coding agents' hooks. */
export const UnusedApprovals = z.object({
  count: z.number(),
  /** At most 20, the oldest first. */
  oldest: z.array(UnusedApproval).readonly(),
});
export type UnusedApprovals = Readonly<z.infer<typeof UnusedApprovals>>;
