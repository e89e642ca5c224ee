import { openGitHub } from '../../kinds/github/access.ts';
import type { GitHubSettings } from '../../kinds/github/settings.ts';
import { readFeedback } from '../../integrations/tasks/github/feedback.ts';
import {
  listBranchPulls,
  nameState,
  readOpenPull,
  readPresentName,
  type Pull,
} from '../../integrations/tasks/github/pull.ts';
import { GitHubReader, PullRequestError } from '../../integrations/tasks/github/reader.ts';
import { findBase, type FoundBase } from '../../integrations/tasks/git/base.ts';
import { findForge } from '../../git/forge.ts';
import { git } from '../../git/git.ts';
import { canMerge, isAncestor, OLD_GIT_CANNOT_MERGE } from '../../git/merge.ts';
import { readPushUrl, readRemoteUrl } from '../../git/remote.ts';
import { Branch } from '../../contract/agent/delivery.ts';
import { truncate } from '../../contract/text.ts';
import { escapeControls, quoteForShell, quoteInvalidValue } from '../../values/plain-text.ts';
import { printAnswer, printToStderr } from '../output.ts';
import {
  findGitHubRepo,
  parseReference,
  parseTrusted,
  printOmissions,
  requireGitHubRepo,
  withGitHub,
  type GitHubTask,
} from './github.ts';
import { fetchPullRequestTasks, reportOpenTask } from './open-task.ts';
import { MAX_TASK_LENGTH, type DoOptions } from './options.ts';

/** The remote that has a pull request. */
type Source = Pick<FoundBase, 'remote' | 'remoteName'>;

/** Reads the pull request of `--pr`, and prints what is open. Returns undefined if there is nothing to do. */
export async function readPullRequest(
  text: string | undefined,
  options: DoOptions,
  settings: GitHubSettings,
): Promise<GitHubTask | undefined> {
  const { number, repo: addressed } = parseReference('pr', options.pr ?? '', settings);
  const named = parseTrusted(options);
  const { json = false, printPipeline = false } = options;
  const [folder, env] = [process.cwd(), process.env];
  const usual = await findBase({ folder, remote: options.remote, isPushed: false }, { env });
  const repo = addressed ?? requireGitHubRepo('pr', usual, settings);
  return withGitHub('pr', settings, async (github) => {
    const pull = await readOpenPull(github, { repo, number });
    const { openRun, seen, isUnrecorded } = await fetchPullRequestTasks(pull.html_url);
    if (openRun !== undefined && !printPipeline) {
      reportOpenTask(openRun, { url: pull.html_url, hasText: text !== undefined, json });
      return undefined;
    }
    const source = addressed === undefined ? usual : await findPullRemote(github, pull, usual, settings);
    const base = await findPullBase(pull, source);
    const read = await readFeedback(github, pull, { named, seen });
    const { feedback, open, leftOut, isComplete, isConflicting } = read;
    if (open.length > 0) printToStderr(escapeControls(`Pull request #${number} has ${open.join(', ')}.`));
    if (isUnrecorded && feedback.comments?.length)
      printToStderr('The last task did not record which comments it saw, so they are treated as open again.');
    printOmissions(read);
    if (isConflicting === true && !(await canMerge({ env, cwd: folder })))
      throw new PullRequestError(OLD_GIT_CANNOT_MERGE);
    if (open.length > 0 || text !== undefined) return { objective: toObjective(number, open, text), base, feedback };
    if (isConflicting === undefined)
      throw new PullRequestError(`GitHub has not yet computed whether #${number} conflicts. Try again in a minute.`);
    const earlier = feedback.files.find(({ name }) => name === 'comments.txt')?.title;
    const result = isComplete
      ? `Found nothing open on pull request #${number}${earlier === undefined ? '' : `, only ${earlier}`}.`
      : `Started no task for pull request #${number}, but could not read all of its checks and comments.`;
    const command = `mandate do --pr ${addressed === undefined ? number : quoteForShell(pull.html_url)} "TEXT"`;
    printAnswer(json, { pullRequest: feedback.url, open, leftOut, isComplete }, () =>
      escapeControls(`${result} To start a task anyway, say what to do: ${command}`),
    );
    return undefined;
  });
}

/** The user's words come first, because they may start with one of the agent's commands. */
function toObjective(number: number, open: readonly string[], text = ''): string {
  const answer = open.length === 0 ? '' : `Answer pull request #${number}: ${open.join(', ')}.`;
  return truncate(`${text}\n\n${answer}`.trim(), MAX_TASK_LENGTH);
}

/** Returns the remote that has a pull request's repository, also under a former name. Prefers the usual one. */
async function findPullRemote(
  github: GitHubReader,
  pull: Pull,
  usual: Source,
  settings: GitHubSettings,
): Promise<Source> {
  const { full_name: wanted, clone_url: url } = pull.base.repo;
  const checkout = { env: process.env, cwd: process.cwd(), asUser: true };
  for (const remoteName of new Set([usual.remoteName, ...(await git(['remote'], checkout)).split('\n')])) {
    const remote = await readRemoteUrl(remoteName, checkout);
    const repo = findGitHubRepo(remote, settings);
    if (repo === undefined) continue;
    if (repo.toLowerCase() === wanted.toLowerCase() || (await readPresentName(github, repo)) === wanted)
      return { remoteName, remote };
  }
  throw new PullRequestError(
    `The pull request is in ${wanted}, which is not one of your remotes. Run this command in a checkout of ${url}`,
  );
}

/** Returns the tip of a pull request's branch. Throws unless one of the user's remotes has the commit that GitHub names. */
async function findPullBase(pull: Pull, source: Source): Promise<FoundBase> {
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
    `The branch ${head.ref} has just moved, so GitHub's checks are for a different commit. Try again.`,
  );
}

async function findHeadRemote({ number, head, base }: Pull, source: Source): Promise<string> {
  if (head.repo === null)
    throw new PullRequestError(
      `The fork of #${number} was deleted, so Mandate can't push to its branch. Start a task without --pr.`,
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
    `The branch of #${number} is in ${repo}, which is not one of your remotes. Its scripts and agent settings would run with your login and copied files. Read its changes first. If you trust them, add the remote and try again: git remote add ${repo.split('/')[0]} ${quoteForShell(url)}`,
  );
}

/** Returns a warning if a follow-up is about to continue a branch whose work has ended. */
export async function warnOfEndedBranch(base: FoundBase, settings: GitHubSettings): Promise<string[]> {
  const { mergesInto, branch } = base;
  if (mergesInto === undefined) return [];
  const advice = `For a new branch from ${mergesInto.branch}, cancel this task and leave out --branch.`;
  const [repo, own] = [mergesInto.remote, base.remote].map((remote) => findGitHubRepo(remote, settings));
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
