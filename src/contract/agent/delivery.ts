import { z } from 'zod';
import { Digest } from '../canonical.ts';
import { Line, Text, Title } from '../text.ts';
import { CommitId } from './change.ts';

export const BRANCH_PREFIX = 'mandate/';
/** Well below GitHub's limit of 65,536 characters, so that the action stays readable. */
export const MAX_DESCRIPTION = 20_000;

/** A branch that Mandate may create. */
export const NewBranch = z
  .string()
  .max(200)
  .regex(
    new RegExp(`^${BRANCH_PREFIX}(?!.*(?:\\.\\.|\\.$|\\.lock(?:/|$)))\\w[\\w.-]*(?:/\\w[\\w.-]*)*$`),
    `the branch must be ${BRANCH_PREFIX} and a name of letters, digits, dots, hyphens or underscores, as in ${BRANCH_PREFIX}fix-cart`,
  );

/** The pull request that the approval of a push also covers. */
export const PullRequest = z.strictObject({
  repo: Line,
  /** The branch to merge into. */
  base: Line.min(1),
  title: Title,
  body: Text.max(MAX_DESCRIPTION),
});
export type PullRequest = z.infer<typeof PullRequest>;

export const PushTarget = z.strictObject({ remote: Line, branch: NewBranch });
export type PushTarget = z.infer<typeof PushTarget>;

export const PushPayload = z.strictObject({
  base: CommitId,
  commit: CommitId,
  bundle: Digest,
  diff: Digest,
  pullRequest: PullRequest.optional(),
});
export type PushPayload = z.infer<typeof PushPayload>;
