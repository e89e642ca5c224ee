import type { PullRequestFeedback } from '../contract/run/pipeline.ts';
import { composeFeedback } from '../policy/pull-request/feedback.ts';
import { readChecks } from './checks.ts';
import { readComments } from './comments.ts';
import { hasConflict, type Pull } from './pull.ts';
import type { GitHubReader } from './reader.ts';

interface OpenFeedback {
  readonly feedback: PullRequestFeedback;
  /** What waits for an answer, as phrases. */
  readonly open: readonly string[];
  /** What the agent does not get, as phrases. */
  readonly leftOut: readonly string[];
  /** Undefined if GitHub has not computed it. */
  readonly isConflicting: boolean | undefined;
}

/** Reads what is open on a pull request. `trusted` has logins, in lower case, that count without write access. */
export async function readFeedback(
  github: GitHubReader,
  pull: Pull,
  trusted: readonly string[],
): Promise<OpenFeedback> {
  const comments = await readComments(github, pull, trusted);
  const checks = await readChecks(github, pull);
  // Last, because GitHub has been computing it since the first request.
  const isConflicting = await hasConflict(github, pull);
  const unread = [...comments.leftOut, ...checks.leftOut, ...github.incomplete];
  const { files, open, leftOut } = composeFeedback({ ...comments, ...checks, leftOut: unread });
  return {
    feedback: { url: pull.html_url, files },
    open: isConflicting === true ? [...open, `a conflict with ${pull.base.ref}`] : open,
    leftOut,
    isConflicting,
  };
}
