import { z } from 'zod';
import { Digest } from '../canonical.ts';
import { Line, Text, Title } from '../text.ts';
import { CommitId } from './change.ts';

export const BRANCH_PREFIX = 'mandate/';
/** Well below GitHub's limit of 65,536 characters, so that the action stays readable. */
export const MAX_DESCRIPTION = 20_000;

// The rules of `git check-ref-format --branch`.
const REFUSED_BY_GIT = /^$|^(?:HEAD|@)$|^[-/]|[/.]$|(?:^|\/)\.|\.lock(?:\/|$)|\.\.|\/\/|@\{|[ ~^:?*[\\]/;
// Git accepts most of these, but an approver would take the name for another branch.
const MISLEADING = /^refs\/|[\p{Cc}\p{Cf}\p{Cs}\p{Z}]/u;

/** A branch that Mandate may push to. It may contain characters of the shell, so print it with `quoteBranch`. */
export const Branch = z
  .string()
  .max(255)
  .refine(
    (name) => !REFUSED_BY_GIT.test(name) && !MISLEADING.test(name),
    'the branch must be a name that git accepts, without invisible characters or a leading refs/, as in fix/cart-total',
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
