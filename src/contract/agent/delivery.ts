import { z } from 'zod';
import { Digest } from '../canonical.ts';
import { Line, Text, Title } from '../text.ts';
import { CommitId } from './change.ts';

export const BRANCH_PREFIX = 'mandate/';
/** Well below GitHub's limit of 65,536 characters, so that the action stays readable. */
export const MAX_DESCRIPTION = 20_000;

// What git accepts, without the characters that a shell would read in a printed command.
const SEGMENT = String.raw`[\p{L}\p{N}_][\p{L}\p{M}\p{N}_.+#@-]*`;

/** A branch that Mandate may push to. */
export const Branch = z
  .string()
  .max(200)
  .regex(
    new RegExp(String.raw`^(?!HEAD$|refs/|.*(?:\.\.|\.$|\.lock(?:/|$)))${SEGMENT}(?:/${SEGMENT})*$`, 'u'),
    'the branch must be a name of letters, digits, dots, hyphens, underscores or slashes, as in fix/cart-total',
  );

/** The pull request that the approval of a push also covers. */
export const PullRequest = z.strictObject({
  repo: Line,
  /** The fork that has the branch. Default: `repo`. */
  fork: Line.exactOptional(),
  /** The branch to merge into. */
  base: Line.min(1),
  title: Title,
  body: Text.max(MAX_DESCRIPTION),
});
export type PullRequest = z.infer<typeof PullRequest>;

export const PushTarget = z.strictObject({ remote: Line, branch: Branch });
export type PushTarget = z.infer<typeof PushTarget>;

export const PushPayload = z.strictObject({
  base: CommitId,
  commit: CommitId,
  bundle: Digest,
  diff: Digest,
  /** Set if the branch exists, and `base` is its tip. */
  isFollowUp: z.literal(true).optional(),
  /** The second parent of a merge commit: the tip of the branch that a follow-up goes into, when its agent started. */
  merges: CommitId.optional(),
  pullRequest: PullRequest.optional(),
});
export type PushPayload = z.infer<typeof PushPayload>;
