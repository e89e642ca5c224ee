import { isGitHubHost, openGitHub } from '../../kinds/github/access.ts';
import { Repo, type GitHubSettings } from '../../kinds/github/settings.ts';
import { readFeedback } from '../../pull-request/feedback.ts';
import { listBranchPulls, nameState, readOpenPull, type Pull } from '../../pull-request/pull.ts';
import { GitHubReader, PullRequestError } from '../../pull-request/reader.ts';
import { findBase, type FoundBase } from '../../git/base.ts';
import { findForge } from '../../git/forge.ts';
import { git } from '../../git/git.ts';
import { canMerge, isAncestor, OLD_GIT_CANNOT_MERGE } from '../../git/merge.ts';
import { readPushUrl } from '../../git/remote.ts';
import { Branch } from '../../contract/agent/delivery.ts';
import { GithubLogin } from '../../contract/github-login.ts';
import type { PullRequestFeedback } from '../../contract/run/pipeline.ts';
import { truncate } from '../../contract/text.ts';
import { escapeControls, quoteForShell, quoteInvalidValue } from '../../policy/plain-text.ts';
import { CommandError, usageError } from '../errors.ts';
import { printAnswer, printToStderr } from '../output.ts';
import { MAX_TASK_LENGTH, requireValid, type DoOptions } from './options.ts';

/** The task that `--pr` stands for. */
export interface PullRequestTask {
  readonly objective: string;
  readonly base: FoundBase;
  readonly feedback: PullRequestFeedback;
}

/** Reads the pull request of `--pr`, and prints what is open. Returns undefined if there is nothing to do. */
export async function readPullRequest(
  text: string | undefined,
  options: DoOptions,
  settings: GitHubSettings,
): Promise<PullRequestTask | undefined> {
  const number = parseNumber(options.pr ?? '');
  const trusted = options.trust.map((login) => GithubLogin.parse(requireValid(GithubLogin, login, 'trust')));
  const [folder, env] = [process.cwd(), process.env];
  const source = await findBase({ folder, remote: options.remote, isPushed: false }, { env });
  const { github, repo } = connect(source, settings);
  try {
    const pull = await readOpenPull(github, { repo, number });
    const base = await findPullBase(pull, source);
    const { feedback, open, leftOut, isConflicting } = await readFeedback(github, pull, trusted);
    const hint = leftOut.some((each) => each.includes('write access'))
      ? ' To include an account, add --trust LOGIN.'
      : '';
    if (open.length > 0) printToStderr(escapeControls(`Pull request #${number} has ${open.join(', ')}.`));
    if (leftOut.length > 0) printToStderr(escapeControls(`Left out: ${leftOut.join('; ')}.${hint}`));
    if (isConflicting === true && !(await canMerge({ env, cwd: folder })))
      throw new PullRequestError(OLD_GIT_CANNOT_MERGE);
    if (open.length > 0 || text !== undefined) return { objective: toObjective(number, open, text), base, feedback };
    if (isConflicting === undefined)
      throw new PullRequestError(
        `GitHub has not yet computed whether #${number} conflicts. Repeat the command in a minute.`,
      );
    const earlier = feedback.files.find(({ name }) => name === 'comments.txt')?.title;
    printAnswer(
      options.json ?? false,
      { pullRequest: feedback.url, open, leftOut },
      () =>
        `Found nothing open on pull request #${number}${earlier === undefined ? '' : `, only ${earlier}`}. To start a task anyway, say what to do: mandate do --pr ${number} "TEXT"`,
    );
    return undefined;
  } catch (error) {
    throw error instanceof PullRequestError ? new CommandError('PullRequest', error.message) : error;
  }
}

/** The user's words come first, because they may start with one of the agent's commands. */
function toObjective(number: number, open: readonly string[], text = ''): string {
  const answer = open.length === 0 ? '' : `Answer pull request #${number}: ${open.join(', ')}.`;
  return truncate(`${text}\n\n${answer}`.trim(), MAX_TASK_LENGTH);
}

function parseNumber(given: string): number {
  if (/^#?[1-9]\d{0,8}$/.test(given)) return Number(given.replace('#', ''));
  throw usageError(`--pr ${quoteInvalidValue(given)} is invalid: use the number of a pull request, such as 12.`, {
    field: 'pr',
    given,
  });
}

function connect({ remote, remoteName }: FoundBase, settings: GitHubSettings): { github: GitHubReader; repo: string } {
  const repo = findRepo(remote, settings);
  if (repo === undefined) {
    throw new CommandError('PullRequest', `--pr needs a remote on GitHub, but ${remoteName} is ${remote}.`, {
      hint: 'For a GitHub Enterprise Server, set MANDATE_GITHUB_URL. Elsewhere, run: mandate do "TEXT" --branch BRANCH',
    });
  }
  const token = openGitHub(settings)?.token;
  if (token !== undefined) return { github: new GitHubReader(settings.url, token), repo };
  throw new CommandError('PullRequest', '--pr needs a token in GH_TOKEN, GITHUB_TOKEN or MANDATE_GITHUB_TOKEN.', {
    hint: 'Set one, and repeat the command: export GH_TOKEN=$(gh auth token)',
  });
}

/** Returns `owner/name` if the configured API serves a remote. */
function findRepo(remote: string, settings: GitHubSettings): string | undefined {
  const forge = findForge(remote);
  return forge && isGitHubHost(forge.host, settings) ? Repo.safeParse(forge.repo).data : undefined;
}

/** Returns the tip of a pull request's branch. Throws unless one of the user's remotes has the commit that GitHub names. */
async function findPullBase(pull: Pull, source: FoundBase): Promise<FoundBase> {
  const { number, head } = pull;
  const [invalid] = Branch.safeParse(head.ref).error?.issues ?? [];
  if (invalid !== undefined)
    throw new PullRequestError(`Mandate cannot push to ${quoteInvalidValue(head.ref)}: ${invalid.message}.`);
  const pushRemote = await findHeadRemote(pull, source);
  const wanted = {
    folder: process.cwd(),
    remote: source.remoteName,
    pushRemote,
    base: pull.base.ref,
    branch: head.ref,
  };
  const base = await findBase(wanted, { env: process.env });
  if (base.mergesInto === undefined)
    throw new PullRequestError(
      `The branch ${head.ref} of #${number} is not at ${pushRemote}'s push address. Check: git remote -v`,
    );
  if (base.commit === head.sha) return base;
  throw new PullRequestError(
    `The branch ${head.ref} has just moved, so GitHub's checks are about another commit. Repeat the command.`,
  );
}

async function findHeadRemote({ number, head, base }: Pull, source: FoundBase): Promise<string> {
  if (head.repo === null)
    throw new PullRequestError(
      `The fork of #${number} was deleted, so its branch takes no commit. Start a task without --pr.`,
    );
  const { full_name: repo, clone_url: url } = head.repo;
  if (repo === base.repo.full_name) return source.remoteName;
  const checkout = { env: process.env, cwd: process.cwd(), asUser: true };
  const host = findForge(source.remote)?.host;
  for (const name of (await git(['remote'], checkout)).split('\n')) {
    const forge = findForge(await readPushUrl(name, checkout));
    if (forge?.host === host && forge?.repo.toLowerCase() === repo.toLowerCase()) return name;
  }
  throw new PullRequestError(
    `The branch of #${number} is in ${repo}, which is not one of your remotes. Its scripts and agent settings would run with your login and copied files. Read its changes first. If you trust them, run this and repeat the command: git remote add ${repo.split('/')[0]} ${quoteForShell(url)}`,
  );
}

/** Returns a warning if a follow-up is about to continue a branch whose work has ended. */
export async function warnOfEndedBranch(base: FoundBase, settings: GitHubSettings): Promise<string[]> {
  const { mergesInto, branch } = base;
  if (mergesInto === undefined) return [];
  const advice = `For a new branch from ${mergesInto.branch}, cancel this task and leave out --branch.`;
  const [repo, own] = [mergesInto.remote, base.remote].map((remote) => findRepo(remote, settings));
  const token = openGitHub(settings)?.token;
  if (repo !== undefined && own !== undefined && token !== undefined) {
    const head = `${own.split('/')[0]}:${branch}`;
    // The task does not depend on GitHub's answer.
    const pulls = await listBranchPulls(new GitHubReader(settings.url, token), repo, head).catch(() => []);
    if (pulls.some(({ state }) => state === 'open')) return [];
    const [latest] = pulls;
    if (latest !== undefined)
      return [
        `The pull request #${latest.number} of ${branch} is ${nameState(latest)}, so this task opens another. ${advice}`,
      ];
  }
  const checkout = { env: process.env, cwd: process.cwd(), asUser: true };
  // Of the remote's tip, the checkout may only know an earlier state.
  const tips = [mergesInto.commit, `refs/remotes/${base.remoteName}/${mergesInto.branch}`];
  const contained = await Promise.all(tips.map((tip) => isAncestor(base.commit, tip, checkout)));
  return base.commit !== mergesInto.commit && contained.includes(true)
    ? [`All commits of ${branch} are in ${mergesInto.branch} already, so it may have been merged. ${advice}`]
    : [];
}
