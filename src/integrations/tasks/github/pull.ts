import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { CommitId } from '../../../contract/agent/change.ts';
import { Repo } from '../../../kinds/github/settings.ts';
import { catchRefusal, GitHubRefusal, PullRequestError, type GitHubReader, type PullName } from './reader.ts';

/** The fields that pull requests and issues share with comments. GitHub has no user for a deleted account. */
export const Authored = z.object({
  user: z.object({ login: z.string(), type: z.string().optional() }).nullish(),
  author_association: z.string().optional(),
  body: z.string().nullish(),
});
export type Authored = z.infer<typeof Authored>;

/** GitHub shows each pull request as an issue too, with this field. */
export const IssueKind = z.object({ pull_request: z.object({}).nullish() });

const Repository = z.object({ full_name: Repo, clone_url: z.string() });
const ListedPull = z.object({
  number: z.int(),
  html_url: z.url(),
  state: z.string(),
  merged_at: z.string().nullish(),
});
type ListedPull = z.infer<typeof ListedPull>;

const Pull = ListedPull.extend({
  ...Authored.shape,
  title: z.string(),
  /** Null while GitHub computes it. */
  mergeable: z.boolean().nullish(),
  /** Its repository is null if the fork was deleted. */
  head: z.object({ ref: z.string(), sha: CommitId, repo: Repository.nullable() }),
  base: z.object({ ref: z.string(), repo: Repository }),
});
export type Pull = z.infer<typeof Pull>;

const MERGEABLE_PAUSES_MS = [250, 500, 1_000, 2_000, 3_000, 4_000, 5_000];

/** Returns an open pull request. Throws a `PullRequestError` for any other. */
export async function readOpenPull(github: GitHubReader, { repo, number }: PullName): Promise<Pull> {
  const pull = await catchRefusal(github.get(`the pull request #${number}`, `/repos/${repo}/pulls/${number}`, Pull));
  if (pull instanceof GitHubRefusal) {
    if (pull.status !== 404) throw pull;
    const issue = await catchRefusal(github.get(`the issue #${number}`, `/repos/${repo}/issues/${number}`, IssueKind));
    if (!(issue instanceof GitHubRefusal) && !issue.pull_request)
      throw new PullRequestError(
        `#${number} of ${repo} is an issue, not a pull request. Use --issue in place of --pr.`,
      );
    throw new PullRequestError(
      `The repository ${repo} has no pull request #${number} that the token may read. Check the number and the token, or name another remote with --remote.`,
    );
  }
  if (pull.state === 'open') return pull;
  const next = pull.merged_at ? 'Start a new task without --pr' : 'Reopen it, or start a new task without --pr';
  throw new PullRequestError(`The pull request #${number} is ${nameState(pull)}. ${next}.`);
}

/** Returns whether a pull request conflicts, or undefined if GitHub has not computed that after a quarter of a minute. */
export async function hasConflict(github: GitHubReader, pull: Pull): Promise<boolean | undefined> {
  let { mergeable } = pull;
  for (const pause of MERGEABLE_PAUSES_MS) {
    if (typeof mergeable === 'boolean') break;
    await sleep(pause);
    ({ mergeable } = await readOpenPull(github, namePull(pull)));
  }
  return typeof mergeable === 'boolean' ? !mergeable : undefined;
}

/** Returns the pull requests of a branch, the latest first. `head` is `OWNER:BRANCH`. */
export function listBranchPulls(github: GitHubReader, repo: string, head: string): Promise<ListedPull[]> {
  const query = new URLSearchParams({ state: 'all', head }).toString();
  return github.list('the pull requests', `/repos/${repo}/pulls?${query}`, z.array(ListedPull));
}

/** Returns the present name of a repository that may have been renamed, or undefined if the token may not read it. */
export async function readPresentName(github: GitHubReader, repo: string): Promise<string | undefined> {
  const found = await catchRefusal(github.get(`the repository ${repo}`, `/repos/${repo}`, Repository));
  return found instanceof GitHubRefusal ? undefined : found.full_name;
}

/** Uses the present name of the repository, because a remote may still have a former one. */
export function namePull({ base, number }: Pull): PullName {
  return { repo: base.repo.full_name, number };
}

export function nameState({ state, merged_at }: ListedPull): string {
  return merged_at ? 'merged' : state;
}
