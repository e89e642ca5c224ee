import { z } from 'zod';
import type { GitHubFiles } from '../../../contract/run/pipeline.ts';
import { Repo } from '../../../kinds/github/settings.ts';
import { quoteForShell } from '../../../values/plain-text.ts';
import { composeFeedback } from '../../../policy/pull-request/feedback.ts';
import { toShortLine } from '../../../policy/pull-request/fit-text.ts';
import { Authored, IssueKind, readPresentName } from './pull.ts';
import { catchRefusal, GitHubRefusal, PullRequestError, type GitHubReader, type PullName } from './reader.ts';
import { explainDistrust, keepTrusted, readConversation, type TrustedTexts } from './trusted-texts.ts';
import { loginOf, type TrustQuery } from './writers.ts';

const Issue = IssueKind.extend({
  ...Authored.shape,
  number: z.int(),
  html_url: z.url(),
  /** Ends with the present name of its repository, which changes if the issue is transferred. */
  repository_url: z
    .string()
    .transform((url) => url.split('/').slice(-2).join('/'))
    .pipe(Repo),
  state: z.string(),
  title: z.string(),
});
type Issue = z.infer<typeof Issue>;

interface ReadIssue extends Pick<TrustedTexts, 'untrusted' | 'leftOut'> {
  readonly issue: GitHubFiles;
  /** Such as `#42`, or `acme/plans#42` for an issue of another repository. */
  readonly name: string;
  readonly title: string;
  readonly isClosed: boolean;
}

const MAX_TITLE = 256;

/**
 * Reads an issue for a task in the repository `trust.repo`. Throws a `PullRequestError` if its author is not trusted,
 * because the agent would have to guess what it says.
 */
export async function readIssue(
  github: GitHubReader,
  wanted: PullName,
  trust: Omit<TrustQuery, 'origin'>,
): Promise<ReadIssue> {
  const issue = await fetchIssue(github, wanted);
  const origin = { repo: issue.repository_url, number: issue.number, isPull: false };
  const repo = (await readPresentName(github, trust.repo)) ?? trust.repo;
  const name = `${origin.repo === repo ? '' : origin.repo}#${origin.number}`;
  const conversation = await readConversation(github, origin);
  const texts = await keepTrusted(github, issue, conversation, { ...trust, repo, origin });
  if (texts.description === undefined) throw refuseAuthor(issue, name);
  const unread = [...texts.leftOut, ...github.incomplete];
  const { files, leftOut } = composeFeedback({ ...texts, subject: 'issue', failed: [], leftOut: unread });
  return {
    issue: { url: issue.html_url, files },
    name,
    title: toShortLine(issue.title, MAX_TITLE),
    isClosed: issue.state !== 'open',
    leftOut,
    untrusted: texts.untrusted,
  };
}

async function fetchIssue(github: GitHubReader, { repo, number }: PullName): Promise<Issue> {
  const issue = await catchRefusal(github.get(`the issue #${number}`, `/repos/${repo}/issues/${number}`, Issue));
  if (!(issue instanceof GitHubRefusal)) {
    if (!issue.pull_request) return issue;
    throw new PullRequestError(`#${number} of ${repo} is a pull request, not an issue. Use --pr in place of --issue.`);
  }
  // GitHub's words say whether the issue was deleted, or the repository has turned issues off.
  if (issue.status === 410)
    throw new PullRequestError(`The issue #${number} of ${repo} is gone (${issue.answer}). Check the number.`);
  if (issue.status !== 404) throw issue;
  throw new PullRequestError(
    `The repository ${repo} has no issue #${number} that the token may read. Check the number and the token, or pass the issue's URL.`,
  );
}

function refuseAuthor(issue: Issue, name: string): PullRequestError {
  const login = loginOf(issue);
  const next = issue.user
    ? `If you trust it, add: --trust ${quoteForShell(login)}`
    : 'Then describe the task in your own words, without --issue.';
  return new PullRequestError(
    `The issue ${name} is by ${login} (${explainDistrust(issue)}). The agent would do what it says, so read it first: ${issue.html_url}\n${next}`,
  );
}
