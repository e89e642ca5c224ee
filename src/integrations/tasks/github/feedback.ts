import type { PullRequestFeedback } from '../../../contract/run/pipeline.ts';
import { composeFeedback } from '../../../policy/pull-request/feedback.ts';
import { readChecks } from './checks.ts';
import { readComments, type CommentQuery } from './comments.ts';
import { hasConflict, type Pull } from './pull.ts';
import type { GitHubReader } from './reader.ts';
import type { TrustedTexts } from './trusted-texts.ts';

interface OpenFeedback extends Pick<TrustedTexts, 'untrusted'> {
  readonly feedback: PullRequestFeedback;
  /** What waits for an answer, as phrases. */
  readonly open: readonly string[];
  /** What the agent does not get, as phrases. */
  readonly leftOut: readonly string[];
  /** False if a list of comments or checks could not be read to its end, so that more may be open. */
  readonly isComplete: boolean;
  /** Undefined if GitHub has not computed it. */
  readonly isConflicting: boolean | undefined;
}

/** Reads what is open on a pull request. */
export async function readFeedback(github: GitHubReader, pull: Pull, query: CommentQuery): Promise<OpenFeedback> {
  const texts = await readComments(github, pull, query);
  const checks = await readChecks(github, pull);
  // Last, because GitHub has been computing it since the first request.
  const isConflicting = await hasConflict(github, pull);
  const unread = [...texts.leftOut, ...checks.leftOut, ...github.incomplete];
  const facts = { ...texts, subject: 'pull request', failed: checks.failed, leftOut: unread } as const;
  const { files, comments, open, leftOut } = composeFeedback(facts);
  return {
    feedback: { url: pull.html_url, files, comments },
    open: isConflicting === true ? [...open, `a conflict with ${pull.base.ref}`] : open,
    leftOut,
    untrusted: texts.untrusted,
    isComplete: checks.isComplete && github.incomplete.length === 0,
    isConflicting,
  };
}
